namespace Quorate.Simulator;

/// <summary>What must hold in every state of the abstract model (thesis, figure 3.2).</summary>
internal static class AbstractLaws
{
    /// <summary>Checks election safety and leader completeness when a node becomes leader.</summary>
    public static void HoldAtElection(in AbstractState state, int id)
    {
        ref readonly var node = ref state.Nodes[id - 1];
        var earlier = state.LeaderOf(node.Term);
        Demand(earlier == 0 || earlier == id, state, $"two leaders of term {node.Term}");
        // A node may win an election after a newer term has begun. Such a stale leader cannot commit anything, so
        // require only that a leader has the committed entries from terms before its own.
        var earlierTerms = state.Committed;
        while (earlierTerms.LastTerm >= node.Term)
        {
            earlierTerms = earlierTerms.Prefix(earlierTerms.Last - 1);
        }

        Demand(node.Log.StartsWith(earlierTerms), state, $"the leader n{id} lacks a committed entry");
    }

    /// <summary>
    /// Checks log matching, state machine safety and durability, and records newly committed entries.
    /// </summary>
    public static void Hold(ref AbstractState state, AbstractBounds bounds)
    {
        for (var i = 0; i < AbstractState.Voters; i++)
        {
            ref readonly var node = ref state.Nodes[i];
            var committed = node.Log.Prefix(node.Commit);
            var longer = committed.Last > state.Committed.Last ? committed : state.Committed;
            Demand(longer.StartsWith(state.Committed) && longer.StartsWith(committed), state,
                "two different logs are committed");
            state.Committed = longer;
            for (var j = 0; j < i; j++)
            {
                Demand(Match(node.Log, state.Nodes[j].Log), state, "two logs do not match");
                Demand(Match(node.DurableLog, state.Nodes[j].DurableLog), state, "two logs on disk do not match");
            }
        }

        var holders = 0;
        for (var i = 0; i < AbstractState.Voters; i++)
        {
            holders |= state.Nodes[i].DurableLog.StartsWith(state.Committed) ? 1 << (i + 1) : 0;
        }

        Demand(AbstractConfig.IsKept(bounds, state.Committed, holders), state,
            "a committed entry is not on the disks of a quorum");
    }

    // Two entries of the same index and term have the same entries before them.
    private static bool Match(AbstractLog left, AbstractLog right)
    {
        for (var index = Math.Min(left.Last, right.Last); index > 0; index--)
        {
            if (left.TermAt(index) == right.TermAt(index))
            {
                return left.Prefix(index) == right.Prefix(index);
            }
        }

        return true;
    }

    private static void Demand(bool condition, in AbstractState state, string because)
    {
        if (!condition)
        {
            throw new CheckerException("AbstractModel", $"{because}: {state}");
        }
    }
}
