namespace Quorate.Raft;

/// <summary>
/// Identifies a proposal by the proposing member, its boot nonce, and a sequence number within that process. Entries
/// that have no waiter use <see cref="None"/>.
/// </summary>
/// <param name="Member">The member that took the request.</param>
/// <param name="BootNonce">A nonzero random number chosen at each startup of that member.</param>
/// <param name="Sequence">Grows by one for each proposal of that process, from 1.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ProposalId(NodeId Member, ulong BootNonce, ulong Sequence)
{
    /// <summary>The id of log entries whose result no request is waiting for.</summary>
    public static readonly ProposalId None;

    /// <summary>For example, <c>n1#7</c>; the nonce is left out.</summary>
    public override string ToString() => Member == NodeId.None ? "-" : $"{Member}#{Sequence}";
}
