using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Terminal;

/// <summary>The progress display, on a clock that the test moves.</summary>
public sealed class ProgressTests
{
    private const long MiB = 1024 * 1024;
    private readonly StringWriter _out = new() { NewLine = "\n" };
    private readonly StringWriter _error = new() { NewLine = "\n" };
    private readonly FakeTimeProvider _clock = new();

    [Theory]
    [InlineData(80, "loading: [#######------------] 40 % of 100 MiB, 10 MiB/s, 6s left\n")]
    [InlineData(50, "loading: 40 % of 100 MiB, 10 MiB/s, 6s left\n")]
    [InlineData(14, "loading: 40 %\n")]
    public void Progress_on_a_terminal_fits_on_one_line_and_is_erased_when_done(int columns, string expected)
    {
        using (var progress = new ProgressDisplay(Around(columns)))
        {
            ReportEachSecond(progress, 100 * MiB, 0, 10 * MiB, 20 * MiB, 30 * MiB, 40 * MiB);

            Assert.Equal(expected, TerminalScreen.Of($"{_out}", columns));
        }

        Assert.Equal(("\n", ""), (TerminalScreen.Of($"{_out}", columns), $"{_error}"));
    }

    [Fact]
    public void Pipe_gets_a_line_every_two_seconds_on_standard_error()
    {
        using var progress = new ProgressDisplay(Around(columns: null), "keys");

        ReportEachSecond(progress, total: null, 0, 10, 20, 30);

        Assert.Equal(("", "loading: 0 keys\nloading: 20 keys, 10 keys/s\n"), ($"{_out}", $"{_error}"));
    }

    [Fact]
    public void Rate_and_remaining_time_are_omitted_when_progress_stalls()
    {
        using var progress = new ProgressDisplay(Around(columns: null), "keys");

        ReportEachSecond(progress, 100, [0, .. Enumerable.Repeat(50L, 10)]);

        Assert.EndsWith("left\nloading: 50 % of 100 keys\n", $"{_error}");
    }

    [Fact]
    public void Remaining_time_is_omitted_if_the_estimate_is_implausibly_long()
    {
        using var progress = new ProgressDisplay(Around(columns: null));

        ReportEachSecond(progress, long.MaxValue, 0, 1, 2);

        Assert.EndsWith("1 B/s\n", $"{_error}");
    }

    private void ReportEachSecond(ProgressDisplay progress, long? total, params long[] steps)
    {
        foreach (var done in steps)
        {
            progress.Report("loading", done, total);
            _clock.Advance(TimeSpan.FromSeconds(1));
        }
    }

    private CliContext Around(int? columns) => new()
    {
        Out = _out,
        Error = _error,
        RawOut = Stream.Null,
        RawIn = Stream.Null,
        OutputIsTerminal = columns is not null,
        IsInteractive = false,
        Environment = name => name == "TERM" ? "xterm" : null,
        WindowSize = () => (columns ?? 80, 24),
        Time = _clock,
    };
}
