namespace Quorate.Raft;

/// <summary>The responses to one vote or pre-vote. Each member counts once, and only if it is a voter.</summary>
internal sealed class VoteTally
{
    private readonly List<(NodeId From, bool Granted)> _responses = [];

    /// <summary>Records a response. Returns false if that member has already responded.</summary>
    public bool TryRecord(NodeId from, bool granted)
    {
        foreach (var response in _responses)
        {
            if (response.From == from)
            {
                return false;
            }
        }

        _responses.Add((from, granted));
        return true;
    }

    /// <summary>Computes the result of the vote under a configuration, which may be joint.</summary>
    /// <param name="config">The configuration.</param>
    /// <param name="gone">A member believed to be down. It counts as a rejection unless it has responded.</param>
    public VoteResult Tally(ClusterConfig config, NodeId gone = default)
    {
        if (config.Voters.IsEmpty)
        {
            return VoteResult.Lost;
        }

        return JointQuorum.Combine(Tally(config.Voters, gone), Tally(config.OutgoingVoters, gone));
    }

    /// <summary>How many voters have said yes.</summary>
    public int CountGranted(ClusterConfig config)
    {
        var granted = 0;
        foreach (var response in _responses)
        {
            granted += response.Granted && config.IsVoter(response.From) ? 1 : 0;
        }

        return granted;
    }

    private VoteResult Tally(ReadOnlySpan<NodeId> voters, NodeId gone)
    {
        // A voter whose process is gone counts as a rejection, unless it has responded after all.
        var isGoneSilent = voters.BinarySearch(gone) >= 0 && !_responses.Exists(response => response.From == gone);
        var yes = 0;
        var no = isGoneSilent ? 1 : 0;
        foreach (var (from, granted) in _responses)
        {
            if (voters.BinarySearch(from) >= 0)
            {
                yes += granted ? 1 : 0;
                no += granted ? 0 : 1;
            }
        }

        return MajorityQuorum.Tally(yes, no, voters.Length);
    }
}
