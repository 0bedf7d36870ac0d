using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;
using static Quorate.Simulator.OperationBook;

namespace Quorate.Simulator;

/// <summary>
/// Runs transactions one after another, and sends each step to a random machine. A commit is retried with the same
/// request id until its outcome is known. If any other step fails, the client abandons the transaction, along with any
/// compaction pin or range reservation that it holds.
/// </summary>
internal sealed class TxnClient(SimCluster cluster, int number, SimRandom random)
{
    private const int ClaimMs = 500;
    private IReadOnlyList<SimNode>? _core;
    private TxnProgram _program = TxnProgram.Audit;
    private TxnRecord _txn = new();
    private ClaimCommand? _claim;
    private ulong _request;
    private long _step;
    private bool _owesAudit;

    public bool IsIdle { get; private set; } = true;

    private int DeadlineTicks => 2 * cluster.Plan.ElectionTicks;

    public void Resume()
    {
        (_core, IsIdle) = (null, false);
        Think();
    }

    /// <summary>Finishes the current transaction using only the given healthy machines, and then stops.</summary>
    public void Rest(IReadOnlyList<SimNode> core) => _core = core;

    /// <summary>Reads all keys once more, after the client has stopped.</summary>
    public void Audit()
    {
        (_owesAudit, IsIdle) = (true, false);
        Think();
    }

    private static KeySpan ToSpan(TxnSpan span) =>
        new(Bytes(span.Low), span == TxnSpan.Key(span.Low) ? default : Bytes(span.High));

    private void Think() => After(random.Exponential(100_000), Begin);

    private void Begin()
    {
        IsIdle = _core is not null && !_owesAudit;
        if (IsIdle)
        {
            return;
        }

        _program = _owesAudit ? TxnProgram.Audit : TxnProgram.Draw(random.Below);
        _txn = new TxnRecord { Label = $"{_program.Name} {number}.{++_request}", Invoked = cluster.Events.Now };
        _claim = null;
        Ask(failed: Think, step: random.Below(12) switch
        {
            _ when _owesAudit => BeginFresh,
            < 6 when _program == TxnProgram.Audit => BeginAtEndOfLog,
            0 => member => BeginWithClaim(member, [.. _program.Reads.Select(ToSpan)]),
            1 => member => BeginWithClaim(member, []),
            2 => member => Begun(member.Machine.CurrentRevision, isFresh: false),
            _ => BeginFresh,
        });
    }

    private void BeginFresh(Member member) => member.ReadIndex(DeadlineTicks, new ReadWaiter(Heard<bool>(confirmed =>
        Begun(confirmed ? member.Machine.CurrentRevision : null, isFresh: true))));

    private void BeginWithClaim(Member member, KeySpan[] spans)
    {
        _claim = new ClaimCommand((_request << 8) | (uint)number, Revision.None, ClaimMs, _txn.Label, spans);
        Propose(member, CommandCodec.ToBytes(_claim), result =>
            Begun(result is { Error: ApplyError.None } granted ? granted.Revision : null, isFresh: true));
    }

    // Begins a transaction whose reads include log entries that are not yet applied. Those reads are valid only if a
    // later step confirms that the entries were committed.
    private void BeginAtEndOfLog(Member member) => member.ReadTail(
        new LogIndex(member.Machine.Applied.Index), new LogIndex(ulong.MaxValue), Heard<CommittedEntry[]?>(entries =>
    {
        using var view = member.OpenView();
        if (entries?.Where(entry => entry.Id.Index > view.Applied.Index).ToArray() is not ([.., var last] and var tail))
        {
            Think();
            return;
        }

        var isRead = NodeOf(member).TryRead(view.Root, () =>
        {
            using var ahead = TailView.TryOpen(view, tail)!;
            _txn.Base = ahead.Revision.Value;
            TryRead(query => ahead.Read(query));
        });
        After(100_000, isRead ? () => Ask(other => Confirm(other.Machine.Applied, last.Id), failed: Think) : Think);
    }));

    private void Confirm(AppliedId applied, AppliedId read)
    {
        if (applied.Term == read.Term && applied.Index >= read.Index)
        {
            Record(FaultKind.TxnReadAhead);
        }

        Think();
    }

    private void Begun(Revision? basis, bool isFresh)
    {
        (_txn.Base, _txn.IsFresh) = (basis?.Value ?? 0, isFresh);
        After(random.Exponential(20_000), basis is null ? Think : () => Ask(Read, failed: Think));
    }

    private void Read(Member member)
    {
        var isComplete = false;
        if (!NodeOf(member).TryRead(view => isComplete = TryRead(query => RangePage.Read(view, query))))
        {
            _txn.Reads.Clear();
        }
        else if (isComplete)
        {
            _program.Decide(_txn);
            if (_txn.Writes)
            {
                // Delay a few commits much longer, to simulate long-lived (detached) transactions.
                After(random.Exponential(random.Chance(0.03) ? 1_500_000 : 50_000), Commit);
                return;
            }

            Record(FaultKind.TxnReadOnly);
        }

        Think();
    }

    private bool TryRead(Func<RangeQuery, RangePage> read) => Array.TrueForAll(_program.Reads, span =>
    {
        var (key, end) = ToSpan(span);
        var page = read(new RangeQuery(key, end) { Revision = _txn.Base });
        _txn.Reads.Add((span, [.. page.Kvs.Select(kv => TxnRow.Of(kv.Key.Span, kv.Value.Span, kv.ModRevision.Value))]));
        return page.Error == ReadError.None;
    });

    private void Commit()
    {
        var commit = new CommitCommand
        {
            Base = new Revision(_txn.Base),
            TransactionId = _claim?.TransactionId ?? 0,
            Label = _txn.Label,
            Reads = [.. _program.Reads.Select(ToSpan)],
            Removes = [.. _txn.Removes.Select(ToSpan)],
            Puts = [.. _txn.Puts.Select(put => new PutCommand(Bytes(put.Key), TxnRow.Encode(put.Value)))],
            Adjusts = [.. _txn.Adjusts.Select(adjust => new Adjustment(Bytes(adjust.Key), adjust.Delta))],
        };
        var bytes = CommandCodec.ToBytes(commit, new CommandHead(Session: (ulong)number, Request: _request));
        Ask(member => Propose(member, bytes, Answered), failed: Commit);
    }

    private void Answered(ApplyResult? answer)
    {
        var isLost = cluster.IsFaulty && random.Chance(0.1);
        if (isLost || answer is not { Error: not ApplyError.Reserved } result)
        {
            CountIf(answer?.Error == ApplyError.Reserved, FaultKind.TxnHeldUp);
            After(random.Exponential(isLost ? 400_000 : 50_000), Commit);
            return;
        }

        DemandClaimHeld(result.Error);
        CountIf(result.IsReplayed, FaultKind.TxnReplayed);
        _txn.Revision = (result.Conflict?.Revision ?? result.Revision).Value;
        (_txn.End, var kind) = result.Error switch
        {
            ApplyError.None => (TxnEnd.Committed, FaultKind.TxnCommitted),
            ApplyError.Conflict => (TxnEnd.Conflict, FaultKind.TxnConflict),
            ApplyError.BaseCompacted => (TxnEnd.Read, FaultKind.TxnBaseCompacted),
            _ => throw new CheckerException("Outcomes", $"{_txn.Label} was answered with {result}"),
        };
        Record(kind);
        Think();
    }

    // Checks that a transaction gets no conflict while its keys are reserved. The check covers only the first half of
    // the reservation's TTL, because a reservation can expire early: clocks may run fast, and a paused node gets its
    // missed ticks all at once.
    private void DemandClaimHeld(ApplyError error)
    {
        if (error == ApplyError.Conflict && _claim is { IsPin: false }
            && cluster.Events.Now - _txn.Invoked < ClaimMs * 1000 / 2)
        {
            throw new CheckerException("Priority", $"{_txn.Label} has lost what it had reserved");
        }
    }

    private SimNode NodeOf(Member member) => cluster.Nodes.Find(node => node.Member == member)!;

    private void Record(FaultKind kind)
    {
        (_txn.Returned, _owesAudit) = (cluster.Events.Now, false);
        cluster.Table.Count(kind);
        cluster.Transactions.History.Add(_txn);
        cluster.Trace($"{_txn}");
    }

    private void CountIf(bool happened, FaultKind kind)
    {
        if (happened)
        {
            cluster.Table.Count(kind);
        }
    }

    private void Propose(Member member, byte[] command, Action<ApplyResult?> told) =>
        member.Propose(command, DeadlineTicks, new ProposalWaiter(Heard(told)));

    // Runs one step of the transaction on a random machine. Calls "failed" if the machine is down, or if the
    // transaction has not moved on to its next step before the timeout.
    private void Ask(Action<Member> step, Action failed)
    {
        var node = random.Pick(_core ?? cluster.Nodes);
        After(node.IsUp ? DeadlineTicks * cluster.TickUs : cluster.TickUs, failed);
        if (node.IsUp)
        {
            var taken = Heard(step);
            node.Enter(node.Process!, () => taken(node.Member!));
        }
    }

    // Schedules the transaction's next step. Callbacks that the current step still awaits will be ignored.
    private void After(long us, Action next)
    {
        _step++;
        var due = Heard<Action>(static action => action());
        cluster.Events.After(1 + us, () => due(next));
    }

    // Ignores callbacks that arrive after the client has moved to another step.
    private Action<T> Heard<T>(Action<T> hear)
    {
        var step = _step;
        return news =>
        {
            if (step == _step)
            {
                hear(news);
            }
        };
    }

    private sealed class ProposalWaiter(Action<ApplyResult?> told) : IProposalWaiter
    {
        public void Completed(in ProposeOutcome outcome) => told(outcome.IsDone ? outcome.Result : null);
    }

    private sealed class ReadWaiter(Action<bool> told) : IReadWaiter
    {
        public void Completed(in ReadOutcome outcome) => told(outcome.Confirmed);
    }
}
