namespace Quorate.Raft;

/// <summary>
/// Reads that wait for a read index (thesis 6.4), grouped into numbered rounds. A round is a heartbeat on a leader, and
/// a request to the leader on a follower; see docs/raft/read-index.md.
/// </summary>
/// <remarks>Invariant: a round confirms only reads that arrived before it started.</remarks>
internal sealed class ReadQueue(int readsMax)
{
    private const int HighLatencyRoundsMax = 16;

    private readonly Queue<WaitingRead> _reads = new();
    private readonly Queue<ReadRound> _rounds = new();

    // How many reads at the end of the queue belong to no round yet.
    private int _waiting;
    private ulong _startedAt;

    /// <summary>The number of the latest round; 0 if none has started.</summary>
    public ulong Round { get; private set; }

    /// <summary>Whether a round needs a response over a high-latency link.</summary>
    public bool IsFar { get; set; }

    public bool IsRoundInFlight => _rounds.Count > 0;

    /// <summary>
    /// Whether to start a round now. Reads wait for a round in flight, which batches them, but only until the next
    /// tick. Over a high-latency link, several rounds start without waiting.
    /// </summary>
    public bool CanStart(ulong tick)
    {
        var roundsMax = IsFar ? HighLatencyRoundsMax : 1;
        return _waiting > 0 && (_rounds.Count < roundsMax || tick > _startedAt);
    }

    /// <summary>Whether the latest round has been in flight for this many ticks.</summary>
    public bool IsOverdue(ulong tick, int ticks) => IsRoundInFlight && tick - _startedAt >= (ulong)ticks;

    public bool TryAdd(WaitingRead read)
    {
        if (_reads.Count >= readsMax)
        {
            return false;
        }

        _reads.Enqueue(read);
        _waiting++;
        return true;
    }

    /// <summary>Starts a round with all waiting reads. Without any, it is a retry for the earlier rounds.</summary>
    public void Start(ulong number, LogIndex commit, ulong tick)
    {
        if (_waiting > 0)
        {
            _rounds.Enqueue(new ReadRound(number, commit, _waiting));
        }

        Round = number;
        _startedAt = tick;
        _waiting = 0;
    }

    /// <summary>
    /// Removes the oldest round if a response to round <paramref name="confirmed"/> covers it. The caller must then
    /// <see cref="Take"/> each of its reads.
    /// </summary>
    public bool TryEndRound(ulong confirmed, out ReadRound round) =>
        _rounds.TryPeek(out round) && round.Number <= confirmed && _rounds.TryDequeue(out _);

    public WaitingRead Take() => _reads.Dequeue();

    /// <summary>Removes and returns all pending reads, when the role changes.</summary>
    public WaitingRead[] Abandon()
    {
        var all = _reads.ToArray();
        _reads.Clear();
        _rounds.Clear();
        _waiting = 0;
        return all;
    }
}

/// <summary>A round in flight.</summary>
/// <param name="Number">The round's number.</param>
/// <param name="Commit">The commit index when it started. On a leader, this is the read index.</param>
/// <param name="Reads">How many reads it has.</param>
internal readonly record struct ReadRound(ulong Number, LogIndex Commit, int Reads);

/// <summary>A local read, or another member's read index request.</summary>
/// <param name="Local">The id of a local read. Valid only if <paramref name="Asker"/> is none.</param>
/// <param name="Asker">The member that sent the request, or none for a local read.</param>
/// <param name="Number">The number of that member's request.</param>
internal readonly record struct WaitingRead(ReadId Local, NodeId Asker, ulong Number);
