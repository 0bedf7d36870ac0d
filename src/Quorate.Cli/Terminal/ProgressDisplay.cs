using Quorate.Cli.Platform;
using Quorate.Cli.Text;

namespace Quorate.Cli.Terminal;

/// <summary>
/// Shows the progress, rate and remaining time of a long operation. A terminal gets a bar that is redrawn in place and
/// erased at the end. Otherwise a line goes to standard error every two seconds, which keeps standard output clean for
/// scripts. With <c>--json</c> nothing is shown, because standard error is reserved for errors.
/// </summary>
/// <remarks>
/// The first report is always shown. Spectre's progress is not used: it has no rate or time left when piped, and it
/// owns the console while it runs, which the shell shares with watches and with the node's log.
/// </remarks>
/// <param name="context">Where it is shown.</param>
/// <param name="unit">What is counted, in the plural, such as <c>keys</c>; null for bytes.</param>
internal sealed class ProgressDisplay(CliContext context, string? unit = null) : IDisposable
{
    private const int BarMin = 8;
    private const int BarMax = 30;
    private const string EraseRest = "\u001b[K";
    private static readonly TimeSpan DrawPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LinePause = TimeSpan.FromSeconds(2);

    private readonly ProgressRate _rate = new();
    private readonly long _started = context.Time.GetTimestamp();
    private TimeSpan? _shownAt;

    private TimeSpan Now => context.Time.GetElapsedTime(_started);

    // The usable width. A line that wraps could not be redrawn in place.
    private int Width => Math.Max(1, context.WindowSize().Columns - 1);

    private bool IsDue => !context.ErrorsAreJson
        && (_shownAt is not { } last || Now - last >= (context.CanDraw ? DrawPause : LinePause));

    /// <summary>Reports progress; cheap enough to call for every piece of work.</summary>
    /// <param name="title">What is being done, in a word or two.</param>
    /// <param name="done">How much is done.</param>
    /// <param name="total">How much there is in all; null when that is unknown.</param>
    /// <param name="suffix">Text that follows the figures.</param>
    public void Report(string title, long done, long? total, string suffix = "")
    {
        _rate.Observe(done, Now);
        if (!IsDue)
        {
            return;
        }

        var rate = _rate.PerSecond is { } perSecond ? $", {Amount((long)Math.Ceiling(perSecond))}/s" : "";
        if (total is not ({ } all and > 0))
        {
            Show($"{title}: {Amount(done)}{rate}{suffix}");
            return;
        }

        var share = Math.Clamp((double)done / all, 0, 1);
        var left = done < all && _rate.TimeFor(all - done) is { } time ? $", {SpanText.Rounded(time)} left" : "";
        var figures = $"{(int)(share * 100)} % of {Amount(all)}{rate}{left}{suffix}";
        Show($"{title}: {Bar(share, Width - $"{title}: [] {figures}".Length)}{figures}");
    }

    /// <summary>Shows a sentence in place of figures, such as what the work is waiting for.</summary>
    public void ShowText(string text)
    {
        if (IsDue)
        {
            Show(text);
        }
    }

    /// <summary>Erases the bar, so that the result takes its place.</summary>
    public void Dispose()
    {
        if (_shownAt is not null && context.CanDraw)
        {
            Draw("");
        }

        _shownAt = null;
    }

    private string Amount(long count) => unit is null ? SizeText.Of(count) : $"{count} {unit}";

    private string Bar(double share, int space)
    {
        // The bar takes a quarter of the line, so that its width stays fixed while the numbers next to it change.
        var width = Math.Min(space, Math.Min(BarMax, Width / 4));
        return context.CanDraw && width >= BarMin
            ? $"[{new string('#', (int)(share * width)).PadRight(width, '-')}] "
            : "";
    }

    private void Show(string text)
    {
        _shownAt = Now;
        var line = TablePrinter.Printable(text);
        if (context.CanDraw)
        {
            Draw(line[..Math.Min(line.Length, Width)]);
        }
        else
        {
            context.Error.WriteLine(line);
        }
    }

    private void Draw(string line)
    {
        context.Out.Write($"\r{line}{EraseRest}");
        context.Out.Flush();
    }
}
