namespace Quorate.Server;

/// <summary>A member's response to a join request.</summary>
/// <param name="Kind">Determines what the joining node does next.</param>
/// <param name="Words">The response's message, or why there was no response, as a clause.</param>
internal readonly record struct JoinResponse(JoinResponseKind Kind, string Words)
{
    /// <summary>Whether no response was received.</summary>
    public bool IsSilent { get; init; }
}

/// <summary>The result of a join request.</summary>
internal enum JoinResponseKind
{
    /// <summary>The cluster is adding the node.</summary>
    Accepted,

    /// <summary>A transient failure; retry.</summary>
    NotYet,

    /// <summary>The cluster could not reach this node at the address it gave.</summary>
    Unreachable,

    /// <summary>Rejected until an operator intervenes.</summary>
    Rejected,
}
