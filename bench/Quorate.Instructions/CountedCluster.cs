using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Quorate.Load;
using Quorate.Protocol;
using Quorate.TestKit;
using Cluster = Quorate.TestKit.Cluster;

namespace Quorate.Instructions;

/// <summary>A cluster under callgrind. All requests go to its leader, one batch at a time.</summary>
internal sealed class CountedCluster(Cluster cluster, Callgrind callgrind) : IAsyncDisposable
{
    /// <summary>It only detects a hang.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    private const int WarmUpBatches = 8, CountedBatches = 32;
    private const int Keys = (WarmUpBatches + CountedBatches) * BatchClient.BatchSize;

    // The mod revision of each key. Each kind of request has its own keys, so no workload affects another's data.
    private readonly int[] _revisions = new int[3 * Keys];
    private readonly TestKit.Client _http = new(Timeout, cluster.Certificates?.ClientOptions());
    private string? _token;
    private string? _leaderName;

    private ClusterNode Leader => cluster.Nodes.Single(node => node.Name == _leaderName);

    /// <summary>Starts the nodes, creates the user and the keys, and starts counting.</summary>
    public async Task StartAsync()
    {
        // Valgrind makes the nodes too slow for the default timeouts, and it must not cause a second election.
        cluster.Flags = ["--heartbeat-interval", "1000", "--election-timeout", "50000", "--bcrypt-cost", "4"];
        callgrind.ResetClock();
        foreach (var node in cluster.Nodes)
        {
            cluster.Start(node);
        }

        await Cluster.WaitAsync("a leader", Timeout, TryElectAsync);
        if (cluster.Certificates is not null)
        {
            using var channel = cluster.OpenChannel(Leader);
            await Accounts.EnableAsync(channel);
            _token = await Accounts.LoginAsync(channel, Accounts.User);
        }

        using var client = await ConnectAsync(valueBytes: 256);
        foreach (var keys in Enumerable.Range(0, _revisions.Length).Chunk(BatchClient.BatchSize))
        {
            // A Txn that creates a key returns its mod revision, which a Put does not.
            var responses = await client.SendAsync(keys.Select(key => new Operation(OperationKind.Txn, key)));
            responses.ForEach(response => _revisions[response.Key] = response.Revision);
        }

        await callgrind.StartAsync(cluster.Nodes);
    }

    /// <summary>Runs a workload, and saves each node's profile in a folder.</summary>
    public async Task<Cost> MeasureAsync(Workload workload, string profiles)
    {
        using var client = await ConnectAsync(workload.ValueBytes);

        using var channel = cluster.OpenChannel(Leader);
        var watching = workload.IsWatched ? await StartWatchAsync(channel) : Task.CompletedTask;

        // The prime stride visits each key once, out of order.
        var batches = Enumerable.Range(0, Keys).Select(i => ((int)workload.Kind * Keys) + (i * 1999 % Keys))
            .Select(key => new Operation(workload.Kind, key, _revisions[key])).Chunk(BatchClient.BatchSize).ToArray();
        await SendAsync(client, batches[..WarmUpBatches]);

        var allocatedBefore = cluster.Nodes.Sum(callgrind.ReadAllocatedBytes);
        await Task.WhenAll(cluster.Nodes.Select(callgrind.ZeroAsync));
        await SendAsync(client, batches[WarmUpBatches..]);
        await watching.WaitAsync(Timeout);
        var counts = await Task.WhenAll(cluster.Nodes.OrderBy(node => node != Leader).Select((node, i) =>
            callgrind.DumpAsync(node, Path.Combine(profiles, workload.Name + (i == 0 ? "" : $".follower{i}")))));
        var allocated = cluster.Nodes.Sum(callgrind.ReadAllocatedBytes) - allocatedBefore;

        const int requests = CountedBatches * BatchClient.BatchSize;
        return new Cost(counts.Sum() / requests, counts[0] / requests, allocated / requests);
    }

    public ValueTask DisposeAsync() => _http.DisposeAsync();

    // Watches all keys. The inner task completes when each put of a workload has been received.
    private static async Task<Task> StartWatchAsync(GrpcChannel channel)
    {
        var all = ByteString.CopyFrom(0);
        var call = new Watch.WatchClient(channel).Watch();
        await call.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = all, RangeEnd = all } });
        await call.ResponseStream.MoveNext();
        return ReceiveAsync();

        async Task ReceiveAsync()
        {
            for (var events = 0; events < Keys; events += call.ResponseStream.Current.Events.Count)
            {
                await call.ResponseStream.MoveNext();
            }
        }
    }

    private async Task<bool> TryElectAsync()
    {
        if (cluster.Nodes.FirstOrDefault(node => !node.IsRunning) is { } exited)
        {
            await exited.WaitForEndAsync();
            throw new InvalidOperationException($"{exited.Name} has exited:\n{string.Join('\n', exited.ReadLog())}");
        }

        // This request opens the connections. A TLS handshake can take longer than a status request may.
        var health = await Task.WhenAll(cluster.Nodes.Select(node => _http.IsHealthyAsync(node.Url)));
        var statuses = await Task.WhenAll(cluster.Nodes.Select(node => _http.StatusAsync(node.Url)));
        if (statuses.All(status => status is { Leader: null }))
        {
            await _http.ElectAsync(cluster.Nodes[0].Url);
        }

        await Task.Delay(TimeSpan.FromSeconds(1));
        _leaderName = statuses[0]?.Leader;
        return _leaderName is not null && !health.Contains(false)
            && statuses.All(status => status?.Leader == _leaderName);
    }

    private async Task<BatchClient> ConnectAsync(int valueBytes)
    {
        _ = Mix.TryParse("get=100", out var unused);
        var options = new LoadOptions
        {
            Endpoints = [Leader.Url],
            Mix = unused,
            IsGrpc = true,
            ValueBytes = valueBytes,
            Token = _token,
        };
        if (cluster.Certificates?.ClientFlags is ["--cacert", var ca, "--cert", var cert, "--key", var key])
        {
            options = options with { CaFile = ca, CertFile = cert, KeyFile = key };
        }

        var client = await BatchClient.ConnectAsync(options);

        // The first response brings the server's flow control windows. No workload uses this key.
        await client.SendAsync([new Operation(OperationKind.Put, _revisions.Length)]);
        return client;
    }

    private async Task SendAsync(BatchClient client, Operation[][] batches)
    {
        foreach (var batch in batches)
        {
            await client.SendAsync(batch);

            // Otherwise a follower that lags would handle two batches at once, with fewer instructions.
            await WaitUntilIdleAsync();
        }
    }

    // The nodes are idle if all their threads sleep, and none has run between two looks.
    private Task WaitUntilIdleAsync() => Cluster.WaitAsync("idle nodes", Timeout, () =>
        ReadThreadStates() is var states && !states.Any(line => line.Split('\t') is ["State:", [not 'S', ..]])
        && states.SequenceEqual(ReadThreadStates()));

    private string[] ReadThreadStates()
    {
        try
        {
            return
            [
                .. from node in cluster.Nodes
                   from thread in Directory.GetDirectories($"/proc/{node.Pid}/task")
                   from line in File.ReadLines($"{thread}/status")
                   where line.Split(':')[0] is "State" or "voluntary_ctxt_switches"
                   select line,
            ];
        }
        catch (IOException) when (cluster.Nodes.All(node => node.IsRunning))
        {
            return ["State:\tX (a thread has exited)"];
        }
    }
}
