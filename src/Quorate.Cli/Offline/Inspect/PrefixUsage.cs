using System.Text;
using Quorate.Mvcc;

namespace Quorate.Cli.Offline.Inspect;

/// <summary>The space that the keys under a prefix use. Sizes count keys and values, without overhead.</summary>
/// <param name="prefix">A prefix that ends with a slash, or a single key; null for the sum of several.</param>
internal sealed class PrefixUsage(byte[]? prefix)
{
    public byte[]? Prefix => prefix;

    /// <summary>The keys that exist.</summary>
    public long Keys { get; private set; }

    /// <summary>The size of their current versions.</summary>
    public long LiveBytes { get; private set; }

    /// <summary>All versions, including old ones and deletes.</summary>
    public long Versions { get; private set; }

    /// <summary>The size of all versions.</summary>
    public long TotalBytes { get; private set; }

    /// <summary>Groups a history, oldest first, by prefix. The largest group comes first.</summary>
    /// <param name="history">The versions.</param>
    /// <param name="under">Only keys with this prefix count.</param>
    /// <param name="depth">How many path segments after it form a group.</param>
    public static List<PrefixUsage> Measure(IEnumerable<KeyVersion> history, byte[] under, long depth)
    {
        // Latin-1 turns any bytes into a string that can be hashed and compared.
        var groups = new Dictionary<string, PrefixUsage>(StringComparer.Ordinal);
        var live = new Dictionary<string, int>(StringComparer.Ordinal);
        foreach (var (kv, _, isDelete) in history.Where(version => version.Kv.Key.Span.StartsWith(under)))
        {
            var key = Encoding.Latin1.GetString(kv.Key.Span);
            var name = key[..PrefixLength(key, under.Length, depth)];
            var group = groups.GetValueOrDefault(name) ?? (groups[name] = new(Encoding.Latin1.GetBytes(name)));
            var bytes = kv.Key.Length + kv.Value.Length;
            group.Versions++;
            group.TotalBytes += bytes;
            if (live.Remove(key, out var replaced))
            {
                group.Keys--;
                group.LiveBytes -= replaced;
            }

            if (!isDelete)
            {
                live[key] = bytes;
                group.Keys++;
                group.LiveBytes += bytes;
            }
        }

        return
        [
            .. groups.OrderByDescending(static group => group.Value.TotalBytes)
                .ThenBy(static group => group.Key, StringComparer.Ordinal).Select(static group => group.Value),
        ];
    }

    public static PrefixUsage Sum(IReadOnlyList<PrefixUsage> groups) => new(null)
    {
        Keys = groups.Sum(static group => group.Keys),
        LiveBytes = groups.Sum(static group => group.LiveBytes),
        Versions = groups.Sum(static group => group.Versions),
        TotalBytes = groups.Sum(static group => group.TotalBytes),
    };

    // A leading slash ends no segment. A key with no further slash is a group of its own.
    private static int PrefixLength(string key, int start, long depth)
    {
        var length = key.Length;
        for (var at = start + 1; depth > 0 && at < key.Length && key.IndexOf('/', at) is var slash and >= 0; depth--)
        {
            length = at = slash + 1;
        }

        return length;
    }
}
