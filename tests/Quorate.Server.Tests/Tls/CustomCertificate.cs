using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Quorate.Server.Tests.Tls;

/// <summary>
/// A certificate whose key, issuer, dates and hash algorithm the test chooses. It has no key identifier extensions.
/// </summary>
internal sealed record CustomCertificate(X509Certificate2 Certificate, ECDsa Key)
{
    public static X509Extension Ca => X509BasicConstraintsExtension.CreateForCertificateAuthority();

    public string Pem => Certificate.ExportCertificatePem() + "\n";

    /// <summary>Creates a certificate that is valid for 127.0.0.1. Without an issuer it is self-signed.</summary>
    public static CustomCertificate Create(
        string subject, CustomCertificate? issuer, X509Extension? extension = null, ECDsa? key = null, int days = 30,
        bool sha1 = false, byte[]? serial = null)
    {
        key ??= ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(extension ?? X509BasicConstraintsExtension.CreateForEndEntity());
        var (signer, now) = (issuer?.Key ?? key, DateTimeOffset.UtcNow);
        return new(
            request.Create(
                issuer?.Certificate.SubjectName ?? request.SubjectName,
                sha1 ? new Sha1Signer(signer) : X509SignatureGenerator.CreateForECDsa(signer), now.AddDays(-9),
                now.AddDays(days), serial ?? RandomNumberGenerator.GetBytes(8)),
            key);
    }

    // Signs certificates with SHA-1, which .NET's built-in signature generator does not allow.
    private sealed class Sha1Signer(ECDsa key) : X509SignatureGenerator
    {
        public override byte[] GetSignatureAlgorithmIdentifier(HashAlgorithmName hashAlgorithm) =>
            Convert.FromHexString("300906072A8648CE3D0401");

        public override byte[] SignData(byte[] data, HashAlgorithmName hashAlgorithm) =>
            key.SignData(data, HashAlgorithmName.SHA1, DSASignatureFormat.Rfc3279DerSequence);

        protected override PublicKey BuildPublicKey() => new(key);
    }
}
