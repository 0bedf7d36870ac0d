using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Shared;

/// <summary>
/// Supports a CA that was renewed with the same key. A certificate may name its issuer's serial number, which a renewal
/// changes. Go ignores that number, but OpenSSL then finds no issuer. See docs/adr/0039-one-certificate-verifier.md.
/// </summary>
internal static class RenewedAuthority
{
    /// <summary>The issuer's serial number that a certificate names, if it differs from the actual one.</summary>
    public static byte[]? FindOtherSerial(X509Certificate2 issued, X509Certificate2 issuer) =>
        issued.Extensions.OfType<X509AuthorityKeyIdentifierExtension>().FirstOrDefault()?.SerialNumber
            is { IsEmpty: false } named && !named.Span.SequenceEqual(issuer.SerialNumberBytes.Span)
            ? named.ToArray()
            : null;

    /// <summary>
    /// Copies a trusted CA's subject, public key and constraints to a certificate with another serial number. A new
    /// root signs the copy and nothing else, because its key is discarded. The caller disposes both certificates.
    /// </summary>
    public static (X509Certificate2 Copy, X509Certificate2 Root) CrossSign(
        X509Certificate2 authority, byte[] serial, DateTimeOffset now)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var root = new CertificateRequest(authority.IssuerName, key, HashAlgorithmName.SHA256);
        var (rootId, rootSerial) = (RandomNumberGenerator.GetBytes(20), RandomNumberGenerator.GetBytes(16));
        rootSerial[0] = 1;
        root.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        root.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(rootId, critical: false));

        var copy = new CertificateRequest(authority.SubjectName, authority.PublicKey, HashAlgorithmName.SHA256);
        copy.CertificateExtensions.Add(
            X509AuthorityKeyIdentifierExtension.Create(rootId, authority.IssuerName, rootSerial));
        foreach (var one in authority.Extensions.Where(static one => one is not X509AuthorityKeyIdentifierExtension))
        {
            copy.CertificateExtensions.Add(one);
        }

        return (Sign(copy, serial), Sign(root, rootSerial));

        X509Certificate2 Sign(CertificateRequest request, byte[] number) => request.Create(
            authority.IssuerName, X509SignatureGenerator.CreateForECDsa(key), now.AddDays(-1), now.AddDays(1), number);
    }
}
