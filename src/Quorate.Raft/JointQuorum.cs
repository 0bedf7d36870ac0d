namespace Quorate.Raft;

/// <summary>
/// Quorum calculations for two majorities that must both agree (thesis 4.3). An empty set is ignored.
/// </summary>
internal static class JointQuorum
{
    /// <summary>
    /// The highest value, such as a match index, that a majority of both the incoming and the outgoing voters has
    /// reached; 0 if there are no voters.
    /// </summary>
    public static ulong Agreed(Span<ulong> incoming, Span<ulong> outgoing)
    {
        // A configuration without voters decides nothing.
        return incoming.IsEmpty && outgoing.IsEmpty
            ? 0
            : Math.Min(MajorityQuorum.Agreed(incoming), MajorityQuorum.Agreed(outgoing));
    }

    /// <summary>
    /// Combines the results of both voter sets: a vote is won if both grant it, and lost if either rejects it.
    /// </summary>
    public static VoteResult Combine(VoteResult incoming, VoteResult outgoing)
    {
        if (incoming == VoteResult.Lost || outgoing == VoteResult.Lost)
        {
            return VoteResult.Lost;
        }

        return incoming == VoteResult.Won && outgoing == VoteResult.Won ? VoteResult.Won : VoteResult.Pending;
    }
}
