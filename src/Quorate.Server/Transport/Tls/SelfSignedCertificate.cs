using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.Extensions.Logging;
using Quorate.Storage;

namespace Quorate.Server;

/// <summary>The certificate of <see cref="TlsOptions.AutoTls"/>.</summary>
/// <param name="Directory">Where it is kept; null for a node that stores nothing.</param>
/// <param name="Hosts">The names and addresses that it is for.</param>
internal sealed record SelfSignedCertificate(string? Directory, IReadOnlyList<string> Hosts)
{
    /// <summary>Loads the stored certificate, or generates one if it is missing, damaged or about to expire.</summary>
    /// <exception cref="IOException">It cannot be stored.</exception>
    public SslStreamCertificateContext Open(TlsRole role, int years, DateTimeOffset now, ILogger logger)
    {
        var (certPath, keyPath) = (Path.Join(Directory, "cert.pem"), Path.Join(Directory, "key.pem"));
        if (Directory is not null && TryLoad(certPath, keyPath) is { } stored
            && CertificateExpiry.Of(role.AutoFlag, stored.TargetCertificate).Warning(now) is null)
        {
            return stored;
        }

        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = Request(key).CreateSelfSigned(now.AddMinutes(-5), now.AddDays(365.0 * years));
        TlsFile certFile = new(role.AutoFlag, certPath, Encoding.ASCII.GetBytes(certificate.ExportCertificatePem()));
        TlsFile keyFile = new(role.AutoFlag, keyPath, Encoding.ASCII.GetBytes(key.ExportPkcs8PrivateKeyPem()));
        if (Directory is not null)
        {
            // This may create the data directory, which only its owner may read.
            new RealFileSystem().CreateDirectory(Directory);
            Store(keyFile);
            Store(certFile);
        }

        logger.CertificateGenerated(role.Name, TlsText.Date(certificate.NotAfter));
        return CertificateFiles.LoadKeyPair(certFile, keyFile);
    }

    private static SslStreamCertificateContext? TryLoad(string certPath, string keyPath)
    {
        try
        {
            return CertificateFiles.LoadKeyPair(TlsFile.Read("", certPath), TlsFile.Read("", keyPath));
        }
        catch (IOException)
        {
            return null;
        }
    }

    // There is no fsync: files that a crash has damaged are replaced at the next startup.
    private static void Store(TlsFile file)
    {
        try
        {
            var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write };
            if (!OperatingSystem.IsWindows())
            {
                options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
            }

            using var stream = new FileStream(file.Path, options);
            stream.Write([.. file.Bytes, (byte)'\n']);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            throw file.Error($"cannot be written: {fault.Message.TrimEnd('.')}");
        }
    }

    private CertificateRequest Request(ECDsa key)
    {
        var names = new SubjectAlternativeNameBuilder();
        foreach (var host in Hosts.DefaultIfEmpty("localhost").Distinct())
        {
            if (IPAddress.TryParse(host, out var address))
            {
                names.AddIpAddress(address);
            }
            else
            {
                names.AddDnsName(host);
            }
        }

        return new CertificateRequest("O=Quorate", key, HashAlgorithmName.SHA256)
        {
            CertificateExtensions =
            {
                names.Build(),
                X509BasicConstraintsExtension.CreateForEndEntity(),
                new X509EnhancedKeyUsageExtension(
                    [new(CertificateRules.ServerAuth), new(CertificateRules.ClientAuth)], critical: false),
            },
        };
    }
}
