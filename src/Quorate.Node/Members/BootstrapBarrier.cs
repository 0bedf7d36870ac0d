using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// During bootstrap, keeps a voter out of elections until it has contacted all other initial voters and persisted their
/// directory ids. Otherwise a voter that has lost its disk and a voter that starts for the first time could together
/// elect a leader with an empty log. The barrier lifts permanently once all voters (optionally, a majority) have been
/// contacted. It can also guard a restore, where two voters that are restored again could elect an outdated leader.
/// </summary>
internal sealed class BootstrapBarrier
{
    private readonly List<MemberInfo> _missing;
    private readonly int _missingAllowed;
    private string[] _waitingFor = [];
    private bool _isGivenUp;

    /// <param name="missing">The other initial voters whose directory ids are not recorded yet.</param>
    /// <param name="missingAllowed">How many of them may remain uncontacted.</param>
    public BootstrapBarrier(IEnumerable<MemberInfo> missing, int missingAllowed)
    {
        _missing = [.. missing];
        _missingAllowed = missingAllowed;
        Publish();
    }

    /// <summary>Creates a barrier that waits for the initial voters that this node has not contacted yet.</summary>
    public static BootstrapBarrier Of(GroupContext context, ClusterConfig config, RecoveredGroup start, PeerNotes notes)
    {
        var isNew = start.IsFirstStart || (context.Options.RestoreWaitsForAll && start.IsUnusedRestore);
        var missing = isNew && config.IsVoter(context.Self)
            ? Roster.Of(config).Members.Where(member => member.Id != context.Self && notes.Find(member.Id) is null)
            : [];

        // With --bootstrap-quorum, a minority of the voters may stay absent.
        var absentMax = context.Options.BootstrapQuorum ? (config.Voters.Length - 1) / 2 : 0;
        return new BootstrapBarrier(missing, absentMax);
    }

    /// <summary>Whether the barrier has lifted, so that the node participates in Raft.</summary>
    public bool IsOver { get; private set; }

    /// <summary>The names of the voters that have not been contacted yet. Thread-safe.</summary>
    public IReadOnlyList<string> WaitingFor => Volatile.Read(ref _waitingFor);

    /// <summary>Called when a peer's directory id has been persisted.</summary>
    public void Met(NodeId peer)
    {
        if (_missing.RemoveAll(member => member.Id == peer) > 0)
        {
            Publish();
        }
    }

    /// <summary>
    /// Keeps this node out of elections even if it later contacts the missing voters. Called when the node is changing
    /// its identity.
    /// </summary>
    public void GiveUp() => _isGivenUp = true;

    private void Publish()
    {
        IsOver = _missing.Count <= _missingAllowed && !_isGivenUp;
        Volatile.Write(ref _waitingFor, IsOver
            ? []
            : [.. _missing.Select(static member => member.Name).Order(StringComparer.Ordinal)]);
    }
}
