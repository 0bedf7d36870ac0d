namespace Quorate.Raft;

/// <summary>
/// The leader's pending ReadIndex requests (thesis 6.4), which are confirmed in numbered rounds. A round is confirmed
/// when a quorum has echoed its number. A read that arrives during a round must wait for the next one; see
/// docs/raft/read-index.md.
/// </summary>
internal sealed class ReadQueue(int readsMax)
{
    private List<WaitingRead> _waiting = [];
    private List<WaitingRead> _out = [];

    /// <summary>The number of the latest read confirmation round in this term; 0 if none has started.</summary>
    public ulong Round { get; private set; }

    /// <summary>The read index of the round in progress: the commit index at the time the round started.</summary>
    public LogIndex Index { get; private set; }

    public bool IsRoundOut => _out.Count > 0;

    public bool CanStart => !IsRoundOut && _waiting.Count > 0;

    /// <summary>The reads for which the leader is currently confirming its leadership with a quorum.</summary>
    public IReadOnlyList<WaitingRead> Out => _out;

    public bool TryAdd(WaitingRead read)
    {
        if (_waiting.Count + _out.Count >= readsMax)
        {
            return false;
        }

        _waiting.Add(read);
        return true;
    }

    /// <summary>
    /// Starts the next round with all waiting reads. The given commit index becomes their read index.
    /// </summary>
    public void Start(LogIndex commit)
    {
        Invariant.Holds(CanStart, "one round is out at a time");
        (_waiting, _out) = (_out, _waiting);
        Round++;
        Index = commit;
    }

    /// <summary>Ends the current round after its reads have been answered.</summary>
    public void EndRound() => _out.Clear();

    /// <summary>Removes and returns all pending reads, when the leader steps down.</summary>
    public IReadOnlyList<WaitingRead> Abandon()
    {
        List<WaitingRead> all = [.. _out, .. _waiting];
        _out.Clear();
        _waiting.Clear();
        return all;
    }
}

/// <summary>A local read, or another member's read index request.</summary>
/// <param name="Local">The id of a local read. Valid only if <paramref name="Asker"/> is none.</param>
/// <param name="Asker">The member that sent the request, or none for a local read.</param>
/// <param name="Number">The number of that member's request.</param>
internal readonly record struct WaitingRead(ReadId Local, NodeId Asker, ulong Number);
