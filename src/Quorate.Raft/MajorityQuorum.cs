namespace Quorate.Raft;

/// <summary>The result of counting votes.</summary>
internal enum VoteResult : byte
{
    /// <summary>Not enough voters have responded to decide the vote.</summary>
    Pending,

    /// <summary>A quorum granted the vote.</summary>
    Won,

    /// <summary>Too many voters rejected the vote for a quorum to grant it.</summary>
    Lost,
}

/// <summary>
/// Quorum calculations for one set of voters. An empty set agrees to everything, so that it has no effect on the
/// decision of a joint configuration.
/// </summary>
internal static class MajorityQuorum
{
    /// <summary>How many of <paramref name="voters"/> are a majority.</summary>
    public static int Size(int voters) => (voters / 2) + 1;

    /// <summary>
    /// The highest value that a majority has reached, given one value per voter. Sorts the span it is given.
    /// </summary>
    public static ulong Agreed(Span<ulong> values)
    {
        if (values.IsEmpty)
        {
            return ulong.MaxValue;
        }

        values.Sort();
        return values[values.Length - Size(values.Length)];
    }

    /// <summary>Computes the result of a vote from the counts so far.</summary>
    public static VoteResult Tally(int yes, int no, int voters)
    {
        if (voters == 0 || yes >= Size(voters))
        {
            return VoteResult.Won;
        }

        return yes + (voters - yes - no) < Size(voters) ? VoteResult.Lost : VoteResult.Pending;
    }
}
