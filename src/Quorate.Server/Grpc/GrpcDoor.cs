using System.Diagnostics;
using Grpc.AspNetCore.Server;
using Grpc.AspNetCore.Server.Model;
using Grpc.Core;
using Grpc.Health.V1;
using Grpc.HealthCheck;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Quorate.Protocol;
using Quorate.Protocol.V1;
using Quorate.Server.Grpc.Gateway;
using Quorate.Server.Grpc.InProcess;
using Quorate.Server.Grpc.Ranges;
using Quorate.Server.Service;

namespace Quorate.Server.Grpc;

/// <summary>
/// etcd's v3 API over gRPC: the packages' own pipeline, without a host around it. What it does not know is answered
/// as UNIMPLEMENTED.
/// </summary>
internal sealed class GrpcDoor : IAsyncDisposable
{
    // As etcd: a request that is larger than a command may be, but not by more than this, is refused in words; a larger
    // one by the transport.
    private const int OverheadBytes = 512 << 10;

    private readonly ServiceProvider _services;
    private readonly RequestDelegate _pipeline;
    private readonly Lazy<JsonGateway> _gateway;

    /// <summary>Builds the services over the service floor.</summary>
    /// <param name="floor">What can be asked.</param>
    /// <param name="options">The bounds.</param>
    /// <param name="time">The clock for time limits.</param>
    /// <param name="metrics">What is counted.</param>
    /// <param name="mustStop">Told when an invariant is broken: the node must stop.</param>
    /// <param name="loggers">Where faults are logged.</param>
    public GrpcDoor(
        ServiceFloor floor, ServerOptions options, TimeProvider time, ServerMetrics metrics,
        Action<Exception> mustStop, ILoggerFactory loggers)
    {
        var services = new ServiceCollection();
        services.AddSingleton(loggers);
        services.AddSingleton(typeof(ILogger<>), typeof(Logger<>));
        services.AddSingleton(new DiagnosticListener("Quorate.Server"));
        services.AddRouting();
        services.AddGrpc(grpc =>
        {
            grpc.MaxReceiveMessageSize = options.Limits.RequestBytes + OverheadBytes;
            grpc.MaxSendMessageSize = null;
            grpc.Interceptors.Add<GrpcEdge>();
        });

        // As etcd takes no packed messages: little could become much. The packages add their own when there are none.
        services.PostConfigure<GrpcServiceOptions>(static grpc => grpc.CompressionProviders.Clear());

        // One of each for all calls: otherwise one is made, by reflection, for each.
        var edge = new GrpcEdge(floor, time, metrics, mustStop);
        services.AddSingleton(edge);
        var calls = new GrpcCalls(floor, time);
        var kv = new KvService(floor, calls);
        services.AddSingleton(kv);
        var methods = new KvMethods(kv);
        services.AddSingleton(methods);
        services.AddSingleton<IServiceMethodProvider<KvMethods>>(methods);
        services.AddSingleton(new LeaseService(floor, calls));
        services.AddSingleton(new TransactionService(floor, calls));
        services.AddSingleton(new LockService(floor, calls));
        services.AddSingleton(new ElectionService(floor, calls));
        services.AddSingleton(new ClusterService(floor, calls));
        services.AddSingleton(new MaintenanceService(floor, calls));
        services.AddSingleton(new AuthService(calls));
        services.AddSingleton(new WatchService(floor, calls, time, options.Limits));
        services.AddSingleton(NewHealth());
        _services = services.BuildServiceProvider();
        var handlers = HandlersOf(_services, new InProcessHandlers(edge));
        InProcess = new InProcessCalls(handlers);
        _gateway = new Lazy<JsonGateway>(() => new JsonGateway(
            HandlersOf(_services, new GatewayMethods(handlers)), options.Limits.RequestBytes + OverheadBytes, loggers));

        var app = new ApplicationBuilder(_services);
        app.UseRouting();
        app.UseEndpoints(static endpoints =>
        {
            endpoints.MapGrpcService<KvMethods>();
            endpoints.MapGrpcService<LeaseService>();
            endpoints.MapGrpcService<TransactionService>();
            endpoints.MapGrpcService<WatchService>();
            endpoints.MapGrpcService<ClusterService>();
            endpoints.MapGrpcService<MaintenanceService>();
            endpoints.MapGrpcService<AuthService>();
            endpoints.MapGrpcService<LockService>();
            endpoints.MapGrpcService<ElectionService>();
            endpoints.MapGrpcService<HealthServiceImpl>();
        });
        _pipeline = app.Build();
    }

    /// <summary>The same services for callers in this process.</summary>
    public CallInvoker InProcess { get; }

    /// <summary>The same services in JSON; made for the first caller.</summary>
    public JsonGateway Gateway => _gateway.Value;

    /// <summary>Where the paths of its services begin, for a host that routes by itself.</summary>
    public static IEnumerable<string> Beginnings { get; } =
    [
        .. new[]
        {
            KV.Descriptor, Lease.Descriptor, Watch.Descriptor, Cluster.Descriptor, Maintenance.Descriptor,
            Auth.Descriptor, Protocol.Lock.Descriptor, Election.Descriptor, Health.Descriptor, Transactions.Descriptor,
        }.Select(static service => $"/{service.FullName}/"),
    ];

    /// <summary>Whether a request speaks gRPC.</summary>
    public static bool IsSpokenBy(HttpRequest request) =>
        request.ContentType?.StartsWith("application/grpc", StringComparison.OrdinalIgnoreCase) == true;

    /// <summary>Answers one call.</summary>
    public Task HandleAsync(HttpContext http)
    {
        // All of them are there once: no call needs a scope of its own.
        http.RequestServices = _services;
        return _pipeline(http);
    }

    /// <summary>Answers one call out of the pipeline of a host.</summary>
    public async Task HandleForHostAsync(HttpContext http)
    {
        // It has services of its own, and has already routed the call to here.
        var (services, endpoint) = (http.RequestServices, http.GetEndpoint());
        http.SetEndpoint(null);
        try
        {
            await HandleAsync(http);
        }
        finally
        {
            http.RequestServices = services;
            http.SetEndpoint(endpoint);
        }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _services.DisposeAsync();

    private static T HandlersOf<T>(IServiceProvider services, T handlers)
        where T : ServiceBinderBase
    {
        KV.BindService(handlers, services.GetRequiredService<KvService>());
        Lease.BindService(handlers, services.GetRequiredService<LeaseService>());
        Transactions.BindService(handlers, services.GetRequiredService<TransactionService>());
        Watch.BindService(handlers, services.GetRequiredService<WatchService>());
        Cluster.BindService(handlers, services.GetRequiredService<ClusterService>());
        Maintenance.BindService(handlers, services.GetRequiredService<MaintenanceService>());
        Auth.BindService(handlers, services.GetRequiredService<AuthService>());
        Protocol.Lock.BindService(handlers, services.GetRequiredService<LockService>());
        Election.BindService(handlers, services.GetRequiredService<ElectionService>());
        return handlers;
    }

    // etcd says so as long as it answers at all.
    private static HealthServiceImpl NewHealth()
    {
        var health = new HealthServiceImpl();
        health.SetStatus("", HealthCheckResponse.Types.ServingStatus.Serving);
        return health;
    }
}
