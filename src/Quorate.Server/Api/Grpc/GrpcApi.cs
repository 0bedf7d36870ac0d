using System.Diagnostics;
using Grpc.AspNetCore.Server;
using Grpc.AspNetCore.Server.Model;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Quorate.Server.Api.Grpc.Direct;
using Quorate.Server.Api.Grpc.Gateway;
using Quorate.Server.Api.Grpc.InProcess;
using Quorate.Server.Api.Grpc.Marshalling;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Grpc;

/// <summary>
/// etcd's v3 API over gRPC: the packages' own pipeline, without a host around it. What it does not know is answered
/// as UNIMPLEMENTED.
/// </summary>
internal sealed class GrpcApi : IAsyncDisposable
{
    // As etcd: a request that is larger than a command may be, but not by more than this, is refused in words; a larger
    // one by the transport.
    private const int OverheadBytes = 512 << 10;

    private readonly ServiceProvider _container;
    private readonly RequestDelegate _pipeline;
    private readonly Dictionary<string, RequestDelegate> _methods = new(StringComparer.Ordinal);
    private readonly List<IMethod> _served = [];
    private readonly Lazy<JsonGateway> _gateway;
    private readonly LeaderRelay _relay;

    /// <summary>Builds the services over the service layer.</summary>
    /// <param name="services">What can be asked.</param>
    /// <param name="options">The bounds.</param>
    /// <param name="time">The clock for time limits.</param>
    /// <param name="metrics">What is counted.</param>
    /// <param name="mustStop">Told when an invariant is broken: the node must stop.</param>
    /// <param name="loggers">Where faults are logged.</param>
    public GrpcApi(
        ServiceLayer services, ServerOptions options, TimeProvider time, ServerMetrics metrics,
        Action<Exception> mustStop, ILoggerFactory loggers)
    {
        var container = new ServiceCollection();
        container.AddSingleton(loggers);
        container.AddSingleton(typeof(ILogger<>), typeof(Logger<>));
        container.AddSingleton(static _ => new DiagnosticListener("Quorate.Server"));
        container.AddRouting();
        container.AddGrpc(grpc =>
        {
            grpc.MaxReceiveMessageSize = options.Limits.RequestBytes + OverheadBytes;
            grpc.MaxSendMessageSize = null;
        });

        // After the package has added its own providers, which do not bound what they decompress.
        container.PostConfigure<GrpcServiceOptions>(
            grpc => grpc.CompressionProviders = [new GzipRequests(options.Limits.RequestBytes + OverheadBytes)]);

        _relay = new LeaderRelay(services, time);
        var edge = new GrpcEdge(services, _relay, time, metrics, mustStop);
        var all = new GrpcServices(services, new GrpcCalls(services, time), _relay, time, options.Limits);
        var handlers = all.BindAll(new InProcessHandlers(edge));
        InProcess = new InProcessCalls(handlers);
        Direct = new DirectMethods(all.Kv, edge, loggers.CreateLogger("Quorate.Server"));
        Protocol.KV.BindService(Direct, all.Kv);
        Protocol.Lease.BindService(Direct, all.Leases);
        _gateway = new Lazy<JsonGateway>(() => new JsonGateway(
            all.BindAll(new GatewayMethods(handlers)), options.Limits.RequestBytes + OverheadBytes, loggers));

        // One for all calls: otherwise one is made, by reflection, for each.
        var wire = new WireMethods(all, edge);
        _container = container.AddSingleton(wire).AddSingleton<IServiceMethodProvider<WireMethods>>(wire)
            .BuildServiceProvider();

        var app = new ApplicationBuilder(_container);
        app.UseRouting();
        app.UseEndpoints(Map);
        _pipeline = app.Build();
    }

    /// <summary>The same services for callers in this process.</summary>
    public CallInvoker InProcess { get; }

    /// <summary>The most frequent calls, for a listener of our own.</summary>
    public DirectMethods Direct { get; }

    /// <summary>The same services in JSON; made for the first caller.</summary>
    public JsonGateway Gateway => _gateway.Value;

    /// <summary>Every method that is served.</summary>
    public IReadOnlyList<IMethod> Methods => _served;

    /// <summary>Whether a request speaks gRPC.</summary>
    public static bool IsSpokenBy(HttpRequest request) =>
        request.ContentType?.StartsWith("application/grpc", StringComparison.OrdinalIgnoreCase) == true;

    /// <summary>Answers one call.</summary>
    public Task HandleAsync(HttpContext http)
    {
        // All of them are there once: no call needs a scope of its own.
        http.RequestServices = _container;

        // Routing is left what is not simply a call of one of our methods.
        var request = http.Request;
        var serve = HttpMethods.IsPost(request.Method) && _methods.TryGetValue(request.Path.Value ?? "", out var method)
            ? method
            : _pipeline;
        return request.Headers.GrpcEncoding.Count > 0 ? GzipRequests.ServeAsync(http, serve) : serve(http);
    }

    /// <summary>Answers one call out of the pipeline of a host.</summary>
    public async Task HandleForHostAsync(HttpContext http)
    {
        // It has services of its own, and has already routed the call to here.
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
        return _container.DisposeAsync();
    }

    private void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGrpcService<WireMethods>();
        foreach (var endpoint in routes.DataSources.SelectMany(static source => source.Endpoints))
        {
            if (endpoint.Metadata.GetMetadata<GrpcMethodMetadata>() is { } known)
            {
                _methods.Add(known.Method.FullName, endpoint.RequestDelegate!);
                _served.Add(known.Method);
            }
        }
    }
}
