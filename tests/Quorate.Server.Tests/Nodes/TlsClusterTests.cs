using System.Collections.Concurrent;
using Google.Protobuf;
using Grpc.Core;
using Quorate.Node;
using Quorate.Protocol;
using Quorate.Server.Tests.Http;

namespace Quorate.Server.Tests.Nodes;

/// <summary>Tests real clusters that use TLS, or that migrate from plaintext to TLS.</summary>
[Trait("Tier", "Extended")]
public sealed class TlsClusterTests : IAsyncLifetime
{
    private readonly TestCertificates _ca = new();
    private readonly ConcurrentQueue<string> _written = new();
    private readonly TlsMember[] _members = [new("n1"), new("n2"), new("n3")];

    public Task InitializeAsync() => Task.CompletedTask;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_plaintext_cluster_moves_to_tls_under_writes(bool listensOnBoth)
    {
        await StartAsync(_members, "http", "http", "http");
        using var stop = new CancellationTokenSource();
        var writer = WriteAsync(stop.Token);
        foreach (var member in _members)
        {
            member.PeerTls = TlsMember.Mutual(_ca);
            member.ExtraPeerUrls = listensOnBoth ? [member.Url("https", 1)] : [];
            await RestartAsync(member);
        }

        foreach (var member in _members)
        {
            var url = member.Url("https", listensOnBoth ? 1 : 0);
            if (!listensOnBoth)
            {
                await UpdateAsync(member, url);

                // Until it restarts, the member is still configured with its old peer URL. It must not write that URL
                // back to the cluster's member list.
                await member.Log.AwaitAsync($"The cluster has the peer URL {url} for this member");
            }

            (member.PeerUrls, member.ExtraPeerUrls) = ([url], []);
            await RestartAsync(member);
            await Wait.UntilAsync(() =>
                _members.All(other => other.Status.FindName(member.Name)!.PeerUrls.SequenceEqual([url])));
        }

        await stop.CancelAsync();
        await writer;
        foreach (var member in _members)
        {
            var all = new RangeRequest { Key = ByteString.CopyFromUtf8("k"), RangeEnd = ByteString.CopyFromUtf8("l") };
            var found = await RetryAsync(() => new KV.KVClient(member.Server.CallInvoker).RangeAsync(all));
            Assert.Empty(_written.Except(found.Kvs.Select(static pair => pair.Key.ToStringUtf8())));
        }
    }

    [Fact]
    public async Task Status_shows_why_tls_with_a_peer_fails()
    {
        using var foreign = new TestCertificates("Foreign CA");
        var (one, two) = (_members[0], _members[1]);
        (one.PeerTls, two.PeerTls) = (TlsMember.Mutual(_ca), TlsMember.Mutual(foreign));
        one.ClientUrls = [one.Url("http", 2)];
        await StartAsync([one, two], "https", "https");
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });

        await Wait.UntilAsync(async () =>
        {
            using var response = await http.GetAsync(new Uri($"{one.ClientUrls[0]}/status"));
            var follower = (await Answer.ReadAsync(response)).Json.GetProperty("followers")[0];
            return follower.TryGetProperty("tlsError", out var error)
                && error.GetString()!.Contains("signed by an unknown CA", StringComparison.Ordinal);
        });
    }

    [Theory]
    [InlineData("https", "http", "this peer port requires TLS", "it sent plaintext to a TLS port")]
    [InlineData("http", "https", "TLS handshake with peer", "it sent a TLS handshake, but this port is plaintext")]
    public async Task Mismatch_of_http_and_https_between_peers_is_logged_by_both(
        string listened, string dialed, string atDialer, string atListener)
    {
        var (one, two) = (_members[0], _members[1]);
        (one.PeerTls, two.PeerTls) = (TlsMember.Mutual(_ca), TlsMember.Mutual(_ca));
        (one.PeerUrls, two.PeerUrls) = ([one.Url("http", 0)], [two.Url(listened, 0)]);
        one.InitialCluster = [new(one.Name, one.PeerUrls), new(two.Name, [two.Url(dialed, 0)])];

        await two.StartAsync();
        await one.StartAsync();

        await one.Log.AwaitAsync(atDialer);
        await two.Log.AwaitAsync(atListener);
    }

    public async Task DisposeAsync()
    {
        await RunningNode.DisposeAllAsync(_members);
        _ca.Dispose();
    }

    private static async Task StartAsync(TlsMember[] members, params string[] schemes)
    {
        StartMember[] cluster =
            [.. members.Zip(schemes, (one, scheme) => new StartMember(one.Name, [one.Url(scheme, 0)]))];
        foreach (var (member, line) in members.Zip(cluster))
        {
            (member.InitialCluster, member.PeerUrls) = (cluster, line.PeerUrls);
            await member.StartAsync();
        }
    }

    private static async Task<T> RetryAsync<T>(Func<AsyncUnaryCall<T>> call)
    {
        T? response = default;
        await Wait.UntilAsync(async () =>
        {
            try
            {
                response = await call();
                return true;
            }
            catch (RpcException fault) when (fault.StatusCode is StatusCode.Unavailable or StatusCode.DeadlineExceeded)
            {
                return false;
            }
        });
        return response!;
    }

    // The other two members must keep committing while this member is down.
    private async Task RestartAsync(TlsMember member)
    {
        await member.StopAsync();
        var before = _written.Count;
        await Wait.UntilAsync(() => _written.Count >= before + 2);
        await member.StartAsync();
    }

    private Task<MemberUpdateResponse> UpdateAsync(TlsMember member, string url) => RetryAsync(() =>
        new Protocol.Cluster.ClusterClient(member.Server.CallInvoker).MemberUpdateAsync(
            new MemberUpdateRequest { ID = member.Status.Raft.Self.Value, PeerURLs = { url } }));

    private async Task WriteAsync(CancellationToken stop)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(2));
        for (var i = 0; !stop.IsCancellationRequested; i++)
        {
            await pace.WaitForNextTickAsync(CancellationToken.None);
            try
            {
                if (_members[i % _members.Length].ServerIfRunning is { } server)
                {
                    var put = new PutRequest { Key = ByteString.CopyFromUtf8($"k{i}") };
                    await new KV.KVClient(server.CallInvoker).PutAsync(put, cancellationToken: stop);
                    _written.Enqueue($"k{i}");
                }
            }
            catch (Exception fault) when (fault is RpcException or ObjectDisposedException)
            {
                // A put may fail because its member is stopping or the leader is changing. Ignore the failure: only
                // acknowledged writes must survive.
            }
        }
    }
}
