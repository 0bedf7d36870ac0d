using System.Net;
using System.Numerics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Quorate.Cli.Certs;

/// <summary>Signs node and client certificates. It works in memory and does not own the key.</summary>
internal sealed class CertificateAuthority(X509Certificate2 certificate, AsymmetricAlgorithm key)
{
    private static readonly TimeSpan AuthorityLifetime = TimeSpan.FromDays(3650);

    // Certificates are backdated by this much, so that a machine whose clock is behind accepts them at once.
    private static readonly TimeSpan Backdating = TimeSpan.FromHours(1);
    private static readonly Oid ServerAuthentication = new("1.3.6.1.5.5.7.3.1");
    private static readonly Oid ClientAuthentication = new("1.3.6.1.5.5.7.3.2");

    public static AsymmetricAlgorithm NewKey() => ECDsa.Create(ECCurve.NamedCurves.nistP256);

    /// <summary>
    /// Creates the self-signed certificate of a CA. Its name is derived from the key, so two CAs never share a name,
    /// and a new certificate for the same key still validates everything that the key has signed.
    /// </summary>
    public static X509Certificate2 SelfSign(AsymmetricAlgorithm key, DateTimeOffset now)
    {
        var identifier = new X509SubjectKeyIdentifierExtension(new PublicKey(key), critical: false);
        var name = NameOf($"Quorate CA {identifier.SubjectKeyIdentifier![..8]}");
        var request = new CertificateRequest(name, new PublicKey(key), HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(
            certificateAuthority: true, hasPathLengthConstraint: true, pathLengthConstraint: 0, critical: true));
        request.CertificateExtensions.Add(
            new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, critical: true));
        request.CertificateExtensions.Add(identifier);
        request.CertificateExtensions.Add(
            X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(identifier));
        return request.Create(name, SignerOf(key), now - Backdating, now + AuthorityLifetime, SerialNumbers.New());
    }

    /// <summary>Whether a certificate names this CA as its issuer.</summary>
    public static bool IsIssuer(X509Certificate2 authority, X509Certificate2 issued) =>
        issued.Issuer == authority.Subject
        && (issued.Extensions.OfType<X509AuthorityKeyIdentifierExtension>().FirstOrDefault()?.KeyIdentifier
                is not { } wanted
            || KeyIdentifierOf(authority) is not { } own
            || wanted.Span.SequenceEqual(own.SubjectKeyIdentifierBytes.Span));

    /// <summary>The host names and addresses that a certificate is valid for.</summary>
    public static IReadOnlyList<string> HostsOf(X509Certificate2 issued) =>
    [
        .. issued.Extensions.OfType<X509SubjectAlternativeNameExtension>().SelectMany(
            names => names.EnumerateDnsNames().Concat(names.EnumerateIPAddresses().Select(ip => ip.ToString()))),
    ];

    /// <summary>Issues a certificate, which never outlives the CA.</summary>
    public X509Certificate2 Issue(
        CertificateSubject subject, PublicKey publicKey, DateTimeOffset now, TimeSpan lifetime, byte[] serial)
    {
        var request = new CertificateRequest(NameOf(subject.CommonName), publicKey, HashAlgorithmName.SHA256);
        var extensions = request.CertificateExtensions;
        var isRsa = publicKey.Oid.FriendlyName == "RSA";
        extensions.Add(X509BasicConstraintsExtension.CreateForEndEntity(critical: true));
        extensions.Add(new X509KeyUsageExtension(
            X509KeyUsageFlags.DigitalSignature | (isRsa ? X509KeyUsageFlags.KeyEncipherment : 0), critical: true));
        extensions.Add(new X509EnhancedKeyUsageExtension(
            subject.IsNode ? [ServerAuthentication, ClientAuthentication] : [ClientAuthentication], critical: false));
        extensions.Add(new X509SubjectKeyIdentifierExtension(publicKey, critical: false));
        extensions.Add(Identifier());
        if (subject.IsNode)
        {
            extensions.Add(AlternativeNames(subject.Hosts.Union(CertificateSubject.Loopback)));
        }

        var remaining = new DateTimeOffset(certificate.NotAfter) - now;
        var expiry = now + (lifetime < remaining ? lifetime : remaining);
        return request.Create(certificate.SubjectName, SignerOf(key), now - Backdating, expiry, serial);
    }

    /// <summary>Signs a revocation list, which is valid for as long as the CA.</summary>
    public byte[] Sign(CertificateRevocationListBuilder list, BigInteger number, DateTimeOffset now) => list.Build(
        certificate.SubjectName, SignerOf(key), number, certificate.NotAfter, HashAlgorithmName.SHA256, Identifier(),
        now - Backdating);

    private X509AuthorityKeyIdentifierExtension Identifier()
    {
        var hasIdentifier = KeyIdentifierOf(certificate) is not null;
        return X509AuthorityKeyIdentifierExtension.CreateFromCertificate(
            certificate, includeKeyIdentifier: hasIdentifier, includeIssuerAndSerial: !hasIdentifier);
    }

    private static X509SubjectKeyIdentifierExtension? KeyIdentifierOf(X509Certificate2 authority) =>
        authority.Extensions.OfType<X509SubjectKeyIdentifierExtension>().FirstOrDefault();

    private static X509Extension AlternativeNames(IEnumerable<string> hosts)
    {
        var names = new SubjectAlternativeNameBuilder();
        foreach (var host in hosts)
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

        return names.Build();
    }

    private static X500DistinguishedName NameOf(string commonName)
    {
        var name = new X500DistinguishedNameBuilder();
        name.AddCommonName(commonName);
        return name.Build();
    }

    private static X509SignatureGenerator SignerOf(AsymmetricAlgorithm key) => key is RSA rsa
        ? X509SignatureGenerator.CreateForRSA(rsa, RSASignaturePadding.Pkcs1)
        : X509SignatureGenerator.CreateForECDsa((ECDsa)key);
}
