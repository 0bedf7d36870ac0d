using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Simulator;

/// <summary>
/// Checks that no client stream stalls silently, by keeping streams open on one simulated process. The streams must end
/// when the member is removed, rejected, replaced, corrupt or cut off. Otherwise they must be served.
/// </summary>
internal sealed class SilentStreamChecker : IWatchOwner
{
    // How many election timeouts a stream may stay open without a leader, without peer traffic, and without watch
    // progress, respectively. Each is the documented limit plus an allowance for simulated scheduling delays.
    private const int LeaderlessMax = 3 + 2;
    private const int IsolatedMax = 2 + 3 + 4;
    private const int UnservedMax = 8;

    private readonly SimCluster _cluster;
    private readonly SimNode _node;
    private readonly NodeHost _host;
    private readonly StreamMonitor _monitor;
    private List<StreamSignal> _stream;
    private List<StreamSignal> _streamWithLeader;
    private Member _member;
    private long _ticks;
    private int _leaderlessTicks;
    private int _isolatedTicks;
    private int _unservedTicks;
    private Watcher? _watcher;
    private StateMachine? _watchedMachine;

    public SilentStreamChecker(SimCluster cluster, SimNode node, NodeHost host, MemberOptions options)
    {
        (_cluster, _node, _host, _member) = (cluster, node, host, host.Member);
        _monitor = new StreamMonitor(host, options, requestTimeout: 5 * options.ElectionTimeout);
        _stream = _monitor.Open(StreamNeeds.Membership);
        _streamWithLeader = _monitor.Open(StreamNeeds.Changes | StreamNeeds.Leader);
    }

    private int ElectionTicks => _cluster.Plan.ElectionTicks;

    /// <summary>Called on each tick of the process.</summary>
    /// <param name="heardPeer">Whether bytes from any other machine have arrived since its last tick.</param>
    public void Tick(bool heardPeer)
    {
        var raft = _host.Raft;
        var needsNoPeer = raft.Leader == raft.Self || (raft.Config.Voters is [var only] && only == raft.Self);
        _leaderlessTicks = raft.Leader != NodeId.None || needsNoPeer ? 0 : _leaderlessTicks + 1;
        _isolatedTicks = heardPeer || needsNoPeer ? 0 : _isolatedTicks + 1;
        _unservedTicks++;
        if (++_ticks % _cluster.Plan.HeartbeatTicks == 0)
        {
            _monitor.Check();
            CheckMembership();
            CheckLeader();
            CheckWatcher();
        }
    }

    /// <inheritdoc/>
    public void Added(Watcher watcher, Revision at) => _unservedTicks = 0;

    /// <inheritdoc/>
    public bool TryTake(Watcher watcher, IReadOnlyList<WatchEvent> changes, Revision upTo)
    {
        _unservedTicks = 0;
        return true;
    }

    /// <inheritdoc/>
    public void Reached(Watcher? watcher, Revision revision) => _unservedTicks = 0;

    /// <inheritdoc/>
    public void Compacted(Watcher watcher, Revision oldest)
    {
        Demand(_member.Machine != _watchedMachine, "cancels a watcher that accepts everything, without a snapshot");
        _watcher = null;
    }

    /// <inheritdoc/>
    public void Failed(Watcher watcher, Revision at, Exception cause)
    {
        _node.ReadFailed(cause);
        _watcher = null;
    }

    private static bool HasEnded(List<StreamSignal> stream) =>
        stream.Exists(static signal => signal.Token.IsCancellationRequested);

    private void CheckMembership()
    {
        var member = _host.Member;
        var status = _host.Status;

        // A peer may accept a resumed machine while the member is down.
        var mayBeRejected = _cluster.Resumed.MayBeRejected == _node;
        Demand(mayBeRejected || status.Conflict?.Reason != "twin", "is the real member, but was rejected as a twin");
        var isGone = member != _member || member.Corruption is not null || status.IsRejected || member.IsCutOff
            || member.HasLeft || member.NodeState == NodeState.Unconfigured;
        Demand(!isGone || HasEnded(_stream), "is no active member and keeps a stream open");
        if (HasEnded(_stream))
        {
            // Open a new stream, as a reconnecting client would. The next check then verifies that an inactive member
            // also ends newly opened streams.
            _stream = _monitor.Open(StreamNeeds.Membership);
            Demand(isGone || !HasEnded(_stream), "is an active member and rejects streams");
            _watcher = member == _member ? _watcher : null;
            _member = member;
        }
    }

    private void CheckLeader()
    {
        if (HasEnded(_streamWithLeader))
        {
            _streamWithLeader = _monitor.Open(StreamNeeds.Changes | StreamNeeds.Leader);
        }

        var isCutOff = _leaderlessTicks > LeaderlessMax * ElectionTicks || _isolatedTicks > IsolatedMax * ElectionTicks;
        Demand(!isCutOff || HasEnded(_streamWithLeader), "is cut off and keeps a stream with hasleader open");
    }

    // Checks that the watcher receives events or progress notifications. Runs without watch clients skip this check, so
    // that they test members that have no watchers at all.
    private void CheckWatcher()
    {
        if (_cluster.Plan.WatchClients == 0 || HasEnded(_stream))
        {
            _unservedTicks = 0;
            return;
        }

        if (_watcher is null)
        {
            _watcher = new Watcher(new WatchQuery(new byte[1], KeyRange.FromKey) { WithBefore = true }, this);
            _watchedMachine = _member.Machine;
            _member.Watches.Add(_watcher);
        }
        else if (_unservedTicks > ElectionTicks)
        {
            Demand(_unservedTicks <= UnservedMax * ElectionTicks, "sends a watcher neither events nor progress");
            _member.Watches.Ask(this, [_watcher], _watcher);
        }
    }

    private void Demand(bool condition, string violation)
    {
        if (!condition)
        {
            throw new CheckerException("SilentStream", $"node {_node.Number} {violation}");
        }
    }
}
