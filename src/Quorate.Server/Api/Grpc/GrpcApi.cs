using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Quorate.Server.Api.Grpc.Direct;
using Quorate.Server.Api.Grpc.Gateway;
using Quorate.Server.Api.Grpc.InProcess;
using Quorate.Server.Api.Grpc.Marshalling;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Grpc;

/// <summary>etcd's v3 API: over gRPC, as JSON, and for callers in this process.</summary>
internal sealed class GrpcApi : IAsyncDisposable
{
    // The transport accepts requests that exceed the size limit by up to this many bytes, as in etcd. They reach the
    // service, which rejects them with an explicit error. The transport itself rejects larger ones.
    private const int OverheadBytes = 512 << 10;

    // The pipeline and the gateway are built on first use, which saves about 100 ms at startup.
    private readonly Lazy<GrpcPipeline> _pipeline;
    private readonly Lazy<JsonGateway> _gateway;
    private readonly LeaderRelay _relay;

    /// <summary>Builds the services over the service layer.</summary>
    /// <param name="services">The service layer.</param>
    /// <param name="options">The node's options, including its limits.</param>
    /// <param name="time">The clock for time limits.</param>
    /// <param name="metrics">Records calls.</param>
    /// <param name="mustStop">Stops the node when an invariant is violated.</param>
    /// <param name="loggers">Logs unexpected exceptions.</param>
    public GrpcApi(
        ServiceLayer services, ServerOptions options, TimeProvider time, ServerMetrics metrics,
        Action<Exception> mustStop, ILoggerFactory loggers)
    {
        var messageBytesMax = options.Limits.RequestBytes + OverheadBytes;
        _relay = new LeaderRelay(services, time);
        var edge = new GrpcEdge(services, _relay, time, metrics, mustStop);
        var calls = new GrpcCalls(services, time);
        var all = new GrpcServices(services, calls, _relay, time, options.Limits);
        var handlers = all.BindAll(new InProcessHandlers(edge));
        InProcess = new InProcessCalls(handlers);
        Direct = new DirectMethods(
            all.Kv, all.Leases, services.Kv, calls, edge, loggers.CreateLogger("Quorate.Server"));
        Protocol.KV.BindService(Direct, all.Kv);
        Protocol.Lease.BindService(Direct, all.Leases);
        _gateway = new(() => new JsonGateway(all.BindAll(new GatewayMethods(handlers)), messageBytesMax, loggers));
        _pipeline = new(() => new GrpcPipeline(new WireMethods(all, edge), messageBytesMax, loggers));
    }

    /// <summary>Calls the services from within this process.</summary>
    public CallInvoker InProcess { get; }

    /// <summary>The fast path for the most frequent calls, used by our own HTTP/2 listener.</summary>
    public DirectMethods Direct { get; }

    /// <summary>The JSON gateway, which is created on first use.</summary>
    public JsonGateway Gateway => _gateway.Value;

    /// <summary>Every method that is served.</summary>
    public IReadOnlyList<IMethod> Methods => _pipeline.Value.Methods;

    /// <summary>Whether a request has a gRPC content type.</summary>
    public static bool IsSpokenBy(HttpRequest request) =>
        request.ContentType?.StartsWith("application/grpc", StringComparison.OrdinalIgnoreCase) == true;

    /// <summary>Handles one call.</summary>
    public Task HandleAsync(HttpContext http) => _pipeline.Value.HandleAsync(http);

    /// <summary>Handles a call that arrives through the host application's pipeline.</summary>
    public async Task HandleForHostAsync(HttpContext http)
    {
        // The host has set its own service provider and endpoint, which are restored after the call.
        var (container, endpoint) = (http.RequestServices, http.GetEndpoint());
        http.SetEndpoint(null);
        try
        {
            await HandleAsync(http);
        }
        finally
        {
            http.RequestServices = container;
            http.SetEndpoint(endpoint);
        }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        _relay.Dispose();
        return _pipeline.IsValueCreated ? _pipeline.Value.DisposeAsync() : default;
    }
}
