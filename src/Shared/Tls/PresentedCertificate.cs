using System.Formats.Asn1;
using System.Net;
using System.Security.Cryptography.X509Certificates;

namespace Shared;

/// <summary>A certificate from the other side, which is not verified yet.</summary>
/// <param name="Leaf">The certificate.</param>
/// <param name="Intermediates">The other certificates that came with it.</param>
internal sealed record PresentedCertificate(X509Certificate2 Leaf, X509Certificate2Collection Intermediates)
{
    private const string CommonNameOid = "2.5.4.3";

    /// <summary>The subject's common name; null if it has none. As in etcd, the last of several counts.</summary>
    public string? CommonName
    {
        get
        {
            string? name = null;
            var names = new AsnReader(Leaf.SubjectName.RawData, AsnEncodingRules.BER).ReadSequence();
            while (names.HasData)
            {
                // Parse the ASN.1 directly, because .NET does not expose the attributes of a multi-valued name such as
                // "O=a+CN=b".
                for (var set = names.ReadSetOf(skipSortOrderValidation: true); set.HasData;)
                {
                    var attribute = set.ReadSequence();
                    if (attribute.ReadObjectIdentifier() == CommonNameOid)
                    {
                        name = ReadText(attribute);
                    }
                }
            }

            return name is "" ? null : name;
        }
    }

    /// <summary>The DNS names among the subject alternative names (SANs).</summary>
    public string[] DnsNames => [.. Sans?.EnumerateDnsNames() ?? []];

    /// <summary>The IP addresses among the SANs.</summary>
    public IPAddress[] Addresses => [.. Sans?.EnumerateIPAddresses().Select(Normalize) ?? []];

    /// <summary>Whether the certificate has any DNS name or IP address.</summary>
    public bool HasSans => DnsNames.Length + Addresses.Length > 0;

    /// <summary>The DNS names and addresses, separated by commas.</summary>
    public string Hosts => string.Join(", ", [.. DnsNames, .. Addresses.Select(static address => $"{address}")]);

    /// <summary>Describes the SANs for a message.</summary>
    public string SansText => HasSans
        ? $"its SANs are {TlsText.Quote(Hosts)}"
        : "it has no SANs, and the common name is not used";

    private X509SubjectAlternativeNameExtension? Sans =>
        Leaf.Extensions.OfType<X509SubjectAlternativeNameExtension>().FirstOrDefault();

    /// <summary>Removes the IPv6 mapping of an IPv4 address, and the scope of an IPv6 address.</summary>
    public static IPAddress Normalize(IPAddress address) =>
        address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : new IPAddress(address.GetAddressBytes());

    /// <summary>Whether a SAN matches a host name or an IP address.</summary>
    public bool IsFor(string host) => IPAddress.TryParse(host, out var address)
        ? Addresses.Contains(Normalize(address))
        : Uri.CheckHostName(host) == UriHostNameType.Dns
            && Leaf.MatchesHostname(host, allowWildcards: true, allowCommonName: false);

    private static string? ReadText(AsnReader value)
    {
        try
        {
            return value.ReadCharacterString((UniversalTagNumber)value.PeekTag().TagValue);
        }
        catch (Exception fault) when (fault is AsnContentException or ArgumentException)
        {
            return null;
        }
    }
}
