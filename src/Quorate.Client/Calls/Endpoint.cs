using Grpc.Core;
using Grpc.Net.Client;
using Quorate.Protocol;

namespace Quorate.Client.Calls;

/// <summary>Where a member serves clients, with the services there. It connects when it is first used.</summary>
internal sealed class Endpoint(string name, CallInvoker calls, IDisposable? connection) : IDisposable
{
    // .NET waits no shorter for the answer to a ping.
    private static readonly TimeSpan AnswerMin = TimeSpan.FromSeconds(1);

    /// <summary>As its user has written it.</summary>
    public string Name => name;

    /// <summary>The service KV.</summary>
    public KV.KVClient Kv { get; } = new(calls);

    /// <summary>The service Watch.</summary>
    public Protocol.Watch.WatchClient Watch { get; } = new(calls);

    /// <summary>The service Lease.</summary>
    public Lease.LeaseClient Lease { get; } = new(calls);

    /// <summary>The service Cluster.</summary>
    public Protocol.Cluster.ClusterClient Cluster { get; } = new(calls);

    /// <summary>The service Maintenance.</summary>
    public Maintenance.MaintenanceClient Maintenance { get; } = new(calls);

    /// <summary>The service Transactions, which etcd does not have.</summary>
    public Protocol.V1.Transactions.TransactionsClient Transactions { get; } = new(calls);

    /// <summary>An endpoint at the other end of a connection.</summary>
    public static Endpoint At(string address, QuorateClientOptions options)
    {
        var connections = new SocketsHttpHandler
        {
            // Members are asked directly, whatever proxy stands between this machine and the web.
            UseProxy = false,
            AllowAutoRedirect = false,
            UseCookies = false,
            ConnectTimeout = options.ConnectTimeout,
            PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan,
            KeepAlivePingDelay = options.SilenceMax,
            KeepAlivePingTimeout = options.ConnectTimeout > AnswerMin ? options.ConnectTimeout : AnswerMin,

            // etcd hangs up on clients that ping although they want nothing.
            KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
        };
        var channel = GrpcChannel.ForAddress(EndpointAddress.Parse(address), new GrpcChannelOptions
        {
            HttpHandler = new DirectHandler(connections),
            DisposeHttpClient = true,
            MaxReceiveMessageSize = null,
        });
        return new Endpoint(address, channel.CreateCallInvoker(), channel);
    }

    /// <inheritdoc/>
    public void Dispose() => connection?.Dispose();
}
