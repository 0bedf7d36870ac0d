using Grpc.Core;
using Grpc.Core.Interceptors;
using Microsoft.Extensions.Logging;
using Quorate.Client.Calls.Tls;
using Quorate.Client.Prefix;
using Quorate.Protocol;

namespace Quorate.Client.Calls;

/// <summary>
/// A client address and the gRPC clients for it. The address may be that of one member, or of a load balancer or DNS
/// name for several. The connection opens on first use.
/// </summary>
internal sealed class Endpoint : IDisposable
{
    private readonly ReconnectingChannel? _connection;
    private readonly ReconnectingChannel? _renewalConnection;
    private readonly Route? _httpRoute;

    /// <summary>An in-process endpoint.</summary>
    public Endpoint(string name, CallInvoker calls, QuorateClientOptions options, Session? session)
    {
        Name = name;
        Session = session;
        Login = new(calls);
        calls = Wrap(calls);
        UnprefixedLease = new(calls);
        if (KeyPrefix.Of(options) is { } prefix)
        {
            calls = new PrefixInvoker(calls, prefix);
        }

        (History, Policies) = (new(calls), new(calls));
        (Kv, Watch, Lease, Cluster) = (new(calls), new(calls), new(calls), new(calls));
        (Maintenance, Auth, Transactions) = (new(calls), new(calls), new(calls));
        Renewals = Lease;
    }

    /// <summary>Creates an endpoint that is reached over TCP or a Unix socket.</summary>
    public Endpoint(
        string name, EndpointAddress address, QuorateClientOptions options, Session? session, ILogger logger)
        : this(new Target(name, address, options, logger), session, new Traffic())
    {
    }

    private Endpoint(Target target, Session? session, Traffic traffic)
        : this(target, session, target.Connect(traffic))
    {
        var (_, address, options, _) = target;
        Address = address;
        Traffic = traffic;
        _httpRoute = target.Route.Fork();
        Http = Connections.ForHttp(address, options, traffic, _httpRoute);
        WithholdsCredentials = session is null && options.Credentials is not null;
        Diagnosis = new TlsDiagnosis(address, options, traffic);
        _renewalConnection = target.Connect(traffic);
        Renewals = new(Wrap(_renewalConnection));
    }

    private Endpoint(Target target, Session? session, ReconnectingChannel connection)
        : this(target.Name, connection, target.Options, session) => _connection = connection;

    /// <summary>The endpoint's address as the user wrote it.</summary>
    public string Name { get; }

    /// <summary>The parsed address; null for an in-process client.</summary>
    public EndpointAddress? Address { get; }

    /// <summary>The measurements of the endpoint's connections; null for an in-process client.</summary>
    public Traffic? Traffic { get; }

    /// <summary>Finds out whether TLS is why an attempt failed; null for an in-process client.</summary>
    public TlsDiagnosis? Diagnosis { get; }

    /// <summary>Detects that the connection for calls and watches has stalled; null if detection is off.</summary>
    public StallDetector? Detector { get; private set; }

    /// <summary>Detects that the connection for <see cref="Renewals"/> has stalled; null if detection is off.</summary>
    public StallDetector? RenewalDetector { get; private set; }

    /// <summary>The member that last responded to a call or watch; zero if none has.</summary>
    public ulong LastMemberId { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>When data last arrived from the HTTP API; see <see cref="OpenSockets.ReadAt"/>.</summary>
    public long HttpReadAt => _httpRoute?.Sockets.ReadAt ?? 0;

    /// <summary>Whether the client is avoiding this endpoint because it does not respond.</summary>
    public bool IsStalled => Detector is { IsStalled: true };

    /// <summary>Whether no gRPC call or stream is in progress.</summary>
    public bool IsIdle => _connection is { IsIdle: true } && _renewalConnection is { IsIdle: true };

    /// <summary>Supplies the token for calls to this endpoint; null if they carry no credentials.</summary>
    public Session? Session { get; }

    /// <summary>
    /// Whether the client withholds its credentials from this endpoint because the connection is not encrypted.
    /// </summary>
    public bool WithholdsCredentials { get; }

    public KV.KVClient Kv { get; }

    public Protocol.Watch.WatchClient Watch { get; }

    public Lease.LeaseClient Lease { get; }

    /// <summary>A Lease client that also returns the keys outside the client's prefix.</summary>
    public Lease.LeaseClient UnprefixedLease { get; }

    /// <summary>
    /// A Lease client with its own connection, so that background renewals never queue behind large messages.
    /// </summary>
    public Lease.LeaseClient Renewals { get; }

    public Protocol.Cluster.ClusterClient Cluster { get; }

    public Maintenance.MaintenanceClient Maintenance { get; }

    public Protocol.V1.Policies.PoliciesClient Policies { get; }

    public Auth.AuthClient Auth { get; }

    /// <summary>
    /// An Auth client that sends no token, because etcd rejects even a login if it carries an expired token.
    /// </summary>
    public Auth.AuthClient Login { get; }

    /// <summary>The History service, which etcd does not have.</summary>
    public Protocol.V1.History.HistoryClient History { get; }

    /// <summary>The Transactions service, which etcd does not have.</summary>
    public Protocol.V1.Transactions.TransactionsClient Transactions { get; }

    /// <summary>The HTTP API; null for an in-process client.</summary>
    public HttpClient? Http { get; }

    /// <summary>Whether this endpoint uses TLS and the other one would send plaintext over the network.</summary>
    public bool IsDowngradeTo(EndpointAddress? other) => Address is { IsTls: true } && other is { IsExposed: true };

    /// <inheritdoc cref="Traffic.AllowForDistance"/>
    public TimeSpan AllowForDistance(TimeSpan limit) => Traffic?.AllowForDistance(limit) ?? limit;

    /// <summary>Turns on stall detection, unless the options disable it or the endpoint is in-process.</summary>
    public void DetectStalls(EndpointPool endpoints, QuorateClientOptions options)
    {
        if (_connection is not null && options.StallTimeout != Timeout.InfiniteTimeSpan)
        {
            Detector = new(this, _connection, endpoints, options);
            RenewalDetector = new(this, _renewalConnection!, endpoints, options) { IsForRenewals = true };
        }
    }

    /// <inheritdoc cref="OpenSockets.Abort"/>
    public void Abort()
    {
        _connection?.Abort();
        _renewalConnection?.Abort();
        _httpRoute?.Sockets.Abort();
    }

    /// <summary>Records a failed HTTP request, so that the next one prefers another address of the host.</summary>
    public void OnHttpFailed(ICallFault fault)
    {
        if (ReconnectSchedule.IsMemberUnavailable(fault))
        {
            _httpRoute?.AvoidCurrent();
        }
    }

    /// <summary>Records that a lease renewal, which has no deadline, has had no response for too long.</summary>
    public void OnRenewalOverdue(TimeSpan waited) => _renewalConnection?.OnUnresponsive(waited);

    /// <inheritdoc cref="TlsDiagnosis.ExplainAsync"/>
    public ValueTask<ICallFault> ExplainAsync(
        ICallFault fault, bool mayProbePlaintext, CancellationToken cancellationToken)
    {
        if (!IsStalled)
        {
            return Diagnosis?.ExplainAsync(fault, mayProbePlaintext, cancellationToken) ?? new(fault);
        }

        // The client closes the connections of a stalled endpoint itself, so the transport's message would mislead.
        if (fault is CallFault { ServerMessage: null } lost)
        {
            return new(lost with { Explanation = "it stopped responding" });
        }

        return new(fault);
    }

    /// <summary>
    /// Adds a likely cause to a failed call's fault, such as a TLS problem or a stalled endpoint. Returns the fault
    /// unchanged if the call's remaining time runs out first.
    /// </summary>
    public async ValueTask<ICallFault> ExplainAsync(
        ICallFault fault, bool mayProbePlaintext, TimeSpan left, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(left > TimeSpan.Zero ? left : TimeSpan.Zero);
        try
        {
            return await ExplainAsync(fault, mayProbePlaintext, limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return fault;
        }
    }

    /// <summary>
    /// Adds a hint to an authentication error if the client sent no credentials because the endpoint lacks TLS.
    /// </summary>
    public string AddWithheldCredentialsHint(QuorateErrorReason reason, string message) =>
        WithholdsCredentials && reason == QuorateErrorReason.Unauthenticated
            ? $"{message} (credentials are not sent to {Name}, because it does not use TLS)"
            : message;

    /// <inheritdoc/>
    public void Dispose()
    {
        _connection?.Dispose();
        _renewalConnection?.Dispose();
        Http?.Dispose();
        Traffic?.HandshakeLimit.Close();
    }

    /// <summary>Adds the token and the handling of stream errors to a connection.</summary>
    public StreamGuard Wrap(CallInvoker calls) => new(Session is null ? calls : calls.Intercept(Session.AddToken));

    // What all connections to one endpoint have in common.
    private sealed record Target(string Name, EndpointAddress Address, QuorateClientOptions Options, ILogger Logger)
    {
        public Route Route { get; } = new();

        public ReconnectingChannel Connect(Traffic traffic) => new(
            route => Connections.ForGrpc(Address, Options, traffic, route), Route, OnReconnecting);

        // A learned address is probed at every sync even if it gets no calls, and the sync logs its problems.
        private void OnReconnecting(QuorateErrorReason reason)
        {
            if (Options.RequiredClusterId is null)
            {
                Logger.Reconnecting(Name, reason);
            }
        }
    }
}
