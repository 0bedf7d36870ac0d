namespace Quorate.Simulator;

/// <summary>
/// Drops in-flight messages that can no longer have any effect, so that states which differ only in them are merged.
/// </summary>
internal static class AbstractPruning
{
    public static void Prune(ref AbstractState state)
    {
        for (var at = state.MessageCount - 1; at >= 0; at--)
        {
            if (IsSpent(state, state.Messages[at]))
            {
                state.Remove(at);
            }
        }
    }

    private static bool IsSpent(in AbstractState state, AbstractMessage message)
    {
        ref readonly var receiver = ref state.Nodes[message.To - 1];
        ref readonly var sender = ref state.Nodes[message.From - 1];
        if (message.Term < receiver.DurableTerm)
        {
            return true;
        }

        // A vote or acknowledgement has no effect once its receiver is no longer that term's candidate or leader. The
        // receiver has persisted the term, so it can never campaign in it again.
        return message.Kind switch
        {
            AbstractMessage.Vote => receiver.Role != AbstractNode.Candidate || receiver.Term != message.Term
                || (receiver.Votes & (1 << message.From)) != 0,
            AbstractMessage.Acknowledgement => receiver.Role != AbstractNode.Leader || receiver.Term != message.Term
                || receiver.MatchOf(message.From) >= message.Index,
            AbstractMessage.VoteRequest => receiver.DurableTerm == message.Term && receiver.DurableVote != 0
                && (receiver.DurableVote != message.From || !IsStill(sender, AbstractNode.Candidate, message.Term)),
            _ => receiver.DurableTerm == message.Term
                && receiver.Log.StartsWith(message.Log) && receiver.DurableLog.StartsWith(message.Log)
                && (receiver.Commit >= message.Commit || receiver.Commit >= message.Log.Last)
                && (!IsStill(sender, AbstractNode.Leader, message.Term)
                    || sender.MatchOf(message.To) >= message.Log.Last),
        };
    }

    private static bool IsStill(in AbstractNode node, int role, ulong term) => node.Role == role && node.Term == term;
}
