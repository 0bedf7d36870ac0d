using System.Diagnostics;
using Quorate.Node;

namespace Quorate.Server;

/// <summary>
/// Makes a backup yield to writes. It pauses in proportion to the time that the member has meanwhile spent syncing and
/// applying them. That time is small under a light load, and grows when the backup delays them.
/// </summary>
internal sealed class BackupPacer(NodeMetrics metrics)
{
    private const int PausePerWriteTime = 3;

    // Under any load, a backup works for a sixteenth of the time.
    private const int PausePerWorkMax = 15;

    // Shorter pauses add up, because a thread cannot sleep more exactly.
    private static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(1);

    // One slow read of the disk must not cause a long pause.
    private static readonly TimeSpan PauseMax = TimeSpan.FromMilliseconds(20);

    private TimeSpan _writeTime = metrics.WriteTime;
    private TimeSpan _owed, _allowed;

    /// <summary>Passes on the pieces of a file, and pauses between them.</summary>
    public IEnumerable<T> Pace<T>(IEnumerable<T> pieces, CancellationToken cancellationToken)
    {
        var began = Stopwatch.GetTimestamp();
        foreach (var piece in pieces)
        {
            if (ComputePause(Stopwatch.GetElapsedTime(began)) is { Ticks: > 0 } pause)
            {
                cancellationToken.WaitHandle.WaitOne(pause);
            }

            yield return piece;
            began = Stopwatch.GetTimestamp();
        }
    }

    /// <summary>Returns how long to pause after a step that took this long.</summary>
    public TimeSpan ComputePause(TimeSpan work)
    {
        var writeTime = metrics.WriteTime;
        _owed = Min(_owed + (PausePerWriteTime * (writeTime - _writeTime)), PauseMax);
        _allowed = Min(_allowed + (PausePerWorkMax * work), PauseMax);
        _writeTime = writeTime;
        var pause = PauseMin * Math.Floor(Min(_owed, _allowed) / PauseMin);
        _owed -= pause;
        _allowed -= pause;
        return pause;
    }

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;
}
