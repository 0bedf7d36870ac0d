using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;

namespace Quorate.Client.Tests.Security;

/// <summary>An HTTP/1.1 server on loopback that records its requests. With a certificate, it uses TLS.</summary>
internal sealed class ScriptedServer : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly SslStreamCertificateContext? _certificate;

    public ScriptedServer(TestCertificate? certificate = null)
    {
        _certificate = certificate?.Context;
        _listener.Start();
        Url = $"{(certificate is null ? "http" : "https")}://{_listener.LocalEndpoint}";
        _ = AcceptAsync();
    }

    public string Url { get; }

    /// <summary>Where every POST is redirected; null to accept it.</summary>
    public string? RedirectsTo { get; init; }

    /// <summary>The server returns a member list with one member. This is that member's client URL.</summary>
    public string Member { get; init; } = "";

    /// <summary>The request line and headers of each request.</summary>
    public ConcurrentQueue<string> Requests { get; } = new();

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync()
    {
        while (true)
        {
            _ = ServeAsync(await _listener.AcceptTcpClientAsync());
        }
    }

    private async Task ServeAsync(TcpClient client)
    {
        await using Stream stream = _certificate is null ? client.GetStream() : new SslStream(client.GetStream());
        if (stream is SslStream tls)
        {
            await tls.AuthenticateAsServerAsync(
                new SslServerAuthenticationOptions { ServerCertificateContext = _certificate });
        }

        using var reader = new StreamReader(stream);
        var request = "";
        while (await reader.ReadLineAsync() is { Length: > 0 } line)
        {
            request += line + "\n";
        }

        Requests.Enqueue(request);
        var body = $$"""{"members":[{"clientUrls":["{{Member}}"]}]}""";
        var status = RedirectsTo is not null && request.StartsWith("POST", StringComparison.Ordinal)
            ? $"307 Temporary Redirect\r\nLocation: {RedirectsTo}/leader/step-down"
            : "200 OK";
        await stream.WriteAsync(Encoding.ASCII.GetBytes(
            $"HTTP/1.1 {status}\r\nConnection: close\r\nContent-Length: {body.Length}\r\n\r\n{body}"));
        await reader.ReadToEndAsync();
    }
}
