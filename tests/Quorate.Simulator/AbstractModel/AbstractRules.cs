namespace Quorate.Simulator;

/// <summary>A log reduced to the term at each index, starting at 1.</summary>
internal interface ITermLog
{
    int Last { get; }

    /// <summary>The term of an entry; 0 at index 0.</summary>
    ulong TermAt(int index);
}

/// <summary>
/// The rules of Raft (thesis, figure 3.1 and chapter 3.6). The abstract model explores the steps that they allow, and
/// the trace check validates every step of a simulated node against them.
/// </summary>
internal static class AbstractRules
{
    public static bool IsQuorum(int count, int voters) => count > voters / 2;

    /// <summary>Thesis 3.6.1: a vote goes only to a log at least as up to date as ours.</summary>
    public static bool IsUpToDate(ulong lastTerm, int lastIndex, ulong ourLastTerm, int ourLastIndex) =>
        lastTerm > ourLastTerm || (lastTerm == ourLastTerm && lastIndex >= ourLastIndex);

    /// <summary>A node votes at most once per term.</summary>
    public static bool IsFreeToVote(ulong vote, ulong candidate) => vote == 0 || vote == candidate;

    /// <summary>Thesis 3.5: a follower accepts entries only if its log has the leader's previous entry.</summary>
    public static bool Holds<TLog>(TLog log, int index, ulong term)
        where TLog : struct, ITermLog => index <= log.Last && log.TermAt(index) == term;

    /// <summary>
    /// Thesis 3.6.2: a leader commits an entry by counting its replicas only if the entry is from the leader's own
    /// term.
    /// </summary>
    public static bool MayCommit(ulong leaderTerm, ulong entryTerm, int holders, int voters) =>
        entryTerm == leaderTerm && IsQuorum(holders, voters);

    /// <summary>
    /// Whether a change to a follower's log is valid. Each entry is kept or copied from the leader, and the log is
    /// truncated only where it conflicts with the leader's.
    /// </summary>
    public static bool MayFollow<TLog>(TLog before, TLog after, TLog leader, int from)
        where TLog : struct, ITermLog
    {
        var shared = Math.Min(before.Last, after.Last);
        var same = from;
        while (same < shared && before.TermAt(same + 1) == after.TermAt(same + 1))
        {
            same++;
        }

        var isCut = same < before.Last;
        if (isCut && (same + 1 > leader.Last || before.TermAt(same + 1) == leader.TermAt(same + 1)))
        {
            return false;
        }

        for (var index = same + 1; index <= after.Last; index++)
        {
            if (index > leader.Last || after.TermAt(index) != leader.TermAt(index))
            {
                return false;
            }
        }

        return after.Last == same || Holds(leader, same, after.TermAt(same));
    }
}
