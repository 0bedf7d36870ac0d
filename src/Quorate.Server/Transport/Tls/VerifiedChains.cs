using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Quorate.Server;

/// <summary>
/// Remembers the results of verifying certificate chains against one set of CAs and CRLs, because clients reconnect
/// with the same ones. A result can change only with the time, so it lasts until a certificate of the chain or a CA
/// expires or becomes valid. Each handshake still proves that the other side has the key. Thread-safe.
/// </summary>
/// <param name="authorities">The trusted CAs.</param>
/// <param name="lists">The CRLs, if any.</param>
internal sealed class VerifiedChains(X509Certificate2Collection authorities, RevocationList[]? lists)
{
    private const int EntriesMax = 4096;

    // Bounds the effect of a failure that had another cause than the certificates.
    private static readonly TimeSpan LifetimeMax = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, (TlsFailure? Result, DateTimeOffset From, DateTimeOffset Until)> _entries = [];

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

    /// <summary>Finds a result that holds at this time. It is null if the chain has passed.</summary>
    public bool TryGet(string key, DateTimeOffset now, out TlsFailure? result)
    {
        lock (_gate)
        {
            var isKnown = _entries.TryGetValue(key, out var entry) && entry.From <= now && now < entry.Until;
            result = entry.Result;
            return isKnown;
        }
    }

    /// <summary>Records the result of a verification at this time.</summary>
    public void Add(string key, PresentedCertificate certificate, DateTimeOffset now, TlsFailure? result)
    {
        var until = authorities.Concat(certificate.Intermediates).Append(certificate.Leaf)
            .SelectMany(static one => (DateTimeOffset[])[one.NotBefore, one.NotAfter])
            .Where(change => change >= now).Append(now + LifetimeMax).Min();
        lock (_gate)
        {
            if (_entries.Count >= EntriesMax)
            {
                _entries.Clear();
            }

            _entries[key] = (result, now, until);
        }
    }
}
