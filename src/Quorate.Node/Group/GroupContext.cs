using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>What the components of one Raft group share: identity, settings, clock, logging and metrics.</summary>
internal sealed record GroupContext(
    GroupId Group,
    MemberIdentity Identity,
    MemberOptions Options,
    MemoryPlan Memory,
    GroupLogger Facts,
    NodeMetrics Metrics,
    ICompletionDispatcher Dispatcher)
{
    /// <summary>This member's id.</summary>
    public NodeId Self => Identity.Self;

    /// <summary>The clock for deadlines.</summary>
    public LoopClock Clock { get; } = new();

    /// <summary>
    /// The waiting requests to complete at the end of the node loop's current iteration. Only the node loop adds
    /// requests.
    /// </summary>
    public Completions Completions { get; } = new(Dispatcher);

    /// <summary>The node loop's input queues.</summary>
    public Inbox Inbox { get; } = new(
        new InboxBounds(Options.RequestsMax, Options.RequestBytesMax, Options.PeerBytesMax), Dispatcher);
}
