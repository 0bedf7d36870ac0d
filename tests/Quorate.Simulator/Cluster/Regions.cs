using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Simulator;

/// <summary>
/// Places the machines up to 400 ms apart, on unequal links of limited bandwidth. Checks that such a cluster elects a
/// leader and keeps it, and that every member serves reads, writes and lease renewals.
/// </summary>
internal sealed class Regions(SimCluster cluster, SimRandom random)
{
    private const int TimeoutsMax = 20;
    private const int LeaseSeconds = 5;

    /// <summary>Draws the links, if this seed has distant machines.</summary>
    public void Begin()
    {
        if (!cluster.Plan.IsDistant)
        {
            return;
        }

        var links = new SimLink[cluster.Plan.Machines, cluster.Plan.Machines];
        var longestUs = random.Pick([50_000L, 100_000, 200_000, 200_000]);
        var shortestUs = random.Pick([0, longestUs / 2, longestUs * 9 / 10]);
        for (var from = 0; from < cluster.Plan.Machines; from++)
        {
            for (var to = 0; to < cluster.Plan.Machines; to++)
            {
                links[from, to] = new SimLink(random.Between(shortestUs, longestUs), random.Pick([2, 20, 200]))
                {
                    IsShared = cluster.Plan.Has(FaultKind.BandwidthShared),
                };
            }
        }

        if (links[0, 0].IsShared)
        {
            cluster.Table.Count(FaultKind.BandwidthShared);
        }

        cluster.Network.Links = (from, to) => links[from, to];
    }

    /// <summary>Removes the distances, because the time limits of the other checks assume one rack.</summary>
    public void End() => cluster.Network.Links = null;

    /// <summary>Restarts the leader of a healed cluster, and then sends requests to every member.</summary>
    public void RequireProgress(IReadOnlyList<SimNode> members)
    {
        if (!cluster.Plan.IsDistant)
        {
            return;
        }

        Begin();
        var leader = members.FirstOrDefault(Leads);
        leader?.Kill(withPower: random.Chance(0.5));
        cluster.RunFor(random.Between(0, 3 * cluster.Plan.ElectionTimeoutUs));
        leader?.Start();

        var book = cluster.Operations;
        Require(members, "write", (client, node) => book.DrawPut(random, client, node, cluster.Events.Now));
        var term = TermOf(members[0]);
        Require(members, "read", (client, node) => book.DrawReadOfAll(client, node, cluster.Events.Now));
        RequireLeases(members);
        for (var lastTerm = members.Max(TermOf); term < lastTerm; term++)
        {
            if (!EndedForHigherPriority(term))
            {
                throw new CheckerException(
                    "Liveness", $"distant members lost the leader of term {term} without a fault");
            }
        }

        End();
        cluster.RunFor(cluster.Plan.ElectionTimeoutUs);
    }

    private static bool Leads(SimNode node) => node.Member?.Core.Role.Role == RaftRole.Leader;

    private static ulong TermOf(SimNode node) => node.Member!.Core.Term.Value;

    private bool EndedForHigherPriority(ulong term) =>
        cluster.Checker.FindTransfer(term) is var (from, to)
        && cluster.OptionsOf(to).LeaderPriority > cluster.OptionsOf(from).LeaderPriority;

    private void RequireLeases(IReadOnlyList<SimNode> members)
    {
        // A new cluster enables leases only once its leader is connected to every member at the same time.
        var isAnyCutOff = members.Count < cluster.Plan.Voters;
        if (isAnyCutOff && members[0].Member!.Machine.FeatureLevel < LeaseTable.Empty.Level)
        {
            return;
        }

        var book = cluster.Operations;
        var lease = Require(
            [members[0]], "grant", (client, node) => book.DrawGrant(client, node, cluster.Events.Now, LeaseSeconds));
        Require(members, "renewal", (client, node) => book.DrawRenewal(client, node, cluster.Events.Now, lease.Lease));
    }

    // Repeats an operation at each member until it is done there, because small queues reject some attempts. Returns
    // the one that the first member has done.
    private Operation Require(IReadOnlyList<SimNode> members, string what, Func<int, int, Operation> draw)
    {
        var attempts = new (SimClient Client, Operation Operation)?[members.Count];
        cluster.RunUntil(
            () => Enumerable.Range(0, members.Count).Count(IsDone) == members.Count,
            TimeoutsMax * cluster.Plan.ElectionTimeoutUs, $"{what} at every distant member");
        return attempts[0]!.Value.Operation;

        bool IsDone(int at)
        {
            if (attempts[at] is var (client, last) && (!client.IsIdle || last.Outcome == OperationOutcome.Done))
            {
                return client.IsIdle;
            }

            var number = cluster.Plan.Clients + at;
            var next = (Client: new SimClient(cluster, number, random), Operation: draw(number, members[at].Number));
            next.Client.AskOnce(members[at], next.Operation);
            attempts[at] = next;
            return false;
        }
    }
}
