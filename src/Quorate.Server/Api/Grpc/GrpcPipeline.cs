using System.Diagnostics;
using Grpc.AspNetCore.Server;
using Grpc.AspNetCore.Server.Model;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Quorate.Server.Api.Grpc.Marshalling;

namespace Quorate.Server.Api.Grpc;

/// <summary>
/// Runs the ASP.NET Core gRPC request pipeline without a web host. Unknown methods get UNIMPLEMENTED.
/// </summary>
internal sealed class GrpcPipeline : IAsyncDisposable
{
    private readonly ServiceProvider _container;
    private readonly RequestDelegate _routed;
    private readonly Dictionary<string, RequestDelegate> _methods = new(StringComparer.Ordinal);
    private readonly List<IMethod> _served = [];

    /// <param name="wire">The methods. Registered as a singleton, so that no instance is created per call.</param>
    /// <param name="messageBytesMax">The size of the largest request.</param>
    /// <param name="loggers">Logs unexpected exceptions.</param>
    public GrpcPipeline(WireMethods wire, int messageBytesMax, ILoggerFactory loggers)
    {
        var container = new ServiceCollection();
        container.AddSingleton(loggers);
        container.AddSingleton(typeof(ILogger<>), typeof(Logger<>));
        container.AddSingleton(static _ => new DiagnosticListener("Quorate.Server"));
        container.AddRouting();
        container.AddGrpc(grpc => (grpc.MaxReceiveMessageSize, grpc.MaxSendMessageSize) = (messageBytesMax, null));

        // Replace gRPC's default compression providers, which do not limit the decompressed size of a request.
        container.PostConfigure<GrpcServiceOptions>(
            grpc => grpc.CompressionProviders = [new GzipRequests(messageBytesMax)]);
        _container = container.AddSingleton(wire).AddSingleton<IServiceMethodProvider<WireMethods>>(wire)
            .BuildServiceProvider();
        var app = new ApplicationBuilder(_container);
        app.UseRouting();
        app.UseEndpoints(Map);
        _routed = app.Build();
    }

    /// <summary>Every method that is served.</summary>
    public IReadOnlyList<IMethod> Methods => _served;

    /// <summary>Handles one call.</summary>
    public Task HandleAsync(HttpContext http)
    {
        // All services are singletons, so calls need no scope.
        http.RequestServices = _container;

        // A POST to a known method skips routing.
        var request = http.Request;
        var serve = HttpMethods.IsPost(request.Method) && _methods.TryGetValue(request.Path.Value ?? "", out var method)
            ? method
            : _routed;
        return request.Headers.GrpcEncoding.Count > 0 ? GzipRequests.ServeAsync(http, serve) : serve(http);
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _container.DisposeAsync();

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
