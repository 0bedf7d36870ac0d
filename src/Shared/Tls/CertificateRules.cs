using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using static Shared.TlsText;

namespace Shared;

/// <summary>Checks of a single certificate, by the rules of Go's crypto/x509. Each returns null if it passes.</summary>
internal static class CertificateRules
{
    /// <summary>The extended key usage of a TLS server.</summary>
    public const string ServerAuth = "1.3.6.1.5.5.7.3.1";

    /// <summary>The extended key usage of a TLS client.</summary>
    public const string ClientAuth = "1.3.6.1.5.5.7.3.2";

    private const string AnyUsage = "2.5.29.37.0", Rsa = "1.2.840.113549.1.1.1", RsaPss = "1.2.840.113549.1.1.10";
    private const int RsaBitsMin = 1024;

    // SHA-256, SHA-384 and SHA-512 with RSA, with ECDSA and as the hash of RSA-PSS; and Ed25519.
    private static readonly string[] StrongAlgorithms =
    [
        "1.2.840.113549.1.1.11", "1.2.840.113549.1.1.12", "1.2.840.113549.1.1.13",
        "1.2.840.10045.4.3.2", "1.2.840.10045.4.3.3", "1.2.840.10045.4.3.4",
        "2.16.840.1.101.3.4.2.1", "2.16.840.1.101.3.4.2.2", "2.16.840.1.101.3.4.2.3",
        "1.3.101.112",
    ];

    /// <summary>
    /// Whether two certificates have identical bytes. <see cref="X509Certificate.Equals(object)"/> compares only the
    /// issuer and the serial number.
    /// </summary>
    public static bool AreSame(X509Certificate2 one, X509Certificate2 other) =>
        one.RawDataMemory.Span.SequenceEqual(other.RawDataMemory.Span);

    /// <summary>The subject key identifier in hexadecimal, or null.</summary>
    public static string? KeyIdOf(X509Certificate2 certificate) =>
        certificate.Extensions.OfType<X509SubjectKeyIdentifierExtension>().FirstOrDefault()?.SubjectKeyIdentifier;

    /// <summary>The authority key identifier in hexadecimal, or null.</summary>
    public static string? IssuerKeyIdOf(X509Certificate2 certificate) =>
        certificate.Extensions.OfType<X509AuthorityKeyIdentifierExtension>().FirstOrDefault()?.KeyIdentifier is { } id
            ? Convert.ToHexString(id.Span)
            : null;

    /// <summary>Checks the validity period.</summary>
    public static CertificateError? CheckDates(X509Certificate2 certificate, DateTimeOffset now) =>
        now > certificate.NotAfter
            ? new(CertificateProblem.Expired, certificate, $"expired at {Date(certificate.NotAfter)}")
        : now < certificate.NotBefore
            ? new(CertificateProblem.NotYetValid, certificate,
                $"is not yet valid: it starts at {Date(certificate.NotBefore)}; check the clocks")
        : null;

    /// <summary>
    /// Checks the extended key usage, if present. A CA's usage also restricts the certificates that it issues.
    /// </summary>
    public static CertificateError? CheckUsage(X509Certificate2 certificate, string usage) =>
        certificate.Extensions.OfType<X509EnhancedKeyUsageExtension>().All(
            allowed => allowed.EnhancedKeyUsages.Cast<Oid>().Any(oid => oid.Value == usage || oid.Value == AnyUsage))
            ? null
            : new(CertificateProblem.KeyUsage, certificate, "has the wrong key usage: it is not valid for "
                + (usage == ServerAuth ? "server authentication (serverAuth)" : "client authentication (clientAuth)"));

    /// <summary>
    /// Checks the key size and the signature algorithm. A trust anchor's own signature does not matter.
    /// </summary>
    public static CertificateError? CheckStrength(X509Certificate2 certificate, bool isAnchor)
    {
        try
        {
            var algorithm = certificate.SignatureAlgorithm;
            var problem = certificate.GetKeyAlgorithm() == Rsa && RsaBitsOf(certificate) is < RsaBitsMin and var bits
                    ? $"has an insecure RSA key of {bits} bits; reissue it with at least 2048"
                : !isAnchor
                    && !StrongAlgorithms.Contains(algorithm.Value == RsaPss ? PssHashOf(certificate) : algorithm.Value)
                    ? $"has an insecure signature ({algorithm.FriendlyName ?? algorithm.Value}); sign it with SHA-256"
                : null;
            return problem is null ? null : new(CertificateProblem.Invalid, certificate, problem);
        }
        catch (AsnContentException)
        {
            return new(CertificateProblem.Invalid, certificate, "has a malformed key or signature algorithm");
        }
    }

    private static long RsaBitsOf(X509Certificate2 certificate) =>
        new AsnReader(certificate.GetPublicKey(), AsnEncodingRules.BER).ReadSequence().ReadInteger().GetBitLength();

    // Returns the hash algorithm of an RSA-PSS signature (RFC 4055, 3.1), or null for the default, SHA-1.
    private static string? PssHashOf(X509Certificate2 certificate)
    {
        var fields = new AsnReader(certificate.RawDataMemory, AsnEncodingRules.BER).ReadSequence();
        fields.ReadEncodedValue();
        var algorithm = fields.ReadSequence();
        algorithm.ReadObjectIdentifier();
        var (parameters, hash) = (algorithm.ReadSequence(), new Asn1Tag(TagClass.ContextSpecific, 0));
        return parameters.HasData && parameters.PeekTag().HasSameClassAndValue(hash)
            ? parameters.ReadSequence(hash).ReadSequence().ReadObjectIdentifier()
            : null;
    }
}
