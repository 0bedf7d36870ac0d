using Quorate.Mvcc;
using Quorate.Server;

namespace Quorate.Cli.Offline.Inspect;

/// <summary>The space that the keys under a prefix use. Sizes count keys and values, without overhead.</summary>
/// <param name="prefix">A prefix that ends with a slash, or a single key; null for the sum of several.</param>
internal sealed class PrefixUsage(byte[]? prefix)
{
    private const int Deleted = -1;

    public byte[]? Prefix => prefix;

    /// <summary>The number of live keys.</summary>
    public long Keys { get; private set; }

    /// <summary>The total size of the live keys' current versions.</summary>
    public long LiveBytes { get; private set; }

    /// <summary>All versions, including old ones and deletes.</summary>
    public long Versions { get; private set; }

    /// <summary>The size of all versions.</summary>
    public long TotalBytes { get; private set; }

    /// <summary>Groups key versions by prefix, and returns the usage of each group, largest first.</summary>
    /// <param name="history">The key versions, oldest first.</param>
    /// <param name="under">Only keys with this prefix are included.</param>
    /// <param name="depth">How many path segments after <paramref name="under"/> make up a group's prefix.</param>
    /// <param name="limit">How many groups to return, followed by the sum of the others; 0 returns all.</param>
    public static List<PrefixUsage> Measure(IEnumerable<KeyVersion> history, byte[] under, long depth, int limit)
    {
        // There may be as many groups as keys. To bound memory, periodically merge all but the largest into one total.
        var (largest, others) = (new List<PrefixUsage>(), new PrefixUsage(null));
        foreach (var group in Group(history, under, depth))
        {
            largest.Add(group);
            if (limit > 0 && largest.Count > 2L * limit)
            {
                KeepLargest();
            }
        }

        KeepLargest();
        return others.Versions > 0 ? [.. largest, others] : largest;

        void KeepLargest()
        {
            largest.Sort(static (one, other) => one.TotalBytes == other.TotalBytes
                ? one.Prefix.AsSpan().SequenceCompareTo(other.Prefix)
                : other.TotalBytes.CompareTo(one.TotalBytes));
            for (; limit > 0 && largest.Count > limit; largest.RemoveAt(largest.Count - 1))
            {
                others.Add(largest[^1].Keys, largest[^1].LiveBytes, largest[^1].Versions, largest[^1].TotalBytes);
            }
        }
    }

    // Sums the usage per prefix. Keys are visited in sorted order, so a prefix's total is final as soon as a key
    // without that prefix appears.
    private static IEnumerable<PrefixUsage> Group(IEnumerable<KeyVersion> history, byte[] under, long depth)
    {
        var open = new List<PrefixUsage>();
        foreach (var (key, valueLength, isLatest) in SortedHistory.Of(
            history.Where(version => version.Kv.Key.Span.StartsWith(under)),
            static version => version.IsDelete ? Deleted : version.Kv.Value.Length))
        {
            for (var at = open.Count - 1; at >= 0; at--)
            {
                if (!key.Span.StartsWith(open[at].Prefix))
                {
                    yield return open[at];
                    open.RemoveAt(at);
                }
            }

            var length = PrefixLength(key.Span, under.Length, depth);
            if (open.Find(group => group.Prefix!.Length == length) is not { } usage)
            {
                open.Add(usage = new PrefixUsage(key[..length].ToArray()));
            }

            var (isLive, bytes) = (isLatest && valueLength != Deleted, key.Length + Math.Max(0, valueLength));
            usage.Add(isLive ? 1 : 0, isLive ? bytes : 0, versions: 1, bytes);
        }

        foreach (var group in open)
        {
            yield return group;
        }
    }

    // Returns the length of the prefix that the key is grouped under. A slash at `start` is not a separator. A key with
    // no later slash forms its own group.
    private static int PrefixLength(ReadOnlySpan<byte> key, int start, long depth)
    {
        var (length, at) = (key.Length, start + 1);
        for (; depth > 0 && at < key.Length && key[at..].IndexOf((byte)'/') is var slash and >= 0; depth--)
        {
            length = at += slash + 1;
        }

        return length;
    }

    private void Add(long keys, long liveBytes, long versions, long totalBytes)
    {
        Keys += keys;
        LiveBytes += liveBytes;
        Versions += versions;
        TotalBytes += totalBytes;
    }
}
