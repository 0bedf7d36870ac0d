using Quorate.Raft;

namespace Quorate.Node;

/// <summary>Schedules redials with capped exponential backoff, starting at one tick.</summary>
/// <remarks>
/// Each delay is a random 50-100% of the backoff, so that members that start together do not dial in step. The random
/// source belongs to the node loop, so only the thread that calls <c>TickIsDue</c> uses it.
/// </remarks>
internal sealed class RedialTimer(int ticksMax, IRandomSource random)
{
    private int _ticksLeft = 1;
    private int _ticksNext = 1;
    private bool _mustDraw;

    /// <summary>How many dials failed in a row.</summary>
    public int Failures { get; private set; }

    /// <summary>Counts one tick. Returns true when it is time to dial.</summary>
    public bool TickIsDue()
    {
        if (_mustDraw)
        {
            Draw();
        }

        return _ticksLeft <= 1 || --_ticksLeft == 0;
    }

    /// <summary>Records a failed dial, or a connection that closed soon after it was opened.</summary>
    public void Failed()
    {
        Failures++;
        _mustDraw = true;
    }

    /// <summary>Resets the backoff, after a connection has proved stable or the peer has restarted.</summary>
    public void Reset()
    {
        Failures = 0;
        _mustDraw = false;
        _ticksLeft = 1;
        _ticksNext = 1;
    }

    private void Draw()
    {
        _mustDraw = false;
        var half = _ticksNext / 2;
        _ticksLeft = _ticksNext - (int)(random.Next() % (ulong)(half + 1));
        _ticksNext = Math.Min(ticksMax, _ticksNext * 2);
    }
}
