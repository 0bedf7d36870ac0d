using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging;

namespace Quorate.Cli.Tests.Fakes;

/// <summary>A request as it came over the wire.</summary>
internal sealed record SeenRequest(string Method, string Target, string? ContentType, byte[] Body);

/// <summary>A node that returns scripted responses and records requests.</summary>
internal sealed class FakeNode : IAsyncDisposable
{
    private readonly WebApplication _app;

    private FakeNode(WebApplication app) => _app = app;

    public ConcurrentQueue<SeenRequest> Seen { get; } = new();

    public string Endpoint => new Uri(_app.Urls.First()).Authority;

    public static async Task<FakeNode> StartAsync(
        Func<SeenRequest, HttpResponse, Task> answer, SslStreamCertificateContext? certificate = null)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, port: 0, listener =>
        {
            if (certificate is not null)
            {
                listener.UseHttps(new TlsHandshakeCallbackOptions
                {
                    OnConnection = _ => new(new SslServerAuthenticationOptions
                    {
                        ServerCertificateContext = certificate,
                    }),
                });
            }
        }));
        var node = new FakeNode(builder.Build());
        node._app.Run(async context =>
        {
            var body = new MemoryStream();
            await context.Request.Body.CopyToAsync(body);
            var request = new SeenRequest(
                context.Request.Method,
                context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget,
                context.Request.ContentType,
                body.ToArray());
            node.Seen.Enqueue(request);
            await answer(request, context.Response);
        });
        await node._app.StartAsync();
        return node;
    }

    public static Task<FakeNode> StartAsync(int status, string body = "") => StartAsync((_, response) =>
    {
        response.StatusCode = status;
        response.Headers["Quorate-Revision"] = "17";
        response.Headers["Quorate-Term"] = "3";
        return response.WriteAsync(body);
    });

    public async ValueTask DisposeAsync() => await _app.DisposeAsync();
}
