using System.Text;
using System.Text.Json;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Dashboard;

/// <summary>Another member's response to <c>GET /status</c>, or the error if the request failed.</summary>
internal sealed record MemberReport(JsonElement? Status, string? Error);

/// <summary>
/// Calls the HTTP API of the other members on behalf of a dashboard page, because the browser cannot call other
/// origins. Each call carries the credentials of the page's user.
/// </summary>
internal sealed class OtherMembers
{
    private const int ResponseBytesMax = 256 << 10;

    // A first call takes up to six round trips: DNS, TCP, two for TLS, the identity check and the request.
    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan ReuseTime = TimeSpan.FromMilliseconds(900);
    private static readonly TimeSpan WaitTime = TimeSpan.FromMilliseconds(250);

    private readonly ServiceLayer _services;
    private readonly TimeProvider _time;
    private readonly Lock _gate = new();
    private readonly Dictionary<NodeId, Peer> _peers = [];

    /// <summary>Connections are opened on demand, and closed when the node stops.</summary>
    public OtherMembers(ServiceLayer services, TimeProvider time)
    {
        (_services, _time) = (services, time);
        services.Stopping.Register(() => Retain(static _ => false));
    }

    /// <summary>
    /// Returns the latest status of each other member, polling each at most once a second. All open dashboards share
    /// the result, because every user may read the same status. While a member is slow to respond, its previous status
    /// is returned, until the poll times out.
    /// </summary>
    public async Task<Dictionary<NodeId, MemberReport?>> GetReportsAsync(Caller caller, CancellationToken cancellation)
    {
        var status = _services.Cluster.Status;
        RetainMembersOf(status);
        Peer[] peers;
        lock (_gate)
        {
            cancellation.ThrowIfCancellationRequested();
            peers = [.. status.Members.Select(static member => member.Id).Except([status.Raft.Self]).Select(Poll)];
        }

        await Task.WhenAll(peers.Select(static peer => peer.Polling)).WaitAsync(WaitTime, _time, cancellation)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return peers.ToDictionary(static peer => peer.Id, static peer => peer.Report);

        Peer Poll(NodeId id)
        {
            var peer = _peers[id] = _peers.GetValueOrDefault(id) ?? Open(status, id);
            if (peer.Polling.IsCompleted && (peer.Report is null || _time.GetElapsedTime(peer.PolledAt) >= ReuseTime))
            {
                peer.PolledAt = _time.GetTimestamp();
                peer.Polling = _services.Supervisor.TryRunAsync(
                    "member status poll",
                    () => Task.Run(() => PollAsync(peer, caller, status.ClusterId), CancellationToken.None),
                    CancellationToken.None);
            }

            return peer;
        }
    }

    /// <summary>Sends a GET request to a member, and returns its response.</summary>
    public Task<Outcome<(int Status, byte[] Body)>> GetAsync(NodeId id, Caller caller, string path, TimeSpan timeout)
    {
        var status = _services.Cluster.Status;
        RetainMembersOf(status);
        Peer peer;
        lock (_gate)
        {
            peer = _peers[id] = _peers.GetValueOrDefault(id) ?? Open(status, id);
        }

        return SendAsync(peer, caller, path, body: null, timeout);
    }

    /// <summary>Sends <c>POST /leader</c> to the leader, and returns its response.</summary>
    public async Task<Outcome<(int Status, byte[] Body)>> TransferAsync(
        NodeId leader, NodeId target, CallOptions options)
    {
        var peer = Open(_services.Cluster.Status, leader);
        using var connection = peer.Connection;
        using var body = new StringContent($"{{\"to\":\"{target.Value:x16}\"}}", Encoding.UTF8, "application/json");
        var outcome = await SendAsync(peer, options.Caller, "/leader", body, options.Deadline.Left + StatusTimeout);
        return outcome.TryGet(out var response, out _) && response.Status is >= 300 and < 400
            ? new Failure(FailureCode.NotLeader, "the leader has changed; retry")
            : outcome;
    }

    private async Task PollAsync(Peer peer, Caller caller, UInt128 cluster)
    {
        var outcome = await SendAsync(peer, caller, "/status", body: null, StatusTimeout);
        peer.Report = !outcome.TryGet(out var response, out var failure) ? new(null, failure.Message)
            : response.Status != 200 ? new(null, $"{peer.Url} returned HTTP status {response.Status}")
            : ParseStatus(response.Body, cluster) is { } status ? new(status, null)
            : new(null, $"{peer.Url} does not belong to this cluster");
    }

    private static JsonElement? ParseStatus(byte[] body, UInt128 cluster)
    {
        try
        {
            using var document = JsonDocument.Parse(body);
            var status = document.RootElement;
            return status.GetProperty("clusterId").ValueEquals($"{cluster:x32}") ? status.Clone() : null;
        }
        catch (Exception wrong) when (wrong is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            return null;
        }
    }

    private async Task<Outcome<(int Status, byte[] Body)>> SendAsync(
        Peer peer, Caller caller, string path, HttpContent? body, TimeSpan timeout)
    {
        if (peer.Connection is not { } connection)
        {
            return new Failure(FailureCode.NotLeader, "the member has not published a client URL");
        }

        using var deadline = new CancellationTokenSource(timeout, _time);
        try
        {
            if (!await IsMemberAsync(connection, peer.Id, deadline.Token))
            {
                return new Failure(FailureCode.NotLeader, $"{peer.Url} leads to a different server from this node");
            }

            var method = body is null ? HttpMethod.Get : HttpMethod.Post;
            using var request = new HttpRequestMessage(method, connection.UriOf(path)) { Content = body };
            foreach (var (name, value) in caller.Credentials.ToForwardedHeaders())
            {
                request.Headers.TryAddWithoutValidation(name, value);
            }

            using var response = await connection.SendAsync(request, deadline.Token);
            return ((int)response.StatusCode, await response.Content.ReadAsByteArrayAsync(deadline.Token));
        }
        catch (HttpRequestException fault)
        {
            return new Failure(FailureCode.Timeout, $"{peer.Url}: {connection.Explain(fault) ?? fault.Message}");
        }
        catch (Exception ended) when (ended is OperationCanceledException or ObjectDisposedException)
        {
            return new Failure(FailureCode.Timeout, $"timed out waiting for a response from {peer.Url}");
        }
    }

    // Verifies which member is at a URL: a published URL such as localhost:2379 may lead to a different node on this
    // machine, which must not get the credentials. The check requests "/", whose 404 response has the member id in a
    // header and needs neither credentials nor a leader.
    private static async Task<bool> IsMemberAsync(NodeConnection connection, NodeId id, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(HttpMethod.Head, connection.UriOf("/"));
        using var response = await connection.SendAsync(request, cancellation);
        return response.Headers.TryGetValues("Quorate-Member", out var ids) && ids.Contains($"{id.Value:x16}");
    }

    private string? UrlOf(MemberStatus status, NodeId id) => _services.Outgoing.Choose(status.ClientUrlsOf(id));

    private Peer Open(MemberStatus status, NodeId id) => UrlOf(status, id) is { } url
        ? new Peer(id, url, _services.Outgoing.Open(url, Timeout.InfiniteTimeSpan, ResponseBytesMax))
        : new Peer(id, url: null, connection: null);

    private void RetainMembersOf(MemberStatus status) =>
        Retain(peer => status.Find(peer.Id) is not null && UrlOf(status, peer.Id) == peer.Url);

    private void Retain(Func<Peer, bool> isCurrent)
    {
        lock (_gate)
        {
            foreach (var peer in _peers.Values.Where(peer => !isCurrent(peer)).ToList())
            {
                _peers.Remove(peer.Id);
                peer.Connection?.Dispose();
            }
        }
    }

    private sealed class Peer(NodeId id, string? url, NodeConnection? connection)
    {
        public NodeId Id => id;

        public string? Url => url;

        public NodeConnection? Connection => connection;

        public Task Polling { get; set; } = Task.CompletedTask;

        public long PolledAt { get; set; }

        public MemberReport? Report { get; set; }
    }
}
