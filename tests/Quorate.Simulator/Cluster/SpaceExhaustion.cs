using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Simulator;

/// <summary>
/// All disks fill up, through the cluster's own puts, another program's files, or both.
/// Deleting and compacting must then make every member writable again, without losing a key, also across crashes.
/// </summary>
/// <remarks>
/// A member that needs the leader's snapshot must store it beside its old state, so the scenario gives that member
/// extra disk space. It does so only after the other members have accepted a put without extra space.
/// </remarks>
internal sealed class SpaceExhaustion(SimCluster cluster, SimRandom random, long diskBytes)
{
    private const int ValueBytes = 6000;
    private const long PatienceUs = 30_000_000;

    private readonly SortedSet<int> _acknowledged = [];
    private int _keys;

    private SimNode? Leader => cluster.Nodes.Find(static node => node.Member?.Core.Role.Role == RaftRole.Leader);

    /// <summary>Runs the scenario, in place of the usual clients and faults.</summary>
    public void Run()
    {
        var keysMax = random.Chance(0.5) ? int.MaxValue : random.Between(40, 60) * diskBytes / 100 / ValueBytes;
        cluster.RunUntil(
            () => cluster.Nodes.TrueForAll(static node => node.Member?.Machine.FeatureLevel == FeatureLevels.Latest),
            PatienceUs, "rise of the feature level");
        cluster.RunUntil(() => PutSome() || _acknowledged.Count >= keysMax, PatienceUs, "rejected put");
        if (keysMax != int.MaxValue || random.Chance(0.5))
        {
            cluster.Trace("another program takes all free space");
            cluster.Nodes.ForEach(static node => node.DiskFaults.ForeignBytes += node.DiskFaults.FreeBytes);
        }

        for (var retries = random.Below(20); retries > 0; retries--)
        {
            PutSome();
        }

        // Delete three quarters of the keys. Deleting the oldest keys empties whole segments, whereas spreading the
        // deletes evenly forces every segment to be rewritten.
        var (isSpread, keys) = (random.Chance(0.5), _keys);
        var deleted = Enumerable.Range(0, keys).Where(key => isSpread ? key % 4 != 0 : key < keys * 3 / 4).ToList();
        MaybeCrash();
        foreach (var part in deleted.Chunk(CommandLimits.TxnOperationsMax))
        {
            Require(new TxnCommand([], [.. part.Select(DeleteOf)], []), "delete");
        }

        MaybeCrash();
        Require(new CompactCommand(), "compaction");
        MaybeCrash();
        Require(PutOf(keys), "put after the compaction");
        _acknowledged.ExceptWith(deleted);
        cluster.RunUntil(
            () =>
            {
                cluster.Nodes.FindAll(NeedsSnapshot).ForEach(node => node.DiskFaults.ForeignBytes = -diskBytes);
                return cluster.Nodes.TrueForAll(node => IsWritable(node) && Read(node, keys) is not null);
            },
            PatienceUs, "free space on every member");
        cluster.Nodes.ForEach(node => CheckKeys(node, deleted));
    }

    private static byte[] KeyOf(int key) => OperationBook.Bytes($"space/{key:D6}");

    private static PutCommand PutOf(int key) => new(KeyOf(key), OperationBook.Bytes($"{key}".PadRight(ValueBytes)));

    private static TxnOperation.DeleteRange DeleteOf(int key) => new(new DeleteRangeCommand(KeyOf(key)));

    private static bool IsWritable(SimNode node) =>
        node.IsUp && node.Member!.Status() is { IsShortOfRoom: false, NoSpace: false, Alarms: [] };

    private static byte[]? Read(SimNode node, int key)
    {
        byte[]? value = null;
        node.TryRead(view => value = view.TryGet(KeyOf(key), out var kv) ? kv.Value.ToArray() : null);
        return value;
    }

    private bool NeedsSnapshot(SimNode node) =>
        node.IsUp && Leader?.Member!.Core.First > node.Member!.Core.Last.Index.Next;

    private void CheckKeys(SimNode node, List<int> deleted)
    {
        var lost = _acknowledged.Where(key => !PutOf(key).Value.Span.SequenceEqual(Read(node, key)));
        if (lost.Concat(deleted.Where(key => Read(node, key) is not null)).ToList() is [_, ..] wrong)
        {
            throw new CheckerException("Space", $"node {node.Number} is wrong about keys {string.Join(", ", wrong)}");
        }
    }

    // Writes one or two keys, and returns whether the NOSPACE alarm rejected any.
    private bool PutSome()
    {
        var puts = Enumerable.Range(_keys, random.Between(1, 2)).Select(key => (key, Propose(PutOf(key)))).ToList();
        _keys += puts.Count;
        var errors = puts.ConvertAll(put => (put.key, Error: Await(put.Item2)));
        _acknowledged.UnionWith(errors.Where(static put => put.Error == ApplyError.None).Select(static put => put.key));
        return errors.Exists(static put => put.Error == ApplyError.NoSpace);
    }

    private void Require(Command command, string what) => cluster.RunUntil(
        () =>
        {
            cluster.RunFor(random.Between(0, cluster.Plan.ElectionTimeoutUs));
            return Await(Propose(command)) is ApplyError.None or ApplyError.Compacted;
        },
        PatienceUs, what);

    private Waiter? Propose(Command command)
    {
        if (Leader is not { } leader)
        {
            return null;
        }

        var (waiter, bytes) = (new Waiter(leader.Process!), CommandCodec.ToBytes(command));
        leader.Enter(leader.Process!, () => leader.Member!.Propose(bytes, 4 * cluster.Plan.ElectionTicks, waiter));
        return waiter;
    }

    private ApplyError? Await(Waiter? waiter)
    {
        cluster.RunUntil(() => waiter is not { IsPending: true }, PatienceUs, "response");
        return waiter?.Error;
    }

    private void MaybeCrash()
    {
        cluster.RunFor(random.Below(100_000));
        var chance = random.Pick([0, 0, 0.4, 1]);
        foreach (var node in cluster.Nodes.Where(_ => random.Chance(chance)))
        {
            node.Kill(withPower: random.Chance(0.5));
            node.Start();
        }
    }

    private sealed class Waiter(SimProcess life) : IProposalWaiter
    {
        private bool _isCompleted;

        public bool IsPending => !_isCompleted && life.IsAlive;

        /// <summary>The error code from applying the command; null if it is not known to have been applied.</summary>
        public ApplyError? Error { get; private set; }

        public void Completed(in ProposeOutcome outcome) =>
            (_isCompleted, Error) = (true, outcome.IsDone ? outcome.Result.Error : null);
    }
}
