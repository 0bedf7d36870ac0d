namespace Quorate.Raft;

/// <summary>The responses to one vote or pre-vote. Each member counts once, and only if it is a voter.</summary>
internal sealed class VoteTally
{
    private readonly List<(NodeId From, bool Granted)> _answers = [];

    /// <summary>Records a response. Returns false if that member has already responded.</summary>
    public bool TryRecord(NodeId from, bool granted)
    {
        foreach (var answer in _answers)
        {
            if (answer.From == from)
            {
                return false;
            }
        }

        _answers.Add((from, granted));
        return true;
    }

    /// <summary>Computes the result of the vote under a configuration, which may be joint.</summary>
    /// <param name="config">The configuration.</param>
    /// <param name="gone">A member believed to be down. It counts as a rejection unless it has responded.</param>
    public VoteResult Judge(ClusterConfig config, NodeId gone = default)
    {
        if (config.Voters.IsEmpty)
        {
            return VoteResult.Lost;
        }

        return JointQuorum.Judge(Judge(config.Voters, gone), Judge(config.OutgoingVoters, gone));
    }

    /// <summary>How many voters have said yes.</summary>
    public int CountGranted(ClusterConfig config)
    {
        var granted = 0;
        foreach (var answer in _answers)
        {
            granted += answer.Granted && config.IsVoter(answer.From) ? 1 : 0;
        }

        return granted;
    }

    private VoteResult Judge(ReadOnlySpan<NodeId> voters, NodeId gone)
    {
        var yes = 0;
        var no = voters.BinarySearch(gone) >= 0 && !_answers.Exists(answer => answer.From == gone) ? 1 : 0;
        foreach (var (from, granted) in _answers)
        {
            if (voters.BinarySearch(from) >= 0)
            {
                yes += granted ? 1 : 0;
                no += granted ? 0 : 1;
            }
        }

        return MajorityQuorum.Judge(yes, no, voters.Length);
    }
}
