using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// Sends one Raft group's messages over the process's peer connections (links). The messages of one node loop iteration
/// are buffered until <see cref="FlushTurn"/>. The <c>…Now</c> and snapshot methods may be called on any thread. A send
/// returns false if the link is down or its buffer is full; the message is then discarded and counted as dropped.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class GroupLink
{
    private readonly PeerHub _hub;
    private readonly GroupId _group;
    private readonly NodeId _self;
    private EntryId _committed;

    internal GroupLink(PeerHub hub, GroupId group, NodeId self)
    {
        _hub = hub;
        _group = group;
        _self = self;
    }

    /// <summary>The observer of outgoing Raft messages. Only <c>quorate dev</c> sets one.</summary>
    internal IRaftObserver? Observer { get; set; }

    /// <summary>
    /// Sets the group's peers; this member is ignored if it is listed. A node is dialed only if at least one group has
    /// it as a peer.
    /// </summary>
    public void SetPeers(IReadOnlyList<MemberInfo> peers) => _hub.Follow(_group, group => group.Peers = peers);

    /// <summary>
    /// Sets which members may be invited to join the cluster and which have been removed from it. Both lists come from
    /// the committed configuration.
    /// </summary>
    public void SetStanding(IReadOnlyList<NodeId> invited, IReadOnlyList<NodeId> removed) =>
        _hub.Follow(_group, group => (group.Invited, group.Removed) = (invited, removed));

    /// <summary>Closes all peer connections, so that peers learn this node's new state when they reconnect.</summary>
    public void MeetAgain() => _hub.MeetAgain();

    /// <summary>
    /// Advances the timers of the peer connections by one tick. All Raft groups share these connections, so this does
    /// nothing unless this group was the first to register.
    /// </summary>
    public void Tick() => _hub.TickWith(_group);

    /// <summary>Whether a link with this peer is up.</summary>
    public bool IsUp(NodeId peer) => _hub.IsUp(peer);

    /// <inheritdoc cref="PeerHub.IsFar"/>
    public bool IsFar(NodeId peer) => _hub.IsFar(peer);

    /// <summary>
    /// Whether any member of the configuration is known to run a release that cannot receive large frames.
    /// </summary>
    internal bool NeedsSmallFrames(ClusterConfig config) =>
        Array.Exists([.. config.Voters, .. config.OutgoingVoters, .. config.Learners], _hub.NeedsSmallFrames);

    /// <summary>Sets what the <see cref="CommitReport"/> before the next messages to each peer contains.</summary>
    internal void ReportCommitted(EntryId committed)
    {
        if (committed != _committed)
        {
            _hub.Promise(new Promise(_group, committed));
            _committed = committed;
        }
    }

    /// <summary>Buffers a message until the end of the node loop iteration.</summary>
    public bool Send(Message message)
    {
        _hub.Promise(_group, message);
        return Observe(message, _hub.OutputOf(message.To) is { } output && output.Add(_group, message, _committed));
    }

    /// <summary>Buffers an append, with its entry records in log format.</summary>
    public bool SendAppend(in AppendToSend append, IReadOnlyList<ReadOnlyMemory<byte>> records) =>
        Observe(
            append,
            _hub.OutputOf(append.To) is { } output && output.AddAppend(_group, _self, append, records, _committed));

    /// <summary>
    /// Sends forwarded proposals immediately, after the messages buffered for the same peer. Returns false if the
    /// proposals were not sent, in which case they definitely had no effect.
    /// </summary>
    public bool SendForward(Message.ForwardedProposals forward, IReadOnlyList<ReadOnlyMemory<byte>> payloads) =>
        Observe(forward, _hub.OutputOf(forward.To) is { } output && output.SendForward(_group, forward, payloads));

    /// <summary>Sends the buffered messages, with one write per connection, in member id order.</summary>
    public void FlushTurn() => _hub.Flush();

    /// <summary>Sends a message at once.</summary>
    public bool SendNow(Message message)
    {
        _hub.Promise(_group, message);
        return Observe(message, _hub.OutputOf(message.To) is { } output && output.SendNow(_group, message));
    }

    /// <summary>Sends an append at once.</summary>
    public bool SendAppendNow(in AppendToSend append, IReadOnlyList<ReadOnlyMemory<byte>> records) =>
        Observe(append, _hub.OutputOf(append.To) is { } output && output.SendAppendNow(_group, _self, append, records));

    /// <summary>Sends a piece of a snapshot at once.</summary>
    public bool SendSnapshotChunk(NodeId to, in SnapshotChunk chunk) =>
        _hub.OutputOf(to) is { } output && output.SendChunk(_group, _self, to, chunk);

    /// <summary>Immediately acknowledges the received part of a snapshot.</summary>
    public bool SendSnapshotAck(NodeId to, in SnapshotAck ack) =>
        _hub.OutputOf(to) is { } output && output.SendAck(_group, _self, to, ack);

    /// <summary>
    /// Forwards a membership change to the leader immediately, after the messages buffered for it. False means that it
    /// was never sent.
    /// </summary>
    public bool SendChange(NodeId to, ChangeRequest request) =>
        _hub.OutputOf(to) is { } output && output.SendChange(_group, _self, to, request);

    /// <summary>Responds to a forwarded membership change.</summary>
    public bool SendChangeAnswer(NodeId to, ChangeAnswer answer) =>
        _hub.OutputOf(to) is { } output && output.SendChangeResponse(_group, _self, to, answer);

    /// <summary>Buffers this member's health report until the end of the node loop iteration.</summary>
    internal bool SendVitals(NodeId to, Vitals vitals) =>
        _hub.OutputOf(to) is { } output && output.AddVitals(_group, to, vitals);

    /// <summary>Immediately sends a request for copies of damaged values, or the response to one.</summary>
    internal bool SendValues(NodeId to, ValueMessage message) =>
        _hub.OutputOf(to) is { } output && output.SendValues(_group, _self, to, message);

    /// <inheritdoc cref="PeerHub.FeatureLevelOf"/>
    internal uint FeatureLevelOf(NodeId peer) => _hub.FeatureLevelOf(peer);

    /// <inheritdoc cref="PeerHub.HasRestarted"/>
    internal bool HasRestarted(NodeId peer) => _hub.HasRestarted(peer);

    /// <inheritdoc cref="PeerHub.FailuresOf"/>
    internal LinkFailures FailuresOf(NodeId peer) => _hub.FailuresOf(peer);

    /// <inheritdoc cref="PeerHub.IsReceivingFrom"/>
    internal bool IsReceivingFrom(NodeId peer) => _hub.IsReceivingFrom(peer);

    /// <inheritdoc cref="PeerHello.AcceptsLargeRepairs"/>
    internal bool AcceptsLargeRepairs(NodeId peer) => _hub.HelloOf(peer) is { AcceptsLargeRepairs: true };

    private bool Observe(Message message, bool isSent)
    {
        Observer?.OnSend(message, isSent);
        return isSent;
    }

    private bool Observe(in AppendToSend append, bool isSent)
    {
        Observer?.OnSend(append, isSent);
        return isSent;
    }
}
