using System.Collections.Concurrent;
using System.Net;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Quorate.Protocol;
using Quorate.Server.Api.Grpc;
using Quorate.Server.Api.Http;
using Shared;

namespace Quorate.Server.Tests.Errors;

/// <summary>
/// Fails puts over gRPC, and member removals over HTTP, with a failure that the server's own code encodes. It supports
/// no write ids, so a write that is sent twice would be applied twice.
/// </summary>
internal sealed class FailingNode : KV.KVBase, IAsyncDisposable
{
    private readonly ConcurrentDictionary<string, Script> _scripts = new();
    private WebApplication _app = null!;

    public string GrpcUrl => _app.Urls.First();

    public string HttpUrl => _app.Urls.Last();

    public static async Task<FailingNode> StartAsync()
    {
        var (node, builder) = (new FailingNode(), WebApplication.CreateSlimBuilder());
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(static kestrel =>
        {
            kestrel.Listen(IPAddress.Loopback, 0, static listen => listen.Protocols = HttpProtocols.Http2);
            kestrel.Listen(IPAddress.Loopback, 0, static listen => listen.Protocols = HttpProtocols.Http1);
        });
        builder.Services.AddSingleton(node).AddGrpc();
        node._app = builder.Build();
        node._app.MapGrpcService<FailingNode>();
        node._app.MapDelete("/members/{name}", node.RemoveAsync);
        await node._app.StartAsync();
        return node;
    }

    /// <summary>Returns a new key or member name for which requests fail.</summary>
    /// <param name="failure">The failure.</param>
    /// <param name="isOlder">Whether to omit the trailer that older members do not send.</param>
    /// <param name="isOnce">Whether the second put succeeds.</param>
    public string Fail(Failure failure, bool isOlder = false, bool isOnce = false)
    {
        var name = $"n{Guid.NewGuid():N}";
        _scripts[name] = new(failure, isOlder, isOnce);
        return name;
    }

    public override Task<PutResponse> Put(PutRequest request, ServerCallContext context)
    {
        var key = request.Key.ToStringUtf8();
        if (!_scripts.TryGetValue(key, out var script) || (script.IsOnce && !_scripts.TryRemove(key, out _)))
        {
            return Task.FromResult(new PutResponse { Header = new() { Revision = 2 } });
        }

        var error = GrpcErrors.Of(script.Failure);
        throw new RpcException(
            error.Status, [.. error.Trailers.Where(trailer => !script.IsOlder || trailer.Key != ErrorTrailer.Name)]);
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private Task RemoveAsync(HttpContext http)
    {
        var error = ApiError.Of(_scripts[$"{http.Request.RouteValues["name"]}"].Failure);
        (http.Response.StatusCode, http.Response.ContentType) = (error.Status, "application/json");
        return http.Response.Body.WriteAsync(error.ToJson()).AsTask();
    }

    private sealed record Script(Failure Failure, bool IsOlder, bool IsOnce);
}
