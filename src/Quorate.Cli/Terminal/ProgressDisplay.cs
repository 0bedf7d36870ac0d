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
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(3), SilenceCheck = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly ProgressRate _rate = new();
    private readonly long _started = context.Time.GetTimestamp();
    private TimeSpan? _shownAt;
    private TimeSpan _reportedAt;
    private ITimer? _timer;

    private TimeSpan Now => context.Time.GetElapsedTime(_started);

    // The usable width. A line that wraps could not be redrawn in place.
    private int Width => Math.Max(1, context.WindowSize().Columns - 1);

    /// <summary>
    /// Creates a display for work that may have no figures to report for a while. After a few seconds without a
    /// report, it shows the elapsed time.
    /// </summary>
    /// <param name="context">Where it is shown. Print nothing else until the display is disposed.</param>
    /// <param name="title">What is being done, in a word or two.</param>
    /// <param name="unit">What reports count, in the plural; null for bytes.</param>
    public static ProgressDisplay Start(CliContext context, string title, string? unit = null)
    {
        var display = new ProgressDisplay(context, unit);
        if (context.ShowsElapsedTime)
        {
            display._timer = context.Time.CreateTimer(_ => display.ShowElapsed(title), null, SilenceMax, SilenceCheck);
        }

        return display;
    }

    /// <summary>Runs work that reports no figures, and shows the elapsed time if it is slow.</summary>
    public static T During<T>(CliContext context, string title, Func<T> work)
    {
        using var display = Start(context, title);
        return work();
    }

    /// <inheritdoc cref="During"/>
    public static async Task<T> DuringAsync<T>(CliContext context, string title, Func<Task<T>> work)
    {
        using var display = Start(context, title);
        return await work();
    }

    /// <summary>Reports progress; cheap enough to call for every piece of work.</summary>
    /// <param name="title">What is being done, in a word or two.</param>
    /// <param name="done">How much is done.</param>
    /// <param name="total">How much there is in all; null when that is unknown.</param>
    /// <param name="suffix">Text that follows the figures.</param>
    public void Report(string title, long done, long? total, string suffix = "")
    {
        lock (_gate)
        {
            _reportedAt = Now;
            _rate.Observe(done, _reportedAt);
            if (IsDue(_reportedAt))
            {
                Show(Describe(title, done, total, suffix));
            }
        }
    }

    /// <summary>Shows a sentence in place of figures, such as what the work is waiting for.</summary>
    public void ShowText(string text)
    {
        lock (_gate)
        {
            if (IsDue(Now))
            {
                Show(text);
            }
        }
    }

    /// <summary>Erases the bar, so that the result takes its place.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _timer?.Dispose();
            _timer = null;
            if (_shownAt is not null && context.CanDraw)
            {
                Draw("");
            }

            _shownAt = null;
        }
    }

    private bool IsDue(TimeSpan now) => !context.ErrorsAreJson
        && (_shownAt is not { } last || now - last >= (context.CanDraw ? DrawPause : LinePause));

    private void ShowElapsed(string title)
    {
        try
        {
            lock (_gate)
            {
                if (_timer is not null && Now - _reportedAt >= SilenceMax)
                {
                    ShowText($"{title}: {SpanText.Rounded(TimeSpan.FromSeconds(Math.Round(Now.TotalSeconds)))} so far");
                }
            }
        }
        catch (StandardOutputException)
        {
            // The terminal is gone. The command reports that when it next prints.
        }
    }

    private string Describe(string title, long done, long? total, string suffix)
    {
        var rate = _rate.PerSecond is { } perSecond ? $", {Amount((long)Math.Ceiling(perSecond))}/s" : "";
        if (total is not ({ } all and > 0))
        {
            return $"{title}: {Amount(done)}{rate}{suffix}";
        }

        var share = Math.Clamp((double)done / all, 0, 1);
        var left = done < all && _rate.TimeFor(all - done) is { } time ? $", {SpanText.Rounded(time)} left" : "";
        var figures = $"{(int)(share * 100)} % of {Amount(all)}{rate}{left}{suffix}";
        return $"{title}: {Bar(share, Width - $"{title}: [] {figures}".Length)}{figures}";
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
