namespace Quorate.Raft;

/// <summary>Counts down to an election. Each timeout is random, so that members rarely time out together.</summary>
internal sealed class ElectionTimer(RaftOptions options, IRandomSource random)
{
    // Stagger gives each follower its own part of the timeout range. The parts need margins, because members do not
    // tick or receive heartbeats at the same moment. SkewTicks is the margin at the start of each part. If a part would
    // be shorter than PartTicksMin, all followers use the whole range.
    private const int SkewTicks = 3, PartTicksMin = 8;

    // A staggered timeout varies by only an eighth of its part, which leaves the rest for the election to finish.
    private const int JitterDivisor = 8;

    // The width of the random timeout range. By default a timeout is between ElectionTicks and twice that
    // (Raft thesis, 3.4).
    private readonly int _spread = options.ElectionTicksMax == 0
        ? options.ElectionTicks
        : Math.Max(1, options.ElectionTicksMax - options.ElectionTicks);

    private int _ticksLeft;

    /// <summary>Ticks until the timeout has passed.</summary>
    public int TicksLeft => _ticksLeft;

    /// <summary>Starts a full timeout, at least <c>ElectionTicks</c> and less than <c>ElectionTicksMax</c>.</summary>
    public void Restart() => _ticksLeft = options.ElectionTicks + Draw(_spread);

    /// <summary>
    /// Starts a full election timeout that differs from those of the other followers. The range of timeouts is divided
    /// among the followers by rank, and each picks a value early in its own part. The first few ticks of a part are
    /// never picked: the other followers might still consider the leader alive then, and would ignore a pre-vote.
    /// </summary>
    /// <param name="place">This member's rank among the voting followers.</param>
    /// <param name="places">The number of voting followers.</param>
    public void Stagger(int place, int places)
    {
        var part = _spread / places;
        if (part < PartTicksMin)
        {
            Restart();
            return;
        }

        var offset = (place * part) + SkewTicks + Draw(part / JitterDivisor);
        _ticksLeft = options.ElectionTicks + offset;
    }

    /// <summary>
    /// Starts a short timeout of one to three heartbeat intervals, for when this member believes there is no leader.
    /// All candidates start counting at the same moment. To avoid split votes, the range is divided among them by rank,
    /// and each picks a value in the first half of its part.
    /// </summary>
    /// <param name="place">This member's rank among the possible candidates.</param>
    /// <param name="places">The number of possible candidates.</param>
    /// <param name="roundTripTicks">
    /// The round-trip time, or 0 if unknown. Candidates start at least this far apart, even if that takes longer.
    /// </param>
    public void Hasten(int place, int places, int roundTripTicks)
    {
        var part = Math.Max(2 * options.HeartbeatTicks / places, 2 * roundTripTicks);
        _ticksLeft = options.HeartbeatTicks + (place * part) + Draw((part / 2) + 1);
    }

    /// <summary>Lengthens the current timeout, so that the other members time out first.</summary>
    public void Postpone() => _ticksLeft += options.ElectionTicks + _spread;

    /// <summary>Makes the timer fire at the next tick.</summary>
    public void FireSoon() => _ticksLeft = 1;

    /// <summary>
    /// Counts one tick. Once the timeout has passed, every call returns true until the timer is restarted.
    /// </summary>
    public bool Tick()
    {
        _ticksLeft = Math.Max(0, _ticksLeft - 1);
        return _ticksLeft == 0;
    }

    private int Draw(int below) => (int)(random.Next() % (ulong)below);
}
