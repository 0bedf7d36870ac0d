using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace Quorate.Load;

/// <summary>Opens connections to nodes, with TLS for <c>https</c> endpoints. Reads the certificates once.</summary>
internal sealed class Dialer
{
    private readonly SslApplicationProtocol _protocol;
    private readonly X509ChainPolicy? _trust;
    private readonly SslStreamCertificateContext? _certificate;

    public Dialer(LoadOptions options)
    {
        _protocol = options.IsGrpc ? SslApplicationProtocol.Http2 : SslApplicationProtocol.Http11;
        if (options.CaFile is not null)
        {
            _trust = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            };
            _trust.CustomTrustStore.ImportFromPemFile(options.CaFile);
        }

        if (options.CertFile is not null)
        {
            // A key loaded from PEM is ephemeral (in memory only), and Windows cannot use such a key for TLS. Work
            // around that by exporting the certificate and key as PKCS#12 and loading them again.
            using var pair = X509Certificate2.CreateFromPemFile(options.CertFile, options.KeyFile);
            _certificate = SslStreamCertificateContext.Create(
                X509CertificateLoader.LoadPkcs12(pair.Export(X509ContentType.Pkcs12), null), null, offline: true);
        }
    }

    /// <summary>Whether an exception means that a connection could not be opened or was lost.</summary>
    public static bool IsConnectionError(Exception e) =>
        e is SocketException or IOException or AuthenticationException or InvalidDataException;

    public async Task<Stream> ConnectAsync(string endpoint, CancellationToken cancellationToken)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        IDisposable owner = socket;
        try
        {
            await socket.ConnectAsync(Endpoint.Parse(endpoint), cancellationToken);
            if (!Endpoint.IsTls(endpoint))
            {
                return new NetworkStream(socket, ownsSocket: true);
            }

            var tls = new SslStream(new TlsTransport(socket));
            owner = tls;
            Endpoint.TryParse(endpoint, out var host, out _);
            await tls.AuthenticateAsClientAsync(
                new SslClientAuthenticationOptions
                {
                    TargetHost = host,
                    ApplicationProtocols = [_protocol],
                    CertificateChainPolicy = _trust?.Clone(),
                    ClientCertificateContext = _certificate,
                },
                cancellationToken);
            return tls;
        }
        catch
        {
            owner.Dispose();
            throw;
        }
    }
}
