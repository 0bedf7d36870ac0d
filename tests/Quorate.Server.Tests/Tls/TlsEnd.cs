using System.Net;
using System.Net.Sockets;
using Quorate.Server.Tests.Nodes;

namespace Quorate.Server.Tests.Tls;

/// <summary>One peer in a TLS handshake test: its <c>TlsContext</c> and its log output.</summary>
internal sealed class TlsEnd
{
    /// <summary>Limits with a long timeout, so that handshakes do not time out on a slow machine.</summary>
    public static readonly HandshakeLimits Patient = new() { Timeout = TimeSpan.FromMinutes(2) };

    public TlsEnd(TlsOptions options, HandshakeLimits? limits = null, SelfSignedCertificate? selfSigned = null)
    {
        Assert.Empty(options.Faults(TlsRole.Peer, []));
        Context = new TlsContext(
            TlsRole.Peer, options, Log.CreateLogger(), TimeProvider.System, selfSigned, limits ?? Patient);
    }

    public TestLog Log { get; } = new();

    public TlsContext Context { get; }

    public static TlsOptions Options(TestCertificate? certificate, TestCertificates? trusted = null) =>
        new() { CertFile = certificate?.CertFile, KeyFile = certificate?.KeyFile, TrustedCaFile = trusted?.CaFile };

    /// <summary>Both ends of a loopback connection.</summary>
    public static async Task<(NetworkStream Server, NetworkStream Client)> PairAsync()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var client = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await client.ConnectAsync(listener.LocalEndpoint);
        var server = await listener.AcceptSocketAsync();
        server.NoDelay = true;
        return (new NetworkStream(server, ownsSocket: true), new NetworkStream(client, ownsSocket: true));
    }

    /// <summary>Runs a handshake with a client, and returns each side's failure.</summary>
    public async Task<(TlsFailure? Server, TlsFailure? Client)> AcceptAsync(
        TlsEnd client, string host = "127.0.0.1", string from = "127.0.0.1")
    {
        var (serverStream, clientStream) = await PairAsync();
        await using (serverStream)
        await using (clientStream)
        {
            var remote = new IPEndPoint(IPAddress.Parse(from), 1);
            var accepting = FailureOfAsync(Context.AcceptAsync(serverStream, remote, default), serverStream);
            var connecting = FailureOfAsync(client.Context.ConnectAsync(clientStream, host, default), clientStream);
            return (await accepting, await connecting);
        }
    }

    public static async Task<TlsFailure?> FailureOfAsync(Task handshake, NetworkStream stream)
    {
        try
        {
            await handshake;
            return null;
        }
        catch (TlsException failed)
        {
            // Shut down only the sending side. Closing the socket would reset the connection, and the other side could
            // miss data that was already sent.
            stream.Socket.Shutdown(SocketShutdown.Send);
            return failed.Failure;
        }
    }
}
