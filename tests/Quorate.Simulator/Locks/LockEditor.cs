using Quorate.Mvcc;
using static Quorate.Simulator.OperationBook;

namespace Quorate.Simulator;

/// <summary>Changes a setting beside the lock, and reverts, moves and deletes the prefix that has both.</summary>
internal sealed class LockEditor(SimCluster cluster, LockClients all, SimRandom random)
{
    /// <summary>The lease of the lock's keys. Its TTL outlasts the faults, so it expires only at the end.</summary>
    public const long Lease = 1L << 40;

    private static readonly KeySpan Keys = new(Bytes("lock"), KeyRange.PrefixEnd("lock"u8));

    public void Schedule() => cluster.Events.After(1 + random.Exponential(50_000), () =>
    {
        if (all.PickNode(random) is { } node)
        {
            node.Enter(node.Process!, () => Send(node));
        }

        Schedule();
    });

    private void Send(SimNode node)
    {
        var (command, skipped) = (default(Command), 0L);
        node.TryRead(view =>
        {
            var plan = EditPlan.Create(view, DrawEdit(view.Revision.Value), nowMs: 0);
            skipped = plan.SkippedCount;
            command = !view.Leases.TryGet(Lease, out _)
                ? new LeaseGrantCommand(Lease, 120)
                : (Command?)plan.ToCommit() ?? new PutCommand(Bytes("lock-setting"), Bytes($"{view.Revision}"));
        });
        if (command is not null)
        {
            LockCall.Propose(node, command, cluster.Plan.ElectionTicks, outcome =>
            {
                if (command is CommitCommand && skipped > 0 && outcome?.Error == ApplyError.None)
                {
                    cluster.Table.Count(FaultKind.LockSkipped);
                }
            });
        }
    }

    private KeyEdit DrawEdit(long current) => (random.Below(4), Math.Max(1, current - random.Below(10))) switch
    {
        (0, var revision) => new KeyEdit.Revert(Keys, StorePoint.AtRevision(revision)),
        (1, var revision) => new KeyEdit.Undo(revision, Keys),
        (2, _) => new KeyEdit.Delete(Keys),
        _ => new KeyEdit.Copy(Keys.Key, Bytes("moved"), IsPrefix: true, IsMove: true, Overwrites: true),
    };
}
