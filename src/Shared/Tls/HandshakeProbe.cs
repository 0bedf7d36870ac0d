using System.ComponentModel;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;

namespace Shared;

/// <summary>
/// Tests a certificate by responding to a ClientHello with it, in memory. The TLS library applies its own policy on
/// keys and signatures only in a handshake, so a certificate that loads may still be unusable.
/// </summary>
internal static class HandshakeProbe
{
    /// <summary>Returns why handshakes with this certificate would fail, or null.</summary>
    public static string? Run(
        SslStreamCertificateContext certificate, SslProtocols versions = SslProtocols.None,
        CipherSuitesPolicy? suites = null)
    {
        var leaf = certificate.TargetCertificate;
        if (CertificateRules.CheckStrength(leaf, isAnchor: leaf.Subject == leaf.Issuer) is { } weak)
        {
            return weak.Message;
        }

        using var client = new Flight([]);
        var error = client.Run(tls => tls.AuthenticateAsClient(new SslClientAuthenticationOptions
        {
            TargetHost = "localhost",
            EnabledSslProtocols = versions,
            CipherSuitesPolicy = suites,
            AllowTlsResume = false,
        }));
        using var server = new Flight(client.ToArray());
        return error ?? server.Run(tls => tls.AuthenticateAsServer(new SslServerAuthenticationOptions
        {
            ServerCertificateContext = certificate,
            EnabledSslProtocols = versions,
            CipherSuitesPolicy = suites,
            AllowTlsResume = false,
        }));
    }

    /// <summary>
    /// The stream for one side of the handshake. Reads return the given input, and writes are collected.
    /// </summary>
    private sealed class Flight(byte[] input) : MemoryStream
    {
        private ReadOnlyMemory<byte> _unread = input;
        private bool _awaitsResponse;

        public override int Read(byte[] buffer, int offset, int count)
        {
            _awaitsResponse = _unread.IsEmpty;
            count = Math.Min(count, _unread.Length);
            _unread[..count].CopyTo(buffer.AsMemory(offset));
            _unread = _unread[count..];
            return count;
        }

        // Runs one side of the handshake. Returns the error if that side fails before it waits for the other side's
        // response, and null otherwise.
        public string? Run(Action<SslStream> authenticate)
        {
            try
            {
                using var tls = new SslStream(this, leaveInnerStreamOpen: true);
                authenticate(tls);
                return null;
            }
            catch (Exception fault) when (fault is IOException or AuthenticationException or CryptographicException
                or Win32Exception or NotSupportedException)
            {
                return _awaitsResponse ? null : $"a test handshake failed ({fault.GetBaseException().Message})";
            }
        }
    }
}
