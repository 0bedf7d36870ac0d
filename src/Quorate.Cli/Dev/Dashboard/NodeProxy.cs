using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Cli.Certs;
using Quorate.Cli.Network;
using Quorate.Cli.Serve.Supervised;
using Quorate.Server;
using Quorate.Server.Api.Http;

namespace Quorate.Cli.Dev.Dashboard;

/// <summary>
/// Forwards the dashboard's API requests to a working node. It uses the same node until that node is killed, paused or
/// isolated, and then ends the open requests so that the page reconnects.
/// </summary>
/// <remarks>
/// With TLS, the proxy uses a node's certificate as its client certificate. This gives the browser no permissions: the
/// proxy marks each request as coming from the dashboard, and nodes authenticate such requests only by token.
/// </remarks>
internal sealed class NodeProxy : IDisposable
{
    /// <summary>The request header that selects a node by name.</summary>
    public const string NodeHeader = "Quorate-Dev-Node";

    private static readonly string[] HopHeaders = ["Connection", "Keep-Alive", "Transfer-Encoding", "Upgrade"];

    private static readonly string[] UnforwardedHeaders =
    [
        .. HopHeaders, "Content-Length", "Cookie", "Expect", "Host", "Origin", "Sec-Fetch-Site", NodeHeader,
        BrowserRequests.DashboardHeader, Credentials.ForwardedHeader,
    ];

    private readonly Lock _gate = new();
    private readonly NodeTls? _tls;
    private readonly Target[] _targets;
    private Target? _current;

    public NodeProxy(DevPlan plan)
    {
        _tls = plan.Certificates is { } directory ? OpenTls(directory, plan.Nodes[0].Name) : null;
        var outgoing = new OutgoingConnections(_tls);
        _targets =
        [
            .. plan.Nodes.Select(node =>
                new Target(node.Name, outgoing.Open(plan.Url(node.ClientAddress), Timeout.InfiniteTimeSpan)!)),
        ];
    }

    // Ordered from worst to best. The proxy prefers the node with the highest value.
    private enum Health
    {
        Unavailable,
        Isolated,
        Connected,
    }

    /// <summary>
    /// Updates each node's health from the state of its process, and switches to a healthier node if there is one. The
    /// processes must be in the same order as the nodes of the <c>DevPlan</c>.
    /// </summary>
    public void Update(IReadOnlyList<TracedProcess> processes)
    {
        lock (_gate)
        {
            foreach (var (target, process) in _targets.Zip(processes))
            {
                var health = process switch
                {
                    { Pid: null } or { Paused: true } or { Started: false } => Health.Unavailable,
                    { Isolated: true } => Health.Isolated,
                    _ => Health.Connected,
                };
                if (health == Health.Unavailable && target.Health != health)
                {
                    target.EndRequests();
                }

                target.Health = health;
            }

            var best = _targets.MaxBy(target => target.Health)!;
            if (_current is null || best.Health > _current.Health)
            {
                _current?.EndRequests();
                _current = best;
            }
        }
    }

    public async Task ForwardAsync(HttpContext http)
    {
        string? asked = http.Request.Headers[NodeHeader];
        if (Choose(asked) is not var (target, ended))
        {
            await LoopbackServer.SendErrorAsync(http, Unavailable(
                asked is null ? "no node is running; start one in the Raft view" : $"{asked} is not available"));
            return;
        }

        using var stop = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, ended);
        using var request = CreateRequest(http, target.Connection);
        try
        {
            using var response = await target.Connection.StreamAsync(request, stop.Token);
            await CopyAsync(response, http.Response, stop.Token);
        }
        catch (Exception e) when (e is HttpRequestException or IOException or OperationCanceledException)
        {
            if (http.Response.HasStarted)
            {
                http.Abort();
                return;
            }

            http.Response.Clear();
            await LoopbackServer.SendErrorAsync(
                http, Unavailable($"{target.Name} did not respond") with { Outcome = "unknown", Retryable = false });
        }
    }

    public void Dispose()
    {
        Array.ForEach(_targets, target => target.Connection.Dispose());
        _tls?.Dispose();
    }

    private static ApiError Unavailable(string message) => new(503, "unavailable", message) { Retryable = true };

    private static NodeTls OpenTls(CertificateDirectory directory, string node)
    {
        var options = new TlsOptions
        {
            CertFile = directory.CertificateFile(CertificateSubject.NodePrefix + node),
            KeyFile = directory.KeyFile(CertificateSubject.NodePrefix + node),
            TrustedCaFile = directory.AuthorityFile,
        };
        var (logger, time) = (NullLogger.Instance, TimeProvider.System);
        return new NodeTls(
            new(TlsRole.Client, options, logger, time), new(TlsRole.Peer, options, logger, time), logger, time);
    }

    private static HttpRequestMessage CreateRequest(HttpContext http, NodeConnection connection)
    {
        // The path is passed on as it is: in a key, "." and ".." are ordinary segments.
        var uri = new Uri(
            connection.UriOf("").GetLeftPart(UriPartial.Authority) + RawTarget.PathAndQuery(http),
            new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        var (incoming, request) = (http.Request, new HttpRequestMessage(new HttpMethod(http.Request.Method), uri));
        if (incoming.ContentLength > 0 || incoming.Headers.TransferEncoding.Count > 0)
        {
            request.Content = new StreamContent(incoming.Body) { Headers = { ContentLength = incoming.ContentLength } };
        }

        foreach (var name in incoming.Headers.Keys.Except(UnforwardedHeaders, StringComparer.OrdinalIgnoreCase))
        {
            string? value = incoming.Headers[name];
            _ = request.Headers.TryAddWithoutValidation(name, value)
                || request.Content?.Headers.TryAddWithoutValidation(name, value) == true;
        }

        // Mark the request as the dashboard's own. That is safe, because DevRoutes has checked its origin.
        request.Headers.Add(BrowserRequests.DashboardHeader, "1");
        request.Headers.Add("Sec-Fetch-Site", "same-origin");
        return request;
    }

    private static async Task CopyAsync(HttpResponseMessage from, HttpResponse to, CancellationToken cancellationToken)
    {
        to.StatusCode = (int)from.StatusCode;
        foreach (var (name, values) in from.Headers.NonValidated.Concat(from.Content.Headers.NonValidated))
        {
            if (!HopHeaders.Contains(name, StringComparer.OrdinalIgnoreCase))
            {
                to.Headers[name] = values.ToArray();
            }
        }

        await from.Content.CopyToAsync(to.Body, cancellationToken);
    }

    private (Target, CancellationToken)? Choose(string? name)
    {
        lock (_gate)
        {
            var target = name is null ? _current : Array.Find(_targets, target => target.Name == name);
            return target is { Health: not Health.Unavailable } ? (target, target.Ended) : null;
        }
    }

    private sealed class Target(string name, NodeConnection connection)
    {
        private CancellationTokenSource _ended = new();

        public string Name => name;

        public NodeConnection Connection => connection;

        public Health Health { get; set; }

        public CancellationToken Ended => _ended.Token;

        public void EndRequests() => _ = Interlocked.Exchange(ref _ended, new()).CancelAsync();
    }
}
