using Quorate.Mvcc;
using Quorate.Node;

namespace Quorate.Simulator;

/// <summary>
/// Simulates one Lock RPC on one member, using the same steps and commands as the real server. The call ends when the
/// member's process stops, and is delayed while the member is paused.
/// </summary>
internal sealed class LockCall(
    SimCluster cluster, SimNode node, SimRandom random, int client, long lease, Action<LockTicket?> respond)
{
    private const long PollUs = 40_000;
    private static readonly byte[] Name = OperationBook.Bytes("lock");
    private readonly byte[] _key = [.. Name, .. OperationBook.Bytes($"/{client}")];
    private readonly SimProcess _process = node.Process!;
    private bool _isCanceled;

    private int DeadlineTicks => 4 * cluster.Plan.ElectionTicks;

    /// <summary>
    /// Proposes a command on a running member. The callback gets the result, or null if the command was not applied or
    /// its outcome is unknown.
    /// </summary>
    public static void Propose(SimNode node, Command command, int deadlineTicks, Action<ApplyResult?> then) =>
        node.Member!.Propose(CommandCodec.ToBytes(command), deadlineTicks, new Waiter(node, outcome => then(outcome)));

    public void Start() => node.Enter(_process, Enqueue);

    public void Cancel() => node.Enter(_process, () => _isCanceled = true);

    private void Enqueue() => Propose(node, LockTicket.Enqueue(_key, default, lease), DeadlineTicks, outcome =>
    {
        if (outcome is not { Txn: { } txn, Revision.Value: var revision })
        {
            respond(null);
        }
        else if (txn.Responses[0] is not RangeOperationResult { Range.Kvs: [var existing] })
        {
            Wait(new LockTicket(Name, _key, revision, revision));
        }
        else if (!_isCanceled)
        {
            TakeOver(existing.CreateRevision.Value);
        }
    });

    private void TakeOver(long created) =>
        Propose(node, LockTicket.TakeOver(_key, created, value: null, lease), DeadlineTicks, outcome =>
        {
            if (outcome is { Txn.Succeeded: true, Revision.Value: var revision })
            {
                cluster.Table.Count(FaultKind.LockTakenOver);
                Wait(new LockTicket(Name, _key, created, revision));
            }
            else
            {
                respond(null);
            }
        });

    private void Wait(LockTicket ticket) => node.Member!.ReadIndex(DeadlineTicks, new Waiter(node, confirmed =>
    {
        var hasTimedOut = cluster.IsFaulty && random.Chance(0.1);
        var (isLost, isFirst) = (false, false);
        if (confirmed is null || hasTimedOut || _isCanceled
            || !node.TryRead(view => (isLost, isFirst) = (ticket.IsLostIn(view), ticket.FindPredecessor(view) is null))
            || isLost)
        {
            cluster.Table.Count(FaultKind.LockAbandoned);
            respond(null);
            Abandon(ticket);
        }
        else if (isFirst)
        {
            respond(ticket);
        }
        else
        {
            node.Later(PollUs, () => Wait(ticket));
        }
    }));

    private void Abandon(LockTicket ticket) => Propose(node, ticket.Abandon(), DeadlineTicks, outcome =>
    {
        if (outcome is null)
        {
            node.Later(5 * PollUs, () => Abandon(ticket));
        }
    });

    // Runs the callback as a separate simulator event, and only while the member that got the request still runs.
    private sealed class Waiter(SimNode node, Action<ApplyResult?> then) : IProposalWaiter, IReadWaiter
    {
        private readonly Member _member = node.Member!;

        public void Completed(in ProposeOutcome outcome) => Continue(outcome.IsDone ? outcome.Result : null);

        public void Completed(in ReadOutcome outcome) => Continue(outcome.Confirmed ? new ApplyResult() : null);

        private void Continue(ApplyResult? result) => node.Later(1, () =>
        {
            if (node.Member == _member)
            {
                then(result);
            }
        });
    }
}
