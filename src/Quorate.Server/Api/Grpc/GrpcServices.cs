using Grpc.Core;
using Grpc.Health.V1;
using Grpc.HealthCheck;
using Quorate.Protocol;
using Quorate.Protocol.V1;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Grpc;

/// <summary>
/// The list of a node's gRPC services. Network listeners, the JSON gateway and in-process calls all use it.
/// </summary>
internal sealed class GrpcServices(
    ServiceLayer services, GrpcCalls calls, LeaderRelay relay, TimeProvider time, ClientLimits limits)
{
    /// <summary>The path prefixes of the services, for a host that does its own routing.</summary>
    public static IEnumerable<string> Beginnings => new[]
    {
        KV.Descriptor, Protocol.Watch.Descriptor, Lease.Descriptor, Protocol.Lock.Descriptor, Election.Descriptor,
        Cluster.Descriptor, Maintenance.Descriptor, Auth.Descriptor, Transactions.Descriptor, Health.Descriptor,
        Policies.Descriptor, History.Descriptor,
    }.Select(static service => $"/{service.FullName}/");

    public KvService Kv { get; } = new(services, calls);

    public LeaseService Leases { get; } = new(services, calls, relay);

    public WatchService Watch { get; } = new(services, calls, time, limits);

    /// <summary>
    /// Registers the methods of all gRPC services with a binder. The service objects keep no state; it is all in the
    /// service layer.
    /// </summary>
    public T BindAll<T>(T binder)
        where T : ServiceBinderBase
    {
        KV.BindService(binder, Kv);
        Protocol.Watch.BindService(binder, Watch);
        Lease.BindService(binder, Leases);
        Protocol.Lock.BindService(binder, new LockService(services, calls));
        Election.BindService(binder, new ElectionService(services, calls));
        Cluster.BindService(binder, new ClusterService(services, calls));
        Maintenance.BindService(binder, new MaintenanceService(services, calls));
        Auth.BindService(binder, new AuthService(services.Users, calls));
        Policies.BindService(binder, new PolicyService(services.Policies, calls));
        Transactions.BindService(binder, new TransactionService(services, calls));
        History.BindService(binder, new HistoryService(services, calls));
        Health.BindService(binder, NewHealth());
        return binder;
    }

    // Like etcd, reports SERVING whenever the server can respond.
    private static HealthServiceImpl NewHealth()
    {
        var health = new HealthServiceImpl();
        health.SetStatus("", HealthCheckResponse.Types.ServingStatus.Serving);
        return health;
    }
}
