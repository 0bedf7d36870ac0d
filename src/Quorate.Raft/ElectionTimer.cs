namespace Quorate.Raft;

/// <summary>Counts down to an election. Each timeout is random, so that members rarely time out together.</summary>
internal sealed class ElectionTimer(RaftOptions options, IRandomSource random)
{
    // Margins for staggered timeouts, because members' ticks are not aligned and a heartbeat reaches them at different
    // ticks.
    private const int SkewTicks = 3, PartTicksMin = 8;

    // The width of the random timeout range. By default timeouts span one to two times the shortest (thesis 3.4).
    private readonly int _spread = options.ElectionTicksMax == 0
        ? options.ElectionTicks
        : Math.Max(1, options.ElectionTicksMax - options.ElectionTicks);

    private int _ticksLeft;

    /// <summary>Ticks until the timeout has passed.</summary>
    public int TicksLeft => _ticksLeft;

    /// <summary>Starts a full timeout, at least <c>ElectionTicks</c> and less than <c>ElectionTicksMax</c>.</summary>
    public void Restart() => _ticksLeft = options.ElectionTicks + Draw(_spread);

    /// <summary>
    /// Starts a full timeout. The range of timeouts is divided among the followers, and this one picks from early in
    /// its part. It avoids the very start, when the others still consider the leader alive and would ignore a pre-vote.
    /// </summary>
    /// <param name="place">This member's rank among the voting followers.</param>
    /// <param name="places">The number of voting followers.</param>
    public void Stagger(int place, int places)
    {
        var part = _spread / places;
        _ticksLeft = options.ElectionTicks + (part < PartTicksMin
            ? Draw(_spread)
            : (place * part) + SkewTicks + Draw(part / 8));
    }

    /// <summary>
    /// Starts a short timeout of one to three heartbeats, for when there is believed to be no leader. All members start
    /// counting at the same moment, so each picks from the first half of its own part of that range, to avoid split
    /// votes.
    /// </summary>
    /// <param name="place">This member's rank among the possible candidates.</param>
    /// <param name="places">The number of possible candidates.</param>
    public void Hasten(int place, int places)
    {
        var part = 2 * options.HeartbeatTicks / places;
        _ticksLeft = options.HeartbeatTicks + (place * part) + Draw((part / 2) + 1);
    }

    /// <summary>Makes the timer fire at the next tick.</summary>
    public void FireSoon() => _ticksLeft = 1;

    /// <summary>Counts one tick. Returns true if the timeout has passed, until the timer is restarted.</summary>
    public bool Tick()
    {
        _ticksLeft = Math.Max(0, _ticksLeft - 1);
        return _ticksLeft == 0;
    }

    private int Draw(int below) => (int)(random.Next() % (ulong)below);
}
