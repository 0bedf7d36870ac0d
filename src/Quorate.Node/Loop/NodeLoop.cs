using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// The event loop around the Raft core. It defines the order of the steps in one iteration (a "turn"), and delegates
/// each step to a component.
/// </summary>
/// <remarks>
/// Only the loop changes the core; its components see a <see cref="CoreView"/> and return the actions to take. It never
/// blocks on a disk, queue or peer. Only the apply loop reports a proposal as done.
/// </remarks>
internal sealed partial class NodeLoop
{
    private readonly GroupContext _context;
    private readonly RaftCore _core;
    private readonly EntryRecords _entries;
    private readonly RequestRouter _requests;
    private readonly Membership _membership;
    private readonly InternalProposals _internalProposals;
    private readonly ReadyExecutor _ready;
    private readonly DeferredAppends _deferred;
    private readonly GroupWriter _log;
    private readonly GroupLink _link;
    private readonly GroupBackground _background;
    private readonly HealthMonitor _health;
    private readonly InboxTurn _turn;
    private WriteId _persisted;
    private LogIndex _applied;

    public NodeLoop(
        GroupContext context, RaftCore core, EntryRecords entries, RequestRouter requests, Membership membership,
        InternalProposals own, ReadyExecutor ready, DeferredAppends deferred, GroupWriter log, GroupLink link,
        GroupBackground background, HealthMonitor health)
    {
        _context = context;
        _core = core;
        _entries = entries;
        _requests = requests;
        _membership = membership;
        _internalProposals = own;
        _ready = ready;
        _deferred = deferred;
        _log = log;
        _link = link;
        _background = background;
        _health = health;
        _turn = new InboxTurn(context.Options.HeartbeatTicks);
    }

    /// <summary>Whether there is work to do.</summary>
    public bool HasWork => _context.Inbox.HasWork;

    /// <summary>A fatal error that <see cref="Stop"/> found in the inbox, or null.</summary>
    public Exception? Fault { get; private set; }

    /// <summary>Runs up to <paramref name="max"/> iterations and returns how many found something to do.</summary>
    public int Pump(int max)
    {
        var done = 0;
        while (done < max && _context.Inbox.TryTake(_turn))
        {
            Turn();
            done++;
        }

        return done;
    }

    /// <summary>Completes all queued and pending requests at shutdown. Do not run the loop afterwards.</summary>
    public void Stop()
    {
        do
        {
            RejectTurn();
        }
        while (_context.Inbox.TryTake(_turn));

        _membership.Stop();
        _requests.Stop();
        _context.Completions.Dispatch();
    }

    private void Turn()
    {
        NoteActivity();
        TakeAcknowledgements();
        TakeInputs();
        TakeTicks();
        TakeFrames();
        TakeProposals();
        TakeReads();
        ProposeConfigs();
        while (_core.HasReady)
        {
            _ready.Execute(_core.TakeReady());
        }

        _context.Inbox.IsCrowded = _requests.HasManyPending;
        _membership.EndTurn();
        _requests.EndTurn();
        _link.FlushTurn();
        if (_turn.Ticks > 0)
        {
            _ready.Appends.SendLarge();
        }

        PlanIdleTicks();
        _context.Options.Observer?.OnTurnEnded(new CoreView(_core));
        _context.Completions.Dispatch();
    }

    private void TakeAcknowledgements()
    {
        if (_turn.Persisted > _persisted)
        {
            _persisted = _turn.Persisted;
            _entries.Persisted(_persisted);
            _core.Persisted(_persisted);
            _ready.Persisted(_persisted);
        }

        _entries.AppliedBatch(_turn.AppliedBatch);
        if (_turn.Applied > _applied)
        {
            _applied = _turn.Applied;
            _core.Applied(_applied);
        }
    }

    // Advances every timer by this turn's ticks, then runs the periodic work once.
    private void TakeTicks()
    {
        for (var i = 0; i < _turn.Ticks; i++)
        {
            _context.Clock.Advance();
            _log.Tick(_core.Commit);
            _background.Tick(wasIdle: IdleTicks > 0 || _turn.IdleTicks > 0);
            _ready.Tick();
            if (_membership.ParticipatesInRaft)
            {
                _core.Tick();
            }
        }

        if (_turn.Ticks == 0)
        {
            return;
        }

        // Ticks that were not delayed on purpose count only once for the peer connections. Otherwise, after a process
        // pause, a connection could time out although the peer's messages are waiting in the inbox.
        var linkTicks = Math.Min(_turn.Ticks, _turn.IdleTicks + 1);
        for (var i = 0; i < linkTicks; i++)
        {
            _link.Tick();
        }

        _entries.Tick(_context.Clock.Now);
        ReportPeerLatency();
        _ = TryCommitWithoutSpace();
        _requests.Tick();

        // The cluster clock expires the peers' clock reports by ticks, so a pause must not count there either.
        _internalProposals.TickClock(linkTicks);
        _internalProposals.AddTo(_turn.Proposals);

        // A corrupt member no longer participates in Raft, but must still report its health and request its repair.
        if (_membership.ParticipatesInRaft || _health.Corruption is not null)
        {
            _health.Tick(_turn.Proposals);
            ActOnStalls();
        }

        _membership.PublishStatus();
    }

    private void ActOnStalls()
    {
        var stalls = _health.StallDetector.Current;
        foreach (var voter in _core.Config.Config.Voters)
        {
            _core.PeerStalled(voter, stalls.CauseOf(voter) is StallCause.Link or StallCause.Disk);
        }

        if (_health.StallDetector.MustStepDown)
        {
            _core.StepDown("its entries reach no quorum, although its heartbeats do; check this host's network");
        }
    }

    // Tells the core which links have high latency, so that it pipelines appends and reads on them instead of batching.
    private void ReportPeerLatency()
    {
        if (_core.Leader != _context.Self)
        {
            ReportPeerLatency([_core.Leader]);
            return;
        }

        ReportPeerLatency(_core.Config.Config.Voters);
        ReportPeerLatency(_core.Config.Config.Learners);
    }

    private void ReportPeerLatency(ReadOnlySpan<NodeId> peers)
    {
        foreach (var peer in peers)
        {
            _core.LineMeasured(peer, _link.IsFar(peer));
        }
    }

    private void TakeFrames()
    {
        while (_deferred.TryTake(out var deferred))
        {
            TakeFrame(deferred);
        }

        foreach (var frame in _turn.Frames)
        {
            TakeFrame(frame);
        }

        foreach (var frame in _turn.Forwards)
        {
            TakeFrame(frame);
        }
    }

    // Handles one peer message. A member that does not participate in Raft still reads health reports, because a
    // corrupt one learns from them when it may repair itself.
    private void TakeFrame(ArrivedFrame frame)
    {
        var body = frame.Body.Span;
        if (PeerFrame.KindOf(body) == PeerFrameKind.Vitals && PeerCodec.TryReadVitals(body, out var vitals))
        {
            _health.OnVitals(vitals);
        }
        else if (!_membership.ParticipatesInRaft || !PeerCodec.TryDecode(frame.Body, out var arrived))
        {
            _context.Metrics.FrameDropped();
            if (PeerFrame.KindOf(body) == PeerFrameKind.HeartbeatRequest)
            {
                // A member that is out of service learns from this that the others still have a leader.
                _health.StallDetector.OnHeartbeatIgnored();
            }
        }
        else if (arrived.Message is Message.AppendRequest && _deferred.MustDefer)
        {
            // Apply is far behind, and a late response slows the leader down. The queue keeps the frame's buffer.
            _deferred.Defer(frame);
            return;
        }
        else if (frame.IsRejected)
        {
            // These proposals arrived while the inbox was full, so their payloads were dropped.
            _core.RefuseForwards((Message.ForwardedProposals)arrived.Message);
        }
        else
        {
            Step(arrived);
        }

        frame.Return();
    }

    // Passes a message to the core. The core keeps only the headers of the entries that it appends (`taken`), so their
    // bytes are stored here.
    private void Step(in PeerMessage arrived)
    {
        var taken = _core.Step(arrived.Message);
        switch (arrived.Message)
        {
            case Message.AppendRequest append when taken.Count > 0:
                _entries.Keep(append.Entries, arrived.Slices, taken);
                _requests.Placed(append.Entries, taken);
                break;
            case Message.ForwardedProposals forward when taken.Count > 0:
                _entries.Make(forward.Proposals, arrived.Slices, taken);
                break;
            case Message.TimeoutNow order:
                _health.Preference.OnTimeoutNow(order);
                break;
        }
    }

    private void TakeProposals()
    {
        _requests.MergeRenewals(_turn.Proposals);
        while (_requests.TryGather(_turn.Proposals))
        {
            var outcome = _core.Submit(_requests.Headers, _requests.IsUrgent);
            if (outcome.Count > 0)
            {
                _entries.Make(_requests.Headers, _requests.Payloads, outcome);
            }

            _requests.Proposed(outcome);
        }
    }

    private void TakeReads()
    {
        if (!_requests.TryBeginReads(_turn.Reads, out var readId))
        {
            return;
        }

        if (TryCommitWithoutSpace())
        {
            _requests.OnReadIndex(new ReadAnswer(readId, _core.Commit, Refused: null));
        }
        else
        {
            _core.ReadIndex(readId);
        }
    }

    // After a restart on a full disk, a sole voter cannot elect itself, because an election needs two disk writes. It
    // commits its existing log without an election, so that it can still serve reads.
    private bool TryCommitWithoutSpace() =>
        _log.NoSpace && _membership.ParticipatesInRaft && _core.TryCommitAsSoleVoter();

    private void ProposeConfigs()
    {
        while (_membership.NextProposal() is { } next)
        {
            _membership.Proposed(next, _core.ProposeConfig(next.Proposal, next.Target, next.Force));
        }
    }

    private void RejectTurn()
    {
        while (_turn.Inputs.TryDequeue(out var input))
        {
            Fault ??= (input as NodeInput.Fatal)?.Cause;
            _membership.Reject(input);
            if (input is NodeInput.TailAsked asked)
            {
                _context.Completions.Add(asked.Callback, null);
            }
        }

        _requests.Reject(_turn.Proposals, _turn.Reads);
    }
}
