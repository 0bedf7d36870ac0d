using System.Collections.Concurrent;
using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Quorate.Protocol;

namespace Quorate.Checks;

/// <summary>
/// Under a load of puts, nested transactions and leases, upgrades a cluster node by node with its feature level held,
/// rolls it back in place, upgrades it again and finalizes. Each release leads the other and sends it a snapshot, and
/// state hashes are compared after each step. Nothing may be lost, and no member may be reported as corrupt.
/// </summary>
internal sealed class Upgrade(CheckContext context) : ICheck
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);
    private readonly Build? _old = context.Text("--old", "") is { Length: > 0 } path ? Build.At(path) : null;
    private readonly PreviousRelease _previous =
        context.Switch("--from-latest") ? PreviousRelease.Latest : PreviousRelease.LowerLevel;

    private readonly Cluster _cluster = context.NewCluster(nodes: 3);
    private readonly ConcurrentDictionary<string, string> _expected = [];
    private readonly ConcurrentDictionary<long, bool> _leased = [];
    private GrpcChannel[] _channels = [];
    private int _oldLevel;

    private enum Release
    {
        Old,
        Held,
        New,
    }

    private Writers Puts => field ??= new(_cluster, connections: 6, "put");

    private RepeatedCalls Transactions => field ??= Repeat("transactions", TransactAsync);

    private RepeatedCalls Leases => field ??= Repeat("leases", LeaseAsync);

    private ClusterLoad[] Loads => field ??= [Puts, Transactions, Leases, new Registers(_cluster)];

    public async Task<string?> FindSkipReasonAsync() =>
        await Prerequisites.UnixAsync() ?? (_old is null ? await _previous.FindSkipReasonAsync() : null);

    public async Task<bool> RunAsync()
    {
        await StartOldAsync();
        var (first, second, third) = (_cluster.Nodes[0], _cluster.Nodes[1], _cluster.Nodes[2]);
        var passed = await context.RunStepsAsync(
            _cluster, Loads,
            Lead("before the upgrade", third),
            SendSnapshot(from: third, to: first, Release.Held),
            Restart(second, Release.Held),
            Lead("during the upgrade", third),
            Restart(third, Release.Held),
            Lead("with the level held", first),
            ExpectLevel("held"),
            SendSnapshot(from: first, to: second, Release.Old),

            // The old release must also recover a WAL that the new one did not close.
            new($"kill {third.Name}", third.KillAsync),
            Restart(third, Release.Old),
            Lead("during the rollback", first),
            Restart(first, Release.Old),
            Lead("after the rollback", first),
            Restart(second, Release.Held),
            Restart(third, Release.New),
            Restart(first, Release.New),
            ExpectLevel("held"),
            Restart(second, Release.New),
            ExpectLevel("finalized"),
            Lead("after finalizing", third));
        await CheckContentAsync();
        return passed;
    }

    private void Start(ClusterNode node, Release release)
    {
        string[] hold = release == Release.Held ? ["--max-feature-level", $"{_oldLevel}"] : [];
        node.Build = release == Release.Old ? _old ?? _previous.Build : context.Build;
        _cluster.Flags = ["--snapshot-count", "1000", .. context.StableLeaderFlags, .. hold];
        _cluster.Start(node);
    }

    private Step Restart(ClusterNode node, Release release) => new($"restart {node.Name} as {release}", async () =>
    {
        context.Require(await node.StopAsync(), $"{node.Name} did not stop cleanly");
        await UnderLoadAsync();

        // The short form leaves the processors to the starting node, which takes most of its time.
        Array.ForEach(context.IsShort ? Loads : [], static load => load.Pause());
        Start(node, release);
        await _cluster.WaitForHealthAsync(Patience);
        Array.ForEach(Loads, static load => load.Resume());
    });

    private Step ExpectLevel(string state) => new($"expect a {state} feature level", async () =>
    {
        foreach (var node in _cluster.Nodes)
        {
            await Cluster.WaitAsync($"{state} feature level on {node.Name}", Patience, async () =>
            {
                var level = await ReadLevelAsync(node);
                var wanted = state == "held" ? _oldLevel : level.Supported;
                return level.State == state && level.Current == wanted;
            });
        }
    });

    private static async Task<(string? State, int Current, int Supported)> ReadLevelAsync(ClusterNode node)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var status = JsonDocument.Parse(await http.GetStringAsync(new Uri($"{node.Url}/status")));
        var level = status.RootElement.GetProperty("featureLevel");
        return (
            level.GetProperty("state").GetString(),
            level.GetProperty("current").GetInt32(),
            level.GetProperty("supported").GetInt32());
    }

    private async Task StartOldAsync()
    {
        if (_old is null)
        {
            await _previous.BuildAsync();
        }

        foreach (var node in _cluster.Nodes)
        {
            Start(node, Release.Old);
        }

        var leader = await _cluster.WaitForLeaderAsync(Patience);
        _oldLevel = (await ReadLevelAsync(leader)).Supported;

        // Cap the reconnect backoff, which otherwise keeps growing while a node is down.
        var reconnect = new GrpcChannelOptions { MaxReconnectBackoff = TimeSpan.FromSeconds(1) };
        _channels = [.. _cluster.Nodes.Select(node => GrpcChannel.ForAddress(node.Url, reconnect))];
    }

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    private static RequestOp Put(string key, string value) =>
        new() { RequestPut = new() { Key = Bytes(key), Value = Bytes(value) } };

    private static RequestOp Get(string key) => new() { RequestRange = new() { Key = Bytes(key) } };

    private static Compare IsMissing(string key) => new() { Key = Bytes(key), Version = 0 };

    private static CallOptions Soon() => new(deadline: DateTime.UtcNow.AddSeconds(15));

    // Makes the given node the leader and runs the load. Starts over if the node is no longer the leader afterwards.
    private Step Lead(string when, ClusterNode leader) => new($"{leader.Name} leads {when}", async () =>
    {
        await Cluster.WaitAsync($"load led by {leader.Name}", 3 * Patience, async () =>
        {
            await _cluster.WaitForHealthAsync(Patience);
            if (!await LeadsAsync())
            {
                await _cluster.Client.ElectAsync(leader.Url);
                return false;
            }

            await UnderLoadAsync();
            return await LeadsAsync();
        });
        Array.ForEach(Loads, static load => load.Pause());
        await context.RequireEqualHashesAsync(_cluster);
        context.Require(await KeyHashesAgreeAsync(), $"the hashes of the keys differ under {leader.Name}");
        Array.ForEach(Loads, static load => load.Resume());

        async Task<bool> LeadsAsync() => await _cluster.Client.StatusAsync(leader.Url) is { IsLeader: true };
    });

    private Step SendSnapshot(ClusterNode from, ClusterNode to, Release release) =>
        new($"{from.Name} sends a snapshot to {to.Name} as {release}", () => SendSnapshotAsync(from, to, release));

    // Stops a follower until it needs a snapshot from the leader to catch up. The leader compacts meanwhile, so that
    // the snapshot holds writes from both before and after a compaction.
    private async Task SendSnapshotAsync(ClusterNode from, ClusterNode to, Release release)
    {
        context.Require(await to.StopAsync(), $"{to.Name} did not stop cleanly");
        var logged = to.ReadLog().Count;
        await UnderLoadAsync();
        await _cluster.Client.CompactAsync(from.Url);
        await _cluster.WriteUntilTrimmedAsync(from, (await _cluster.WaitForStatusAsync(from)).Commit, Patience);
        Start(to, release);
        await _cluster.WaitForCaughtUpAsync(to, from, Patience);
        await Cluster.WaitAsync($"snapshot in the log of {to.Name}", Patience, () =>
            to.ReadLog().Skip(logged).Any(line => line.Contains("Received a snapshot", StringComparison.Ordinal)));
        context.Require(
            (await _cluster.WaitForStatusAsync(from)).IsLeader,
            $"{to.Name} did not receive a snapshot from {from.Name}");
    }

    private Task UnderLoadAsync()
    {
        var step = context.Size(50, whenShort: 10);
        return Task.WhenAll(
            Puts.WaitForMoreAsync(20 * step), Transactions.WaitForMoreAsync(4 * step), Leases.WaitForMoreAsync(step));
    }

    // Repeats an operation, each time with a unique id and at the next node. Failed calls are ignored.
    private RepeatedCalls Repeat(string name, Func<GrpcChannel, long, Task> run) =>
        new(name, workers: 3, async (worker, count) =>
        {
            try
            {
                await run(_channels[(worker + count) % _channels.Length], (count * 10) + worker);
                return true;
            }
            catch (RpcException)
            {
                return false;
            }
        });

    // The reads inside a transaction must see the writes before them, and not those after them.
    private async Task TransactAsync(GrpcChannel channel, long id)
    {
        var (outer, inner) = ($"outer-{id}", $"inner-{id}");
        var nested = new TxnRequest { Compare = { IsMissing(inner) }, Success = { Get(outer), Put(inner, outer) } };
        var request = new TxnRequest
        {
            Compare = { IsMissing(outer) },
            Success = { Get(inner), Put(outer, inner), new RequestOp { RequestTxn = nested }, Get(inner) },
        };
        var response = await new KV.KVClient(channel).TxnAsync(request, Soon());
        context.Require(
            response.Responses is [var before, _, { ResponseTxn.Responses: [var within, _] }, var after]
            && (ValueOf(before), ValueOf(within), ValueOf(after)) == (null, inner, outer),
            $"transaction {id} returned {response}");
        (_expected[outer], _expected[inner]) = (inner, outer);

        static string? ValueOf(ResponseOp read) => read.ResponseRange.Kvs.SingleOrDefault()?.Value.ToStringUtf8();
    }

    // Grants a lease with one key, and then renews it or revokes it.
    private async Task LeaseAsync(GrpcChannel channel, long id)
    {
        var client = new Lease.LeaseClient(channel);
        await client.LeaseGrantAsync(new LeaseGrantRequest { ID = id, TTL = 3600 }, Soon());
        await new KV.KVClient(channel).PutAsync(new PutRequest { Key = Bytes($"leased-{id}"), Lease = id }, Soon());
        if (id / 10 % 2 == 0)
        {
            await client.LeaseRevokeAsync(new LeaseRevokeRequest { ID = id }, Soon());
            _leased[id] = false;
        }
        else
        {
            _leased[id] = true;
            using var renewals = client.LeaseKeepAlive(Soon());
            await renewals.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = id });
            var renewed = await renewals.ResponseStream.MoveNext(default);
            context.Require(
                !renewed || renewals.ResponseStream.Current.TTL == 3600, $"lease {id} could not be renewed");
        }
    }

    private async Task CheckContentAsync()
    {
        var lost = await Checker.FindLostAsync(_cluster, _expected);
        context.Require(lost.Count == 0, $"{lost.Count} nested writes are lost: {string.Join(' ', lost.Take(10))}");
        context.Require(await KeyHashesAgreeAsync(), "the hashes of the keys differ");
        foreach (var line in _cluster.Nodes.SelectMany(node => node.ReadLog()))
        {
            context.Require(!line.Contains("corrupt", StringComparison.OrdinalIgnoreCase), line);
        }

        foreach (var channel in _channels)
        {
            var range = new RangeRequest { Key = Bytes("leased-"), RangeEnd = Bytes("leased.") };
            var keys = (await new KV.KVClient(channel).RangeAsync(range)).Kvs.Select(kv => kv.Lease).ToHashSet();
            var listed = await new Lease.LeaseClient(channel).LeaseLeasesAsync(new LeaseLeasesRequest());
            var live = listed.Leases.Select(lease => lease.ID).ToHashSet();
            foreach (var (id, exists) in _leased)
            {
                context.Require(
                    keys.Contains(id) == exists && live.Contains(id) == exists, $"lease {id} is lost or has come back");
            }

            var maintenance = new Maintenance.MaintenanceClient(channel);
            context.Require((await maintenance.AlarmAsync(new AlarmRequest())).Alarms.Count == 0, "an alarm is raised");
        }
    }

    // Compares all members' hashes at the first member's revision. A linearizable read before each hash ensures that
    // the member has applied that revision.
    private async Task<bool> KeyHashesAgreeAsync()
    {
        var (revision, hashes) = (0L, new HashSet<uint>());
        foreach (var channel in _channels)
        {
            await new KV.KVClient(channel)
                .RangeAsync(new RangeRequest { Key = Bytes("linearizable") }, Soon().WithWaitForReady());
            var response = await new Maintenance.MaintenanceClient(channel)
                .HashKVAsync(new HashKVRequest { Revision = revision }, Soon());
            revision = revision == 0 ? response.Header.Revision : revision;
            hashes.Add(response.Hash);
        }

        return hashes.Count == 1;
    }
}
