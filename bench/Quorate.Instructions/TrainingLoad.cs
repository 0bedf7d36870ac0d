using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Quorate.Protocol;
using Quorate.TestKit;
using static Quorate.Protocol.Compare.Types;
using Cluster = Quorate.TestKit.Cluster;

namespace Quorate.Instructions;

/// <summary>The everyday requests of one client, from which <see cref="MethodOrder"/> is recorded.</summary>
internal sealed class TrainingLoad(GrpcChannel channel, Metadata? headers, string prefix)
{
    /// <summary>How often a client sends each of the frequent requests.</summary>
    public const int Rounds = 60;

    // Only the short leases expire during the run.
    private const int ShortLeaseSeconds = 1;
    private const int LongLeaseSeconds = 3600;

    private static readonly ByteString Value = ByteString.CopyFrom(new byte[2048]);

    private readonly KV.KVClient _kv = new(channel);
    private readonly Lease.LeaseClient _leases = new(channel);
    private readonly ByteString _first = ByteString.CopyFromUtf8($"{prefix}/");
    private readonly ByteString _end = ByteString.CopyFromUtf8($"{prefix}0");

    private CallOptions Options => new(headers, DateTime.UtcNow + CountedCluster.Timeout);

    /// <summary>Runs a client at each member. On a secure cluster, then runs one as a logged-in user.</summary>
    public static async Task RunAsync(Cluster cluster)
    {
        await Task.WhenAll(cluster.Nodes.Select(async node =>
        {
            using var channel = cluster.OpenChannel(node);
            await new TrainingLoad(channel, headers: null, node.Name).SendAllAsync();
            await SendHttpRequestsAsync(cluster, node);
        }));

        using var first = cluster.OpenChannel(cluster.Nodes[0]);
        await new Protocol.Cluster.ClusterClient(first).MemberListAsync(new());
        var status = await new Maintenance.MaintenanceClient(first).StatusAsync(new());
        await new KV.KVClient(first).CompactAsync(new() { Revision = status.Header.Revision, Physical = true });
        if (cluster.Certificates is not null)
        {
            await Accounts.EnableAsync(first);
            var token = await Accounts.LoginAsync(first, Accounts.User);
            await new TrainingLoad(first, Accounts.Headers(token), prefix: "k").SendAllAsync();
        }
    }

    private static async Task SendHttpRequestsAsync(Cluster cluster, ClusterNode node)
    {
        await cluster.Client.PutAsync(node.Url, "key", "value");
        await cluster.Client.GetAsync(node.Url, "key");

        using var http = new HttpClient(
            new SocketsHttpHandler { SslOptions = cluster.Certificates?.ClientOptions() ?? new() });
        foreach (var path in (string[])["livez", "readyz", "metrics", "version"])
        {
            await http.GetStringAsync($"{node.Url}/{path}");
        }

        foreach (var path in (string[])["kv/put", "kv/range"])
        {
            using var body = new StringContent("""{"key": "a2V5"}""");
            using var response = await http.PostAsync($"{node.Url}/v3/{path}", body);
            response.EnsureSuccessStatusCode();
        }
    }

    private async Task SendAllAsync()
    {
        using var watch = new Watch.WatchClient(channel).Watch(Options);
        var create = new WatchCreateRequest { Key = _first, RangeEnd = _end, PrevKv = true };
        await watch.RequestStream.WriteAsync(new() { CreateRequest = create });
        var lease = await _leases.LeaseGrantAsync(new() { TTL = LongLeaseSeconds }, Options);
        using var keepAlive = _leases.LeaseKeepAlive(Options);
        for (var round = 0; round < Rounds; round++)
        {
            await _leases.LeaseGrantAsync(new() { TTL = ShortLeaseSeconds }, Options);
            await keepAlive.RequestStream.WriteAsync(new() { ID = lease.ID });
            await keepAlive.ResponseStream.MoveNext();
            await SendKeyRequestsAsync(round, lease.ID);
            await watch.ResponseStream.MoveNext();
        }
    }

    private async Task SendKeyRequestsAsync(int round, long lease)
    {
        var leased = ByteString.CopyFromUtf8($"{prefix}/leased");
        await _kv.DeleteRangeAsync(new() { Key = leased }, Options);
        await _kv.PutAsync(new() { Key = leased, Lease = lease }, Options);

        var key = ByteString.CopyFromUtf8($"{prefix}/{round}");
        var put = new PutRequest { Key = key, Value = Value };
        var revision = (await _kv.PutAsync(put, Options)).Header.Revision;
        var update = new TxnRequest
        {
            Compare = { new Compare { Key = key, Target = CompareTarget.Mod, ModRevision = revision } },
            Success = { new RequestOp { RequestPut = put } },
            Failure = { new RequestOp { RequestRange = new() { Key = key } } },
        };

        // The second transaction takes the other branch.
        await _kv.TxnAsync(update, Options);
        await _kv.TxnAsync(update, Options);
        await _kv.RangeAsync(new() { Key = key }, Options);
        await _kv.RangeAsync(new() { Key = _first, RangeEnd = _end, Limit = Rounds }, Options);
    }
}
