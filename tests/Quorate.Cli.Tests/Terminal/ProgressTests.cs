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

    [Theory]
    [InlineData(2, "")]
    [InlineData(6, "verifying: 3s so far\nverifying: 5s so far\n")]
    public void Work_without_figures_shows_its_elapsed_time_only_if_it_is_slow(int seconds, string expected)
    {
        ProgressDisplay.During(Around(columns: null), "verifying", () => Wait(seconds));
        Wait(seconds: 10);

        Assert.Equal(("", expected), ($"{_out}", $"{_error}"));
    }

    [Fact]
    public void Elapsed_time_replaces_the_figures_only_after_they_have_stopped()
    {
        using var progress = ProgressDisplay.Start(Around(columns: null), "restoring", "keys");

        ReportEachSecond(progress, total: null, 0, 10, 20, 30, 40);
        Wait(seconds: 2);

        Assert.EndsWith("keys/s\nloading: 40 keys, 10 keys/s\nrestoring: 7s so far\n", $"{_error}");
    }

    [Fact]
    public void Elapsed_time_is_erased_from_a_terminal_and_never_shown_with_json()
    {
        var json = Around(columns: null) with { ErrorsAreJson = true };

        ProgressDisplay.During(json, "verifying", () => Wait(seconds: 4));
        var shown = ProgressDisplay.During(Around(columns: 80), "verifying", () => Wait(seconds: 4));

        Assert.Equal("verifying: 4s so far\n", TerminalScreen.Of(shown, 80));
        Assert.Equal(("\n", ""), (TerminalScreen.Of($"{_out}", 80), $"{_error}"));
    }

    // Returns the standard output so far.
    private string Wait(int seconds)
    {
        for (var second = 0; second < seconds; second++)
        {
            _clock.Advance(TimeSpan.FromSeconds(1));
        }

        return $"{_out}";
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
