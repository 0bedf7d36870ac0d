using Quorate.Mvcc;

namespace Quorate.Cli.Offline.Inspect;

/// <summary>
/// Sorts a history by key. It keeps no values and no object per key, so each version costs about 32 bytes plus the
/// length of its key.
/// </summary>
internal static class SortedHistory
{
    private const int BlockBytes = 1 << 20;

    /// <summary>
    /// Applies <paramref name="select"/> to each key version. The results are sorted by key, and oldest first within a
    /// key.
    /// </summary>
    /// <param name="history">The versions, oldest first.</param>
    /// <param name="select">Selects the value to keep for a version.</param>
    public static IEnumerable<(ReadOnlyMemory<byte> Key, T Fact, bool IsLatest)> Of<T>(
        IEnumerable<KeyVersion> history, Func<KeyVersion, T> select)
        where T : unmanaged
    {
        var (rows, free) = (new List<Row<T>>(), Memory<byte>.Empty);
        foreach (var version in history)
        {
            var key = version.Kv.Key;
            free = free.Length >= key.Length ? free : new byte[Math.Max(BlockBytes, key.Length)];
            key.CopyTo(free);
            rows.Add(new Row<T>(free[..key.Length], rows.Count, select(version)));
            free = free[key.Length..];
        }

        rows.Sort(static (one, other) =>
            one.Key.Span.SequenceCompareTo(other.Key.Span) is not 0 and var order ? order : one.Place - other.Place);
        for (var at = 0; at < rows.Count; at++)
        {
            var (key, _, fact) = rows[at];
            yield return (key, fact, at == rows.Count - 1 || !key.Span.SequenceEqual(rows[at + 1].Key.Span));
        }
    }

    private readonly record struct Row<T>(ReadOnlyMemory<byte> Key, int Place, T Fact);
}
