namespace Quorate.Raft;

/// <summary>
/// The state that must be durable before any message that depends on it is sent (thesis, figure 3.1).
/// </summary>
/// <param name="Term">The newest term this member knows.</param>
/// <param name="Vote">The member that it voted for in that term, or <see cref="NodeId.None"/>.</param>
public readonly record struct HardState(Term Term, NodeId Vote)
{
    /// <summary>Formats the term and vote, such as <c>t3 vote=n1</c>.</summary>
    public override string ToString() => $"t{Term} vote={Vote}";
}
