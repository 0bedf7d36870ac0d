using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>
/// Holds the parts of one Raft group's lease handling that are outside the state machine: the lease clock, expiry and
/// metrics.
/// </summary>
internal sealed class GroupLeases
{
    private readonly GroupContext _context;
    private readonly CoreView _core;
    private readonly StatusPublisher _status;
    private readonly StateInUse _store;
    private readonly LeaseClock _clock;
    private readonly LeaseExpirer _expirer;
    private readonly LeaseCheckpointer _checkpointer;

    /// <summary>Starts the clock that measures the ages of leases.</summary>
    public GroupLeases(GroupContext context, CoreView core, StatusPublisher status, StateInUse store, MemberTime time)
    {
        _context = context;
        _core = core;
        _status = status;
        _store = store;
        _clock = new LeaseClock(time, context.Options);
        _expirer = new LeaseExpirer(_clock);
        _checkpointer = new LeaseCheckpointer(_clock, time);
    }

    /// <summary>The lease metrics.</summary>
    public LeaseCounters Counters { get; } = new();

    /// <summary>The time from the last tick until a lease command may be due. Only the node loop reads it.</summary>
    public long MsUntilDue =>
        _expirer.IsActive ? Math.Min(_expirer.MsUntilDue, _checkpointer.MsUntilDue(_store.Root)) : long.MaxValue;

    /// <summary>The remaining time to live, rounded down; negative once it has run out. Thread-safe.</summary>
    public long SecondsLeft(in Lease lease) =>
        (long)Math.Floor(_clock.MsLeft(lease, _store.Root.Tables.LeaseCheckpoints) / 1000.0);

    /// <summary>Called by the apply loop after it has published a batch.</summary>
    public void OnApplied(LeaseChanges changes)
    {
        Counters.Add(changes, isLeader: _status.Raft.Leader == _context.Self);
        foreach (var id in changes.Granted)
        {
            _expirer.OnGranted(id);
        }
    }

    /// <summary>Enqueues a proposal for each lease command that is due. The node loop calls this after ticks.</summary>
    public void Tick(Queue<ProposalRequest> proposals, long clusterTimeMs)
    {
        var state = _store.Root;
        _clock.Advance(state, _status.Raft);

        // Only the leader expires leases. It computes their ages from clock readings that are replicated in the log. It
        // is sure to have all those readings only after it has applied an entry of its own term.
        if (_core.Leader != _context.Self || state.Applied.Term != _core.Term.Value)
        {
            _expirer.Deactivate();
            return;
        }

        var deadline = _context.Clock.Now + _context.Options.ElectionTicks;
        foreach (var command in _expirer.Next(_store, state.Applied.Term, clusterTimeMs))
        {
            proposals.Enqueue(new ProposalRequest(command, deadline, _expirer));
        }

        if (_checkpointer.Next(state) is { } checkpoint)
        {
            proposals.Enqueue(new ProposalRequest(checkpoint, deadline, _checkpointer));
        }
    }
}
