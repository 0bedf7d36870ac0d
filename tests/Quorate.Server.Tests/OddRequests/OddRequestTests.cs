using Google.Protobuf;
using Quorate.Protocol;
using Quorate.Server.Tests.Http;
using Xunit.Abstractions;
using Transactions = Quorate.Protocol.V1.Transactions;

namespace Quorate.Server.Tests.OddRequests;

/// <summary>
/// Structurally valid but odd requests to every RPC and route: no node stops or logs an error, every call ends without
/// an internal error, and all members keep the same state, also across snapshots and restarts.
/// <c>ODD_SEEDS=1-100</c> or <c>ODD_SEEDS=17</c> runs other seeds.
/// </summary>
[Trait("Tier", "Extended")]
public sealed class OddRequestTests(ITestOutputHelper output)
{
    private const int Rounds = 4;
    private const int WritesPerTarget = 30;

    private static readonly string[] Writes =
    [
        "/etcdserverpb.KV/Put", "/etcdserverpb.KV/Txn", "/quorate.v1.Transactions/Commit", "/v3/kv/put", "PUT /key/**",
        "PUT /key", "POST /key", "POST /txn",
    ];

    // The write paths that must accept a request, so that a run does not just exercise validation.
    private static readonly string[] MustAccept =
    [
        "/etcdserverpb.KV/Put", "/etcdserverpb.KV/Txn", "/quorate.v1.Transactions/Commit",
        .. Writes.Select(InWriteBatch),
    ];

    public static TheoryData<int> Seeds
    {
        get
        {
            int[] ends = [.. (Environment.GetEnvironmentVariable("ODD_SEEDS") ?? "1").Split('-').Select(int.Parse)];
            return [.. Enumerable.Range(ends[0], ends[^1] - ends[0] + 1)];
        }
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    [Trait("Tier", "System")]
    public async Task Members_have_identical_state_after_fuzzed_requests(int seed)
    {
        var targets = await FindTargetsAsync();
        await using var cluster = new OddCluster(seed, "n1", "n2", "n3");
        await FuzzAndRestartAsync(cluster, targets, seed);

        // On a slow machine a valid write can time out, so continue until each write path has accepted one.
        await Wait.UntilAsync(async () =>
        {
            if (MustAccept.Any(name => cluster.Accepted[name] == 0))
            {
                await FuzzAsync(cluster, targets);
            }

            return MustAccept.All(name => cluster.Accepted[name] > 0);
        }, 2 * Wait.Limit);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    [Trait("Tier", "Nightly")]
    public async Task Every_write_path_accepts_a_fuzzed_request_without_extra_rounds(int seed)
    {
        var targets = await FindTargetsAsync();
        await using var cluster = new OddCluster(seed, "n1", "n2", "n3");

        await FuzzAndRestartAsync(cluster, targets, seed);

        Assert.All(MustAccept, name => Assert.True(cluster.Accepted[name] > 0, $"no request to {name} was accepted"));
    }

    // Setup requests need their own test, because only a node without data accepts a new name, address or cluster.
    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Unconfigured_node_can_restart_after_fuzzed_setup_requests(int seed)
    {
        var all = (await FindTargetsAsync()).ToDictionary(static target => target.Name);
        OddTarget[] targets = [all["POST /setup"] with { Weight = 24 }, all["POST /init"] with { Weight = 1 }];
        await using var cluster = new OddCluster(seed, "n1");
        await cluster.Nodes[0].StartAsync();
        for (var round = 0; round < Rounds; round++)
        {
            await cluster.SendRoundAsync(targets);
        }

        await cluster.Nodes[0].StartAsync();
        cluster.AssertNoFault();
        output.WriteLine($"Accepted: {string.Join(", ", cluster.Accepted.OrderBy(static pair => pair.Key))}");
    }

    private async Task FuzzAndRestartAsync(OddCluster cluster, OddTarget[] targets, int seed)
    {
        await Task.WhenAll(cluster.Nodes.Select(static node => node.StartAsync()));
        for (var round = 0; round < Rounds; round++)
        {
            await FuzzAsync(cluster, targets);
        }

        // Restart two members from snapshots. The third keeps running, so the comparison reveals any state that a
        // snapshot fails to restore.
        await PrepareAsync(cluster);
        await SnapshotAsync(cluster);
        await cluster.Nodes[seed % 3].StartAsync();
        await cluster.Nodes[(seed + 1) % 3].StartAsync();
        await cluster.AssertEqualStatesAsync();
        await FuzzAsync(cluster, targets);
        output.WriteLine($"Accepted: {string.Join(", ", cluster.Accepted.OrderBy(static pair => pair.Key))}");
    }

    private static async Task<OddTarget[]> FindTargetsAsync()
    {
        await using var api = await ApiUnderTest.StartAsync();
        var targets = OddRpcs.Of(api.Grpc.Methods).Concat(OddRoutes.Of(api.Api.Routes));
        return [.. targets.OrderBy(static target => target.Name, StringComparer.Ordinal)];
    }

    // Writes get their own batch first. In a mixed batch most writes are rejected, because another fuzzed request has
    // set a limit, raised an alarm or started a leadership transfer.
    private static async Task FuzzAsync(OddCluster cluster, OddTarget[] targets)
    {
        await PrepareAsync(cluster);
        await cluster.SendRoundAsync(
            from target in targets
            where Writes.Contains(target.Name)
            select target with { Name = InWriteBatch(target.Name), Weight = WritesPerTarget });
        await cluster.SendRoundAsync(targets);
        await cluster.AssertEqualStatesAsync();
    }

    private static string InWriteBatch(string name) => $"{name} (write batch)";

    // Clears state that would fail a whole round, such as alarms, and creates what the fuzzed requests refer to.
    private static Task PrepareAsync(OddCluster cluster) => cluster.RetryAsync(async () =>
    {
        var (invoker, status) = (cluster.Invoker, cluster.Status);
        await cluster.Nodes[0].Running.SendAsync(HttpMethod.Delete, "/alarms?timeout=10s");
        foreach (var claim in status.Claims.Claims)
        {
            await new Transactions.TransactionsClient(invoker).ReleaseAsync(
                new() { TransactionId = claim.Terms.TransactionId });
        }

        var policies = new Protocol.V1.Policies.PoliciesClient(invoker);
        foreach (var rule in (await policies.ListAsync(new())).Prefixes)
        {
            await policies.SetAsync(new() { Prefix = new() { Prefix = rule.Prefix, MaxBytes = 0, MaxKeys = 0 } });
        }

        foreach (var member in status.Members.Where(static member => member.IsAnnounced).Skip(1))
        {
            await new Protocol.Cluster.ClusterClient(invoker).MemberRemoveAsync(new() { ID = member.Id.Value });
        }

        var leases = new Protocol.Lease.LeaseClient(invoker);
        var granted = (await leases.LeaseLeasesAsync(new())).Leases.Select(static lease => lease.ID);
        foreach (var id in OddValues.Leases.Except(granted))
        {
            await leases.LeaseGrantAsync(new() { ID = id, TTL = 3600 });
        }

        await PutAsync(cluster, OddValues.Leases[0]);
    });

    private static async Task SnapshotAsync(OddCluster cluster)
    {
        var index = cluster.Status.Raft.Applied.Value;
        await Wait.UntilAsync(async () =>
        {
            await cluster.RetryAsync(
                () => Task.WhenAll(Enumerable.Range(0, 20).Select(_ => PutAsync(cluster, lease: 0))));
            return cluster.Nodes.All(node => node.SnapshotIndex >= index);
        });
    }

    private static Task<PutResponse> PutAsync(OddCluster cluster, long lease) => new KV.KVClient(cluster.Invoker)
        .PutAsync(new() { Key = ByteString.CopyFromUtf8(lease == 0 ? "filler" : "a"), Lease = lease }).ResponseAsync;
}
