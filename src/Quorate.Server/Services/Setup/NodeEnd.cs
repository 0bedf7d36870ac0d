namespace Quorate.Server.Services;

/// <summary>The result for one node in a cluster shutdown.</summary>
internal enum NodeEndKind
{
    /// <summary>The node is shutting down.</summary>
    Stopping,

    /// <summary>Nothing responds at the node's address.</summary>
    Unreachable,

    /// <summary>A different node is at that address, and keeps running.</summary>
    WrongNode,

    /// <summary>
    /// The server at that address did not identify itself or rejected the request, and keeps running.
    /// </summary>
    Failed,
}

/// <summary>The shutdown result of one node.</summary>
/// <param name="Node">The node that was to be stopped.</param>
/// <param name="Kind">The result.</param>
/// <param name="Words">Further details, or null.</param>
internal sealed record NodeEnd(SetupNode Node, NodeEndKind Kind, string? Words);
