using System.Formats.Asn1;
using System.Numerics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Quorate.Server;

/// <summary>
/// A certificate revocation list (CRL). As in etcd, its file is trusted like any other configuration, so the signature
/// and the update times are not checked.
/// </summary>
internal sealed class RevocationList
{
    /// <summary>The label of its PEM block.</summary>
    public const string Label = "X509 CRL";

    private const string AuthorityKeyId = "2.5.29.35";

    private readonly HashSet<BigInteger> _serials = [];
    private readonly string? _issuerKeyId;

    // Parses the CRL's ASN.1 structure (RFC 5280, 5.1) directly, because .NET cannot list the entries of a CRL.
    private RevocationList(byte[] der)
    {
        Der = der;
        var outer = new AsnReader(der, AsnEncodingRules.BER);
        var list = outer.ReadSequence().ReadSequence();
        outer.ThrowIfNotEmpty();
        if (list.PeekTag() == Asn1Tag.Integer)
        {
            list.ReadInteger();
        }

        list.ReadSequence();
        Issuer = new X500DistinguishedName(list.ReadEncodedValue().Span).Name;
        if (!TrySkipTime(list))
        {
            throw new AsnContentException();
        }

        TrySkipTime(list);
        var entries = list.HasData && list.PeekTag() == Asn1Tag.Sequence ? list.ReadSequence() : null;
        while (entries is { HasData: true })
        {
            _serials.Add(NumberOf(entries.ReadSequence().ReadIntegerBytes().Span));
        }

        _issuerKeyId = list.HasData
            ? ReadKeyId(list.ReadSequence(new Asn1Tag(TagClass.ContextSpecific, 0)).ReadSequence())
            : null;
    }

    /// <summary>The encoded list.</summary>
    public byte[] Der { get; }

    /// <summary>The name of the issuing CA, as written in the CRL.</summary>
    public string Issuer { get; }

    /// <summary>Loads one DER list, or any number of PEM lists.</summary>
    /// <exception cref="IOException">The file is invalid.</exception>
    public static RevocationList[] Load(TlsFile file)
    {
        var blocks = file.IsDer ? [] : file.Blocks();
        byte[][] lists = file.IsDer
            ? [file.Bytes]
            : [.. blocks.Where(static block => block.Label == Label).Select(file.Decode)];
        try
        {
            return lists.Length > 0
                ? Array.ConvertAll(lists, static der => new RevocationList(der))
                : throw CertificateFiles.Missing(file, blocks, Label);
        }
        catch (Exception fault) when (fault is AsnContentException or CryptographicException)
        {
            throw file.Error("is not a valid certificate revocation list");
        }
    }

    /// <summary>Whether the list names a CA as its issuer, by name or by key identifier.</summary>
    public bool IsFrom(X509Certificate2 authority) => Issuer == authority.Subject
        || (_issuerKeyId is not null && _issuerKeyId == CertificateRules.KeyIdOf(authority));

    /// <summary>Whether the list has an entry for a serial number.</summary>
    public bool Contains(ReadOnlySpan<byte> serial) => _serials.Contains(NumberOf(serial));

    /// <summary>
    /// Whether this CRL revokes a certificate. As in etcd, a matching serial number is enough, unless the CRL is known
    /// to come from another CA. The issuer names need not match, because some tools write them differently in a CRL.
    /// </summary>
    public bool Revokes(X509Certificate2 certificate, X509Certificate2Collection trusted)
    {
        if (!Contains(certificate.SerialNumberBytes.Span))
        {
            return false;
        }

        if (Issuer == certificate.Issuer)
        {
            return true;
        }

        if (_issuerKeyId is not null && CertificateRules.IssuerKeyIdOf(certificate) is { } keyId)
        {
            return keyId == _issuerKeyId;
        }

        // The CRL lists this serial number, but names a different issuer. Do not revoke a trusted root CA on that
        // evidence: a root often shares its serial number with the first certificate that it issued.
        var issuers = trusted.Where(IsFrom).ToList();
        return !trusted.Any(ca => ca.Subject == ca.Issuer && CertificateRules.AreSame(ca, certificate))
            && (issuers.Count == 0 || issuers.Exists(ca => ca.Subject == certificate.Issuer));
    }

    // Some CAs omit the zero byte that keeps a serial number positive.
    private static BigInteger NumberOf(ReadOnlySpan<byte> serial) => new(serial, isUnsigned: true, isBigEndian: true);

    private static string? ReadKeyId(AsnReader extensions)
    {
        while (extensions.HasData)
        {
            var extension = extensions.ReadSequence();
            if (extension.ReadObjectIdentifier() == AuthorityKeyId && extension.PeekTag() != Asn1Tag.Boolean
                && new X509AuthorityKeyIdentifierExtension(extension.ReadOctetString()).KeyIdentifier is { } id)
            {
                return Convert.ToHexString(id.Span);
            }
        }

        return null;
    }

    private static bool TrySkipTime(AsnReader list)
    {
        var isTime = list.HasData && (list.PeekTag() == Asn1Tag.UtcTime || list.PeekTag() == Asn1Tag.GeneralizedTime);
        if (isTime)
        {
            list.ReadEncodedValue();
        }

        return isTime;
    }
}
