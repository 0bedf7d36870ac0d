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
    private readonly Cluster _cluster = context.NewCluster(nodes: 3);
    private readonly Gate _gate = new();
    private readonly ConcurrentQueue<string> _faults = [];
    private readonly ConcurrentDictionary<string, string> _expected = [];
    private readonly ConcurrentDictionary<long, bool> _leased = [];
    private GrpcChannel[] _channels = [];
    private Task _load = Task.CompletedTask;
    private long _transactions, _leases;
    private volatile bool _stopped;

    private enum Release
    {
        Old,
        Held,
        New,
    }

    private Writers Puts => field ??= new(_cluster, connections: 6, "put");

    public async Task<string?> FindSkipReasonAsync() =>
        await Prerequisites.UnixAsync() ?? (_old is null ? await PreviousRelease.FindSkipReasonAsync() : null);

    public async Task<bool> RunAsync()
    {
        await StartOldAsync();
        Puts.Start();
        _load = Task.WhenAll(Enumerable.Range(0, 3).SelectMany(number =>
            new[] { RepeatAsync(number, TransactAsync), RepeatAsync(number, LeaseAsync) }));

        Console.WriteLine("| step | upgraded | leader | puts | transactions | leases | state hashes |");
        Console.WriteLine("|---|---|---|---|---|---|---|");
        await RunStepsAsync(_cluster.Nodes[0], _cluster.Nodes[1], _cluster.Nodes[2]);

        _stopped = true;
        await Task.WhenAll(_load, Puts.StopAsync());
        await CheckContentAsync();
        Console.WriteLine($"\nputs: {Puts.Counts}; {_faults.Count} faults");
        foreach (var fault in _faults.Take(20))
        {
            Console.WriteLine(fault);
        }

        return _faults.IsEmpty;
    }

    private async Task RunStepsAsync(ClusterNode first, ClusterNode second, ClusterNode third)
    {
        await RunStepAsync("before", third);
        await SendSnapshotAsync(from: third, to: first, Release.Held);
        await RestartAsync(second, Release.Held);
        await RunStepAsync("upgrading", third);
        await RestartAsync(third, Release.Held);
        await RunStepAsync("held", first);
        await ExpectLevelAsync("held");

        await SendSnapshotAsync(from: first, to: second, Release.Old);

        // The old release must also recover a WAL that the new one did not close.
        await third.KillAsync();
        await RestartAsync(third, Release.Old);
        await RunStepAsync("rolling back", first);
        await RestartAsync(first, Release.Old);
        await RunStepAsync("rolled back", first);

        await RestartAsync(second, Release.Held);
        await RestartAsync(third, Release.New);
        await RestartAsync(first, Release.New);
        await ExpectLevelAsync("held");
        await RestartAsync(second, Release.New);
        await ExpectLevelAsync("finalized");
        await RunStepAsync("finalized", third);
    }

    private void Start(ClusterNode node, Release release)
    {
        string[] hold = release == Release.Held ? ["--max-feature-level", $"{PreviousRelease.FeatureLevel}"] : [];
        node.Build = release == Release.Old ? _old ?? PreviousRelease.Build : context.Build;
        _cluster.Flags = ["--snapshot-count", "1000", .. context.StableLeaderFlags, .. hold];
        _cluster.Start(node);
    }

    private async Task RestartAsync(ClusterNode node, Release release)
    {
        Check(await node.StopAsync(), $"{node.Name} did not stop cleanly");
        await UnderLoadAsync();

        // The short form leaves the processors to the starting node, which takes most of its time.
        if (context.IsShort)
        {
            PauseLoad();
        }

        Start(node, release);
        await _cluster.WaitForHealthAsync(Patience);
        ResumeLoad();
    }

    private void PauseLoad()
    {
        Puts.Pause();
        _gate.Close();
    }

    private void ResumeLoad()
    {
        _gate.Open();
        Puts.Resume();
    }

    private async Task ExpectLevelAsync(string state)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        foreach (var node in _cluster.Nodes)
        {
            await Cluster.WaitAsync($"{state} feature level on {node.Name}", Patience, async () =>
            {
                using var status = JsonDocument.Parse(await http.GetStringAsync(new Uri($"{node.Url}/status")));
                var level = status.RootElement.GetProperty("featureLevel");
                var wanted = state == "held" ? PreviousRelease.FeatureLevel : level.GetProperty("supported").GetInt32();
                return level.GetProperty("state").ValueEquals(state)
                    && level.GetProperty("current").GetInt32() == wanted;
            });
        }
    }

    private async Task StartOldAsync()
    {
        if (_old is null)
        {
            await PreviousRelease.BuildAsync();
        }

        foreach (var node in _cluster.Nodes)
        {
            Start(node, Release.Old);
        }

        await _cluster.WaitForLeaderAsync(Patience);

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

    private void Check(bool condition, string fault)
    {
        if (!condition)
        {
            _faults.Enqueue(fault);
        }
    }

    // Makes the given node the leader and runs the load. Starts over if the node is no longer the leader afterwards.
    private async Task RunStepAsync(string name, ClusterNode leader)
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
        PauseLoad();
        var agree = await _cluster.HashesAgreeAsync(Patience) && await KeyHashesAgreeAsync();
        ResumeLoad();
        Check(agree, $"the state hashes differ under {leader.Name}");
        var upgraded = _cluster.Nodes.Count(IsNew);
        Console.WriteLine(
            $"| {name} | {upgraded} of 3 | {leader.Name} ({(IsNew(leader) ? "new" : "old")}) | {Puts.Acknowledged} "
            + $"| {_transactions} | {_leases} | {(agree ? "equal" : "DIFFERENT")} |");

        async Task<bool> LeadsAsync() => await _cluster.Client.StatusAsync(leader.Url) is { IsLeader: true };

        bool IsNew(ClusterNode node) => ReferenceEquals(node.Build, context.Build);
    }

    // Stops a follower until it needs a snapshot from the leader to catch up. The leader compacts meanwhile, so that
    // the snapshot holds writes from both before and after a compaction.
    private async Task SendSnapshotAsync(ClusterNode from, ClusterNode to, Release release)
    {
        Check(await to.StopAsync(), $"{to.Name} did not stop cleanly");
        var logged = to.ReadLog().Count;
        await UnderLoadAsync();
        await _cluster.Client.CompactAsync(from.Url);
        await _cluster.WriteUntilTrimmedAsync(from, (await _cluster.WaitForStatusAsync(from)).Commit, Patience);
        Start(to, release);
        await _cluster.WaitForCaughtUpAsync(to, from, Patience);
        await Cluster.WaitAsync($"snapshot in the log of {to.Name}", Patience, () =>
            to.ReadLog().Skip(logged).Any(line => line.Contains("Received a snapshot", StringComparison.Ordinal)));
        Check(
            (await _cluster.WaitForStatusAsync(from)).IsLeader,
            $"{to.Name} did not receive a snapshot from {from.Name}");
    }

    private Task UnderLoadAsync()
    {
        var step = context.Size(50, whenShort: 10);
        var wanted = (Puts: Puts.Acknowledged + (20 * step), Txns: _transactions + (4 * step), Leases: _leases + step);
        return Cluster.WaitAsync("progress of the load", Patience, () =>
            _load.IsCompleted
            || (Puts.Acknowledged >= wanted.Puts && _transactions >= wanted.Txns && _leases >= wanted.Leases));
    }

    // Repeats an operation until the load stops, each time with a unique id and at the next node. Failed calls are
    // ignored.
    private async Task RepeatAsync(int worker, Func<GrpcChannel, long, Task> round)
    {
        for (var count = 1L; !_stopped; count++)
        {
            await _gate.PassAsync();
            try
            {
                await round(_channels[(worker + count) % _channels.Length], (count * 10) + worker);
            }
            catch (RpcException)
            {
                await Task.Delay(10);
            }
        }
    }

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
        Check(
            response.Responses is [var before, _, { ResponseTxn.Responses: [var within, _] }, var after]
            && (ValueOf(before), ValueOf(within), ValueOf(after)) == (null, inner, outer),
            $"transaction {id} returned {response}");
        (_expected[outer], _expected[inner]) = (inner, outer);
        Interlocked.Increment(ref _transactions);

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
            Check(!renewed || renewals.ResponseStream.Current.TTL == 3600, $"lease {id} could not be renewed");
        }

        Interlocked.Increment(ref _leases);
    }

    private async Task CheckContentAsync()
    {
        foreach (var key in await Checker.FindLostAsync(_cluster, Puts.List.Concat(_expected)))
        {
            _faults.Enqueue($"{key} is lost");
        }

        Check(await _cluster.HashesAgreeAsync(Patience), "the state hashes differ at the end");
        Check(await KeyHashesAgreeAsync(), "the hashes of the keys differ");
        foreach (var line in _cluster.Nodes.SelectMany(node => node.ReadLog()))
        {
            Check(!line.Contains("corrupt", StringComparison.OrdinalIgnoreCase), line);
        }

        foreach (var channel in _channels)
        {
            var range = new RangeRequest { Key = Bytes("leased-"), RangeEnd = Bytes("leased.") };
            var keys = (await new KV.KVClient(channel).RangeAsync(range)).Kvs.Select(kv => kv.Lease).ToHashSet();
            var listed = await new Lease.LeaseClient(channel).LeaseLeasesAsync(new LeaseLeasesRequest());
            var live = listed.Leases.Select(lease => lease.ID).ToHashSet();
            foreach (var (id, exists) in _leased)
            {
                Check(
                    keys.Contains(id) == exists && live.Contains(id) == exists, $"lease {id} is lost or has come back");
            }

            var maintenance = new Maintenance.MaintenanceClient(channel);
            Check((await maintenance.AlarmAsync(new AlarmRequest())).Alarms.Count == 0, "an alarm is raised");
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
