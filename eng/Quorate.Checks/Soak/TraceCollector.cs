using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Quorate.Checks;

/// <summary>An OTLP/gRPC endpoint on loopback that counts the exports and discards them.</summary>
internal sealed class TraceCollector : IAsyncDisposable
{
    private static readonly byte[] EmptyGrpcMessage = new byte[5];
    private readonly WebApplication _server;
    private int _exports;

    public TraceCollector(int port)
    {
        Port = port;
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
            kestrel.Listen(IPAddress.Loopback, port, listener => listener.Protocols = HttpProtocols.Http2));
        PassiveLifetime.AddTo(builder.Services);
        _server = builder.Build();
        _server.Run(async context =>
        {
            await context.Request.Body.CopyToAsync(Stream.Null);
            context.Response.ContentType = "application/grpc";
            await context.Response.Body.WriteAsync(EmptyGrpcMessage);
            context.Response.AppendTrailer("grpc-status", "0");
            Interlocked.Increment(ref _exports);
        });
    }

    public int Port { get; }

    public int Exports => Volatile.Read(ref _exports);

    public Task StartAsync() => _server.StartAsync();

    public ValueTask DisposeAsync() => _server.DisposeAsync();
}
