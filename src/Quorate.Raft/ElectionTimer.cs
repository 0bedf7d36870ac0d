namespace Quorate.Raft;

/// <summary>
/// Counts ticks down to an election. Each timeout is drawn anew, so that members seldom fire together.
/// </summary>
internal sealed class ElectionTimer(RaftOptions options, IRandomSource random)
{
    // Members do not tick together, nor hear a heartbeat in the same tick.
    private const int SkewTicks = 3, PartTicksMin = 8;

    // Thesis 3.4 draws from one to two times the shortest timeout.
    private readonly int _spread = options.ElectionTicksMax == 0
        ? options.ElectionTicks
        : Math.Max(1, options.ElectionTicksMax - options.ElectionTicks);

    private int _ticksLeft;

    /// <summary>Ticks until the timeout has passed.</summary>
    public int TicksLeft => _ticksLeft;

    /// <summary>A whole timeout: from <c>ElectionTicks</c> to below <c>ElectionTicksMax</c>.</summary>
    public void Restart() => _ticksLeft = options.ElectionTicks + Draw(_spread);

    /// <summary>
    /// A whole timeout, early in this follower's own part of that span. Not at its very start: there the others still
    /// count the leader as heard, and would ignore the question.
    /// </summary>
    /// <param name="place">This member's place among the voters that follow.</param>
    /// <param name="places">How many those are.</param>
    public void Stagger(int place, int places)
    {
        var part = _spread / places;
        _ticksLeft = options.ElectionTicks + (part < PartTicksMin
            ? Draw(_spread)
            : (place * part) + SkewTicks + Draw(part / 8));
    }

    /// <summary>
    /// Nobody leads, as far as is known: one to three heartbeats. All that know it have begun to count at the same
    /// moment, so each has a part of that time to itself, and draws from its first half: two that fired together would
    /// split the votes.
    /// </summary>
    /// <param name="place">This member's place among those that may run.</param>
    /// <param name="places">How many those are.</param>
    public void Hasten(int place, int places)
    {
        var part = 2 * options.HeartbeatTicks / places;
        _ticksLeft = options.HeartbeatTicks + (place * part) + Draw((part / 2) + 1);
    }

    /// <summary>It waits for nobody: the next tick.</summary>
    public void FireSoon() => _ticksLeft = 1;

    /// <summary>One tick. True from the moment the timeout has passed until it is restarted.</summary>
    public bool Tick()
    {
        _ticksLeft = Math.Max(0, _ticksLeft - 1);
        return _ticksLeft == 0;
    }

    private int Draw(int below) => (int)(random.Next() % (ulong)below);
}
