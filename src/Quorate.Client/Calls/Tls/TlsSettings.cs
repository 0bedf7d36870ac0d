using System.Net.Security;
using System.Runtime.CompilerServices;
using System.Security.Cryptography.X509Certificates;

namespace Quorate.Client.Calls.Tls;

/// <summary>The certificates that <see cref="ClientTlsOptions"/> refer to, loaded and kept up to date.</summary>
internal sealed class TlsSettings
{
    // Clients with the same options object share the loaded certificates. A certificate path can therefore be a pipe,
    // which can be read only once.
    private static readonly ConditionalWeakTable<ClientTlsOptions, TlsSettings> Loaded = [];
    private static readonly ClientTlsOptions Defaults = new();

    private TlsSettings(ClientTlsOptions options)
    {
        Require(options is not { Certificate: not null, CertFile: not null }, "set Certificate or CertFile, not both");
        Require(options is not { KeyFile: not null, CertFile: null }, "a key file needs a certificate file");
        Require(options.Certificate is not { HasPrivateKey: false }, "the client certificate has no private key");
        Require(options.CaCertificates is not [], "CaCertificates is empty; use null for the system's trust store");
        Require(options.ServerName is not "", "the server name is empty; use null for the endpoint's host");
        Options = options;
        try
        {
            Authorities = new(
                files => [.. files.SelectMany(CertificateFiles.LoadCertificates), .. options.CaCertificates ?? []],
                Source("the CA file", options.CaFile));
            Identity = new(
                LoadIdentity,
                [.. Source("the certificate file", options.CertFile), .. Source("the key file", options.KeyFile)])
            {
                Test = static identity => HandshakeProbe.Run(identity!),
            };
        }
        catch (IOException invalid)
        {
            throw new ArgumentException(invalid.Message.TrimEnd('.'));
        }
    }

    public ClientTlsOptions Options { get; }

    /// <summary>The trusted certificates; empty for the system's trust store.</summary>
    public Reloading<X509Certificate2Collection> Authorities { get; }

    /// <summary>The client certificate and its chain, if there is one.</summary>
    public Reloading<SslStreamCertificateContext?> Identity { get; }

    /// <exception cref="ArgumentException">The options or their files are invalid.</exception>
    public static TlsSettings Of(ClientTlsOptions? options) =>
        Loaded.GetValue(options ?? Defaults, static options => new TlsSettings(options));

    private static void Require(bool condition, string error)
    {
        if (!condition)
        {
            throw new ArgumentException(error);
        }
    }

    private static (string, string)[] Source(string setting, string? path) => path is null ? [] : [(setting, path)];

    private SslStreamCertificateContext? LoadIdentity(TlsFile[] files)
    {
        if (files.Length > 0)
        {
            return CertificateFiles.LoadKeyPair(files[0], files[^1], Options.IntermediateCertificates);
        }

        if (Options.Certificate is { } own)
        {
            return OwnCertificate.CreateContext(own, Options.IntermediateCertificates ?? []);
        }

        return null;
    }
}
