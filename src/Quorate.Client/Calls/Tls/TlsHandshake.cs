using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;

namespace Quorate.Client.Calls.Tls;

/// <summary>One TLS handshake with a member, and the explanation if it fails.</summary>
internal sealed partial class TlsHandshake(EndpointAddress address, TlsSettings settings)
{
    private readonly X509Certificate2Collection _authorities = settings.Authorities.Get();
    private readonly SslStreamCertificateContext? _identity = settings.Identity.Get();
    private readonly string _host = settings.Options.ServerName ?? address.Url.IdnHost;
    private string? _rejection;

    /// <summary>Performs the TLS handshake on a connection, and closes the connection if that fails.</summary>
    /// <exception cref="TlsFailure">One side rejected the other.</exception>
    /// <exception cref="NoResponseException">The connection broke, or the other side does not use TLS.</exception>
    public async Task<SslStream> RunAsync(
        Stream connection, SslApplicationProtocol protocol, CancellationToken cancellationToken)
    {
        var stream = new SslStream(connection);
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = _host,
            ApplicationProtocols = [protocol],
            ClientCertificateContext = _identity,
            CertificateChainPolicy = ChainVerifier.OfflinePolicy(),
            RemoteCertificateValidationCallback = (_, certificate, chain, _) => AcceptServer(certificate, chain),

            // A resumed session would keep using a certificate that has been replaced.
            AllowTlsResume = false,
        };
        try
        {
            await stream.AuthenticateAsClientAsync(options, cancellationToken).ConfigureAwait(false);
            return stream;
        }
        catch (Exception e)
        {
            await stream.DisposeAsync().ConfigureAwait(false);
            if (e is not (AuthenticationException or IOException))
            {
                throw;
            }

            // AcceptServer sets this if the client rejected the server. A TLS alert means that the server rejected the
            // client.
            if (_rejection is not null)
            {
                throw new TlsFailure(_rejection);
            }

            throw AlertOf(e) is not null ? ExplainRejection(e) : new NoResponseException(e);
        }
    }

    /// <summary>
    /// Builds the error for a member that sent a TLS alert, or closed the connection right after the handshake.
    /// </summary>
    public TlsFailure ExplainRejection(Exception? cause)
    {
        var alert = AlertOf(cause);
        var own = _identity?.TargetCertificate;
        var message = alert switch
        {
            "protocol version" or "insufficient security" or "no application protocol" or "internal error"
                or "unrecognized name" => "the server rejected the TLS handshake",
            "handshake failure" =>
                "the server rejected the TLS handshake; it may require a client certificate or other cipher suites",
            // Any other alert, or a close without one, is taken to be about the client certificate.
            _ when own is null => "the server requires a client certificate",
            _ => $"the server rejected the client certificate \"{own.Subject}\""
                + (DescribeInvalidDates(own) is { } dates ? $", which {dates}"
                    : $"; check that it trusts the issuer \"{own.Issuer}\" and has not revoked the certificate"),
        };
        return new TlsFailure(alert is null ? message : $"{message} (TLS alert: {alert})")
        {
            IsInferred = alert is null,
        };
    }

    // .NET reports an alert only as text: OpenSSL's "tlsv1 alert unknown ca", or "TLS alert: 'UnknownCA'" on Windows.
    private static string? AlertOf(Exception? error)
    {
        if (error is null)
        {
            return null;
        }

        var alert = Alert().Match(error.Message);
        return alert.Success ? alert.Groups[1].Value : AlertOf(error.InnerException);
    }

    [GeneratedRegex(@"\balert:? '?([A-Za-z][A-Za-z ]*)")]
    private static partial Regex Alert();

    private static string? DescribeInvalidDates(X509Certificate2 certificate) =>
        certificate.NotAfter < DateTime.Now ? $"expired at {certificate.NotAfter.ToUniversalTime():u}"
        : certificate.NotBefore > DateTime.Now ? $"is not valid until {certificate.NotBefore.ToUniversalTime():u}"
        : null;

    // The validation callback can return only a boolean, so this keeps the reason for the handshake's error.
    private bool AcceptServer(X509Certificate? certificate, X509Chain? chain)
    {
        if (settings.Options.InsecureSkipVerify)
        {
            return true;
        }

        _rejection = Check(certificate as X509Certificate2, chain);
        return _rejection is null;
    }

    // Returns why the server's certificate is rejected, or null.
    private string? Check(X509Certificate2? certificate, X509Chain? chain)
    {
        if (certificate is null || chain is null)
        {
            return "the server sent no certificate";
        }

        var server = new PresentedCertificate(certificate, chain.ChainPolicy.ExtraStore);
        // Without configured authorities, null selects the system's trusted roots.
        var verifier = new ChainVerifier(
            _authorities.Count > 0 ? _authorities : null, [CertificateRules.ServerAuth], DateTimeOffset.UtcNow);
        if (verifier.Verify(server) is { } error)
        {
            return $"the server's {error.Message}";
        }

        if (server.IsFor(_host))
        {
            return null;
        }

        // Host names are matched only against the subject alternative names (SANs).
        return server.HasSans
            ? $"the server's certificate is valid for {server.Hosts}, not for {_host}"
            : $"the server's certificate is not valid for {_host}: {server.SansText}";
    }
}
