using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Decides when a member can no longer serve long-lived calls; see docs/concepts/streams.md. Thread-safe.
/// </summary>
/// <remarks>
/// It has no clock: its owner calls <see cref="Check"/> once every <see cref="Interval"/>. A pause of the process
/// therefore counts as one interval and ends no call.
/// </remarks>
internal sealed class StreamMonitor
{
    private readonly Lock _gate = new();
    private readonly IHostedMember _member;
    private readonly int _silentTicksMax;
    private readonly Condition[] _conditions;
    private readonly Condition _promptDisk;
    private volatile StreamSignal _diskStalled;
    private LogIndex _persisted;

    /// <param name="member">The member to monitor.</param>
    /// <param name="options">Its timeouts.</param>
    /// <param name="requestTimeout">How long an ordinary request waits for a leader or a disk.</param>
    public StreamMonitor(IHostedMember member, MemberOptions options, TimeSpan requestTimeout)
    {
        _member = member;
        _silentTicksMax = 2 * options.ElectionTicks;
        Interval = options.HeartbeatInterval;
        var elections = 3 * options.ElectionTimeout;
        var patience = requestTimeout > elections ? requestTimeout : elections;
        _promptDisk = new(StreamNeeds.Disk, 0, _ => member.DiskStall == DiskStall.None ? null : StreamEnd.DiskStalled);
        _diskStalled = _promptDisk.Signal;
        _conditions =
        [
            new(StreamNeeds.Membership, 0, FindMembershipFault),
            new(StreamNeeds.Disk, Checks(patience), FindDiskFault),
            new(StreamNeeds.SteadyLeader, 3, FindLeaderFault),
            new(StreamNeeds.Leader, Checks(elections), FindLeaderFault),
            new(StreamNeeds.EventualLeader, Checks(patience), FindLeaderFault),
        ];

        long Checks(TimeSpan span) => (long)Math.Ceiling(span / Interval);
    }

    /// <summary>The time between two checks.</summary>
    public TimeSpan Interval { get; }

    /// <summary>Cancelled while the member reports a <see cref="DiskStall"/>, even a brief one.</summary>
    public CancellationToken DiskStalled => _diskStalled.Token;

    /// <summary>
    /// Calls <see cref="Check"/> while the member has a fault or a pending write, or is recovering from a fault.
    /// </summary>
    public StatusTimer StartTimer(TimeProvider time) => new(_member, time, Interval, NeedsCheck, Check);

    /// <summary>
    /// Call once per <c>Interval</c>. Ends long-lived calls if the member has gone too long without being able to serve
    /// them.
    /// </summary>
    public void Check()
    {
        lock (_gate)
        {
            var status = _member.Status;
            Update(status, intervals: 1);
            _promptDisk.Update(status, intervals: 1);
            _diskStalled = _promptDisk.Signal;
            _persisted = status.Raft.Persisted;
        }
    }

    /// <summary>
    /// Begins to monitor a call. If the member cannot serve it now, one of the returned signals is already cancelled.
    /// </summary>
    /// <returns>The signals that end the call, the most informative one first.</returns>
    public List<StreamSignal> Open(StreamNeeds needs)
    {
        lock (_gate)
        {
            var replaced = _member.Ended;
            Update(_member.Status, intervals: 0);
            var signals = _conditions.Where(one => needs.HasFlag(one.Need)).Select(static one => one.Signal).ToList();
            if (needs.HasFlag(StreamNeeds.Membership))
            {
                signals.Add(new StreamSignal(replaced));
            }

            return signals;
        }
    }

    private bool NeedsCheck()
    {
        var status = _member.Status;
        return status.Raft.Persisted < status.Raft.Last.Index || _promptDisk.NeedsUpdate(status)
            || Array.Exists(_conditions, condition => condition.NeedsUpdate(status));
    }

    private StreamEnd? FindMembershipFault(MemberStatus status) => status switch
    {
        { NodeState: NodeState.Removed } => StreamEnd.Removed,
        { NodeState: NodeState.Unconfigured } => StreamEnd.Unconfigured,

        // Out of service: its data is rolled back, corrupt or deleted, or its peers dispute its identity.
        { NodeState: NodeState.WentBack } or { Corruption: not null } or { MissingPath: not null }
            or { IsRejected: true } or { Conflict: not null } => StreamEnd.Withdrawn,
        _ => _member.IsCutOff ? StreamEnd.LinkStalled : null,
    };

    private StreamEnd? FindLeaderFault(MemberStatus status)
    {
        // A sole voter with a full disk cannot elect itself. Keep its streams open despite having no leader: no other
        // member can commit changes, so its clients miss nothing.
        var raft = status.Raft;
        var isAlone = status.NoSpace && raft.Config is { IsJoint: false, Voters: [var only] } && only == raft.Self;
        return HearsLeader(raft) || isAlone ? null : StreamEnd.NoLeader;
    }

    private StreamEnd? FindDiskFault(MemberStatus status)
    {
        var raft = status.Raft;
        var isStalled = status.NoSpace || (raft.Persisted < raft.Last.Index && raft.Persisted == _persisted);
        return isStalled && HearsLeader(raft) && raft.Leader != raft.Self ? StreamEnd.DiskStalled : null;
    }

    // Also check when the leader was last heard. A member that cannot start an election, such as a learner, keeps the
    // leader's id even after the leader has gone silent.
    private bool HearsLeader(RaftStatus raft) =>
        raft.Leader != NodeId.None && raft.TicksSinceLeader <= _silentTicksMax;

    private void Update(MemberStatus status, int intervals)
    {
        foreach (var condition in _conditions)
        {
            condition.Update(status, intervals);
        }
    }

    private sealed class Condition(StreamNeeds need, long checksMax, Func<MemberStatus, StreamEnd?> findFault)
    {
        private CancellationTokenSource _source = new();
        private StreamSignal? _signal;
        private long _failedChecks;

        public StreamNeeds Need => need;

        public StreamSignal Signal => _signal ??= new StreamSignal(_source.Token);

        public bool NeedsUpdate(MemberStatus status) =>
            _failedChecks > 0 || _source.IsCancellationRequested || findFault(status) is not null;

        // Ends the calls once a fault has lasted for checksMax checks. `intervals` is 0 when a call opens between two
        // checks, which must not count as elapsed time.
        public void Update(MemberStatus status, int intervals)
        {
            var fault = findFault(status);
            _failedChecks = fault is null ? 0 : _failedChecks + intervals;
            if (fault is { } reason && _failedChecks >= checksMax && !_source.IsCancellationRequested)
            {
                // Cancel asynchronously. Otherwise the cancelled calls would continue on this thread, inside the lock.
                Signal.Reason = reason;
                _ = _source.CancelAsync();
            }

            // New calls get a fresh signal once the fault is over. Those that may begin without a leader get one at
            // once.
            if (_source.IsCancellationRequested && (fault is null || need == StreamNeeds.EventualLeader))
            {
                _source = new CancellationTokenSource();
                _signal = null;
                _failedChecks = 0;
            }
        }
    }
}

/// <summary>Tells long-lived calls that they must end, and why.</summary>
/// <param name="token">Cancelled when the calls must end.</param>
internal sealed class StreamSignal(CancellationToken token)
{
    /// <summary>Cancelled when the calls must end.</summary>
    public CancellationToken Token => token;

    /// <summary>
    /// Why the member can no longer serve the long-lived calls. Valid once <c>Token</c> is cancelled.
    /// </summary>
    public StreamEnd Reason { get; set; } = StreamEnd.Replaced;
}
