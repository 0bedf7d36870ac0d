using System.Diagnostics;

namespace Quorate.Checks;

/// <summary>The duration, the peak anonymous memory and the output of a command.</summary>
internal sealed record MeasuredCommand(int ExitCode, TimeSpan Time, long PeakBytes, string Output)
{
    private static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(20), Patience = TimeSpan.FromHours(1);

    /// <summary>The longest time for which the command printed no line.</summary>
    public TimeSpan LongestSilence { get; private init; }

    public static async Task<MeasuredCommand> RunAsync(string[] command)
    {
        var (clock, peakBytes) = (Stopwatch.StartNew(), 0L);
        var (lines, lastLineAt, silence) = (0, TimeSpan.Zero, TimeSpan.Zero);
        using var process = new ChildProcess(command);
        var exit = process.AwaitExitAsync(Patience);
        while (await Task.WhenAny(exit, Task.Delay(SampleInterval)) != exit)
        {
            peakBytes = Math.Max(peakBytes, MemoryLimit.AnonymousBytes(process.Pid));
            silence = TimeSpan.FromTicks(Math.Max(silence.Ticks, (clock.Elapsed - lastLineAt).Ticks));
            if (process.Lines.Count > lines)
            {
                (lines, lastLineAt) = (process.Lines.Count, clock.Elapsed);
            }
        }

        return new MeasuredCommand(await exit, clock.Elapsed, peakBytes, process.Output) { LongestSilence = silence };
    }

    /// <exception cref="InvalidOperationException">The command failed.</exception>
    public MeasuredCommand Succeeded() => ExitCode == 0 ? this : throw new InvalidOperationException(Output);
}
