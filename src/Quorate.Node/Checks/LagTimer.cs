using Quorate.Raft;

namespace Quorate.Node;

/// <summary>Measures whether one log index follows another within a time limit.</summary>
internal sealed class LagTimer(int limitTicks)
{
    private long _goalSetAt;
    private bool _wasLate;

    /// <summary>The earlier target that the index has to reach next.</summary>
    public LogIndex Goal { get; private set; }

    public void Reset(long now)
    {
        Goal = LogIndex.Zero;
        _goalSetAt = now;
        _wasLate = false;
    }

    /// <summary>Returns whether the index is late, or was late for its last goal and has not caught up.</summary>
    public bool Update(LogIndex index, LogIndex target, long now)
    {
        var isLate = now - _goalSetAt >= limitTicks;
        if (index < Goal)
        {
            return isLate || _wasLate;
        }

        _wasLate = isLate && index < target;
        Goal = target;
        _goalSetAt = now;
        return _wasLate;
    }
}
