using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;

namespace Quorate.Cli.Shell;

/// <summary>
/// Prints messages from background tasks. Messages are held back while a command runs, so that they never mix with its
/// output. They do not accumulate, because a watch blocks until its message is printed.
/// </summary>
/// <param name="context">Supplies the output streams.</param>
/// <param name="writeAbove">Writes whole lines, above the one that is being typed.</param>
internal sealed class ReplNotices(CliContext context, Action<TextWriter, string> writeAbove)
{
    private readonly SemaphoreSlim _screen = new(1);

    /// <summary>Whether warnings are suppressed.</summary>
    public bool IsQuiet { get; init; }

    /// <summary>Holds notices back while a command runs.</summary>
    public async Task HoldAsync(Func<Task> command)
    {
        await _screen.WaitAsync();
        try
        {
            await command();
        }
        finally
        {
            _screen.Release();
        }
    }

    /// <summary>Prints lines to standard output once no command is running. The token cancels that wait.</summary>
    public Task PrintAsync(IEnumerable<ScreenLine> lines, CancellationToken cancellationToken) => WriteAsync(
        context.Out,
        () => string.Concat(lines.Select(line => $"{line.Painted(context.HasColor)}\n")),
        cancellationToken);

    /// <summary>Prints a warning on standard error.</summary>
    /// <param name="words">Called just before printing. Returns null if the warning no longer applies.</param>
    public void Warn(Func<string?> words) => _ = WriteAsync(
        context.Error,
        () => !IsQuiet && words() is { } text ? $"warning: {LogText.OneLine(text)}\n" : "",
        CancellationToken.None);

    private async Task WriteAsync(TextWriter output, Func<string> lines, CancellationToken cancellationToken)
    {
        await _screen.WaitAsync(cancellationToken);
        try
        {
            if (lines() is { Length: > 0 } text)
            {
                writeAbove(output, text);
            }
        }
        finally
        {
            _screen.Release();
        }
    }
}
