using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Simulator;

/// <summary>
/// A client that sends one request at a time, with pauses in between. It uses callbacks and never blocks.
/// </summary>
internal sealed class SimClient(SimCluster cluster, int number, SimRandom random)
{
    private Call? _call;
    private IReadOnlyList<SimNode>? _core;
    private int _lastRequestsLeft;
    private long _turn;
    private bool _isResting;
    private bool _onlyReads;

    private OperationBook Operations => cluster.Operations;

    /// <summary>
    /// Whether the final requests, which check that the healed cluster makes progress, have completed.
    /// </summary>
    public bool HasAskedItsLast => _core is not null && _lastRequestsLeft <= 0;

    /// <summary>Whether no request is outstanding.</summary>
    public bool IsIdle => _call is null;

    /// <summary>Starts sending random requests to random nodes.</summary>
    public void Resume()
    {
        _core = null;
        _isResting = _onlyReads = false;
        Think();
    }

    /// <summary>
    /// Starts the liveness check that follows fault injection. Sends four more requests to the given nodes, and retries
    /// each until it succeeds.
    /// </summary>
    public void AskTheLast(IReadOnlyList<SimNode> core)
    {
        _core = core;
        _lastRequestsLeft = 4;
        if (IsIdle)
        {
            Think();
        }
    }

    /// <summary>
    /// Sends two reads and no writes to the given nodes, after the faults have ended. Rejected reads are retried.
    /// </summary>
    public void OnlyRead(IReadOnlyList<SimNode> core)
    {
        _onlyReads = true;
        _isResting = false;
        _core = core;
        _lastRequestsLeft = 2;
        Think();
    }

    /// <summary>Sends one given request after the faults have ended, and nothing more.</summary>
    public void AskOnce(SimNode node, Operation operation)
    {
        (_core, _isResting) = ([node], true);
        Begin(node, operation);
    }

    /// <summary>Checks after each tick that the outstanding request has not missed its deadline.</summary>
    public void DemandAnswer(SimNode node)
    {
        if (_call is { } call && call.Node == node && node.Ticks > call.DueTick)
        {
            throw new CheckerException("Deadline", $"no answer by tick {call.DueTick}: {call.Operation}");
        }
    }

    /// <summary>Stops sending requests.</summary>
    public void Rest() => _isResting = true;

    /// <summary>Abandons a request to a node that has stopped.</summary>
    public void NodeEnded(SimNode node)
    {
        if (_call is { } call && call.Node == node)
        {
            Finish(call, OperationOutcome.Unknown);
        }
    }

    private void Think()
    {
        var turn = ++_turn;
        var us = _core is null ? random.Exponential(cluster.Plan.ThinkUs) : random.Below(1000);
        cluster.Events.After(1 + us, () => Ask(turn));
    }

    private void Ask(long turn)
    {
        if (_isResting || HasAskedItsLast || turn != _turn)
        {
            return;
        }

        IReadOnlyList<SimNode> nodes = _core is null ? cluster.WatchedNodes : cluster.MembersAmong(_core);
        var node = nodes.Count > 0 ? random.Pick(nodes) : null;
        if (node is not { IsUp: true })
        {
            Think();
            return;
        }

        Begin(node, Draw(node));
    }

    private void Begin(SimNode node, Operation operation)
    {
        var call = _call = new Call(this, node, operation, isOfTheLast: _core is not null);
        cluster.History.Invoked(operation);
        node.Enter(node.Process!, () => Send(call));
        if (cluster.IsFaulty && cluster.Plan.Has(FaultKind.RequestAbandoned) && random.Chance(0.02))
        {
            cluster.Events.After(random.Below(100_000), () => Abandon(call));
        }
    }

    private Operation Draw(SimNode node)
    {
        var now = cluster.Events.Now;
        if (_core is null)
        {
            return cluster.Operations.Draw(random, number, node.Number, now, cluster.History.RevisionTold);
        }

        if (_onlyReads)
        {
            return cluster.Operations.DrawReadOfAll(number, node.Number, now);
        }

        if (_lastRequestsLeft == 1 && cluster.Plan.Has(FaultKind.MachineUpgraded))
        {
            return cluster.Operations.DrawAdd(number, node.Number, now);
        }

        return _lastRequestsLeft % 2 == 0
            ? cluster.Operations.DrawPut(random, number, node.Number, now)
            : cluster.Operations.DrawReadOfAll(number, node.Number, now);
    }

    private void Send(Call call)
    {
        var member = call.Node.Member!;
        var operation = call.Operation;
        if (operation.IsWrite)
        {
            member.Propose(cluster.Operations.Encode(operation), DrawDeadline(call), call);
        }
        else if (operation.Kind == OperationKind.StaleRead)
        {
            ReadStale(call, member);
        }
        else
        {
            member.ReadIndex(DrawDeadline(call), call);
        }
    }

    // Half of the stale reads run in several steps, to simulate a reader on another thread. The apply loop may run
    // between any two of those steps.
    private void ReadStale(Call call, Member member)
    {
        if (_core is not null || random.Chance(0.5))
        {
            call.Answer();
        }
        else
        {
            Step(call, member.Machine, new SlowReader(member.Machine), delayUs: 20_000);
        }
    }

    // Runs the next step of a simulated reader thread after a random pause. If the apply loop publishes a newer state
    // during the pause, the reader must retry. The maximum pause is halved at each step, so that the reader eventually
    // finishes.
    private void Step(Call call, StateMachine machine, SlowReader reader, int delayUs) => call.Node.Later(
        random.Below(delayUs + 1), () =>
    {
        if (machine != call.Node.Member!.Machine)
        {
            // A snapshot replaced the node's state during the read. A real reader would start over; this one gives up.
            reader.Unpin();
            Finish(call, OperationOutcome.NotDone);
        }
        else if (!reader.Step())
        {
            Step(call, machine, reader, delayUs / 2);
        }
        else
        {
            // Some readers hold their view of the state for a long time before they read. Meanwhile a checkpoint can
            // replace the value files that the view uses, or a snapshot can replace the whole state.
            call.Node.Later(random.Below(random.Chance(0.1) ? 500_000 : delayUs + 1), () => Read(call, reader));
        }
    });

    private void Read(Call call, SlowReader reader)
    {
        var isDone = call.Node.TryRead(reader.Root, () => OperationBook.Answer(
            call.Operation, reader.Root.Revision.Value, reader.Read(OperationBook.QueryOf(call.Operation))));
        reader.Unpin();
        Finish(call, isDone ? OperationOutcome.Done : OperationOutcome.NotDone);
    }

    // Picks the request's timeout in ticks, and sets the tick by which the node must respond. The node gets a margin of
    // three election timeouts for scheduling delays: one thread detects that the request has expired, another reports
    // it, and each may run one election timeout late.
    private int DrawDeadline(Call call)
    {
        var ticks = DrawDeadline();
        call.DueTick = call.Node.Ticks + ticks + (3 * cluster.Plan.ElectionTicks);
        return ticks;
    }

    private int DrawDeadline()
    {
        if (_core is not null)
        {
            // A write can time out even after all faults have ended: the node may receive a snapshot instead of the
            // write's log entry. The outcome is then "unknown", and the client retries.
            return cluster.Plan.ElectionTicks * 4;
        }

        if (cluster.Plan.Has(FaultKind.RequestTimeout) && random.Chance(0.1))
        {
            cluster.Table.Count(FaultKind.RequestTimeout);
            return random.Between(1, 10);
        }

        return random.Between(cluster.Plan.ElectionTicks, cluster.Plan.ElectionTicks * 8);
    }

    private void Abandon(Call call)
    {
        if (_call == call)
        {
            cluster.Table.Count(FaultKind.RequestAbandoned);
            Finish(call, OperationOutcome.Unknown);
        }
    }

    private void DemandLevel(Call call, in ProposeOutcome outcome, uint levelAsked)
    {
        if (call.Operation.Kind != OperationKind.Add || call.Node.Member is not { } member)
        {
            return;
        }

        cluster.Checker.Features.Answered(outcome, levelAsked, member.Machine.FeatureLevel);
        if (outcome.Refused == RefusalReason.FeatureLevel)
        {
            cluster.Table.Count(FaultKind.EarlyCommandRefused);
        }
    }

    private void Finish(Call call, OperationOutcome outcome)
    {
        if (_call != call)
        {
            return;
        }

        _call = null;
        var operation = call.Operation;
        operation.Outcome = outcome;
        operation.ReturnedUs = cluster.Events.Now;
        cluster.Trace(operation);
        cluster.History.Returned(operation);
        if (call.IsOfTheLast && outcome == OperationOutcome.Done)
        {
            _lastRequestsLeft--;
        }

        Think();
    }

    /// <summary>One outstanding request of a client.</summary>
    private sealed class Call(SimClient client, SimNode node, Operation operation, bool isOfTheLast)
        : IProposalWaiter, IReadWaiter
    {
        private readonly uint _levelAsked = node.Member!.Machine.FeatureLevel;
        private bool _isTold;

        public SimNode Node => node;

        public Operation Operation => operation;

        public bool IsOfTheLast => isOfTheLast;

        /// <summary>The node's tick by which the response is due.</summary>
        public long DueTick { get; set; } = long.MaxValue;

        public void Completed(in ProposeOutcome outcome)
        {
            DemandFirst();
            client.DemandLevel(this, outcome, _levelAsked);
            if (outcome.Kind == OutcomeKind.Done)
            {
                operation.Index = outcome.At.Index.Value;
                client.Operations.Written(operation, outcome.Result);
            }

            client.Finish(this, outcome.Kind switch
            {
                OutcomeKind.Done => OperationOutcome.Done,
                OutcomeKind.NotDone => OperationOutcome.NotDone,
                _ => OperationOutcome.Unknown,
            });
        }

        public void Completed(in ReadOutcome outcome)
        {
            DemandFirst();
            if (client._onlyReads && outcome is { Confirmed: false, Refused: null })
            {
                throw new CheckerException("QuietReads", $"nobody writes, and no answer came in time: {operation}");
            }

            if (outcome.Confirmed)
            {
                Answer();
            }
            else
            {
                client.Finish(this, OperationOutcome.NotDone);
            }
        }

        /// <summary>Reads from the node's state as it is now.</summary>
        public void Answer()
        {
            var isDone = node.TryRead(view => OperationBook.Answer(operation, view));
            client.Finish(this, isDone ? OperationOutcome.Done : OperationOutcome.NotDone);
        }

        private void DemandFirst()
        {
            if (_isTold)
            {
                throw new CheckerException("Outcomes", $"a waiter was told twice: {operation}");
            }

            _isTold = true;
        }
    }
}
