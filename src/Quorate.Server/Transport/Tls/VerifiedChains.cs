using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Quorate.Server;

/// <summary>
/// Remembers the certificate chains that have passed verification against one set of CAs and CRLs, because clients
/// reconnect with the same ones. The result can change only with the time, so an entry lasts until the first of its
/// certificates or of the CAs expires. Each handshake still proves that the other side has the key. Thread-safe.
/// </summary>
/// <param name="authorities">The trusted CAs.</param>
/// <param name="lists">The CRLs, if any.</param>
internal sealed class VerifiedChains(X509Certificate2Collection authorities, RevocationList[]? lists)
{
    private const int EntriesMax = 4096;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, (DateTimeOffset From, DateTimeOffset Until)> _entries = [];

    /// <summary>Identifies the exact bytes of a chain, and the extended key usages that it must allow.</summary>
    public static string KeyOf(PresentedCertificate certificate, string[] usages)
    {
        // Each certificate's encoding starts with its length, so the concatenation is unambiguous.
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var one in certificate.Intermediates.Prepend(certificate.Leaf))
        {
            hash.AppendData(one.RawDataMemory.Span);
        }

        return $"{Convert.ToHexString(hash.GetHashAndReset())} {string.Join(' ', usages)}";
    }

    /// <summary>Whether the entries belong to these CAs and CRLs. A reload creates new objects.</summary>
    public bool IsFor(X509Certificate2Collection currentAuthorities, RevocationList[]? currentLists) =>
        ReferenceEquals(authorities, currentAuthorities) && ReferenceEquals(lists, currentLists);

    /// <summary>Whether the chain was verified, and that result holds at this time.</summary>
    public bool Contains(string key, DateTimeOffset now)
    {
        lock (_gate)
        {
            return _entries.TryGetValue(key, out var entry) && entry.From <= now && now < entry.Until;
        }
    }

    /// <summary>Records that a chain has passed verification at this time.</summary>
    public void Add(string key, PresentedCertificate certificate, DateTimeOffset now)
    {
        // A certificate that has already expired is not part of the valid path.
        var until = authorities.Concat(certificate.Intermediates).Append(certificate.Leaf)
            .Select(static one => new DateTimeOffset(one.NotAfter)).Where(end => end >= now).Min();
        lock (_gate)
        {
            if (_entries.Count >= EntriesMax)
            {
                _entries.Clear();
            }

            _entries[key] = (now, until);
        }
    }
}
