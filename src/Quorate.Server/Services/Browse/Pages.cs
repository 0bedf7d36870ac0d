using Quorate.Mvcc;

namespace Quorate.Server.Services;

/// <summary>Selects a page of the keys under a prefix.</summary>
/// <param name="Prefix">Empty for all keys.</param>
/// <param name="Cursor">The key from which to continue; empty for the first page.</param>
/// <param name="Limit">The most entries to return.</param>
internal readonly record struct PageQuery(byte[] Prefix, byte[] Cursor, int Limit)
{
    /// <summary>Whether a listing has the keys of subfolders, instead of one entry for each subfolder.</summary>
    public bool IsFlat { get; init; }

    /// <summary>The key range that remains to be listed: from the cursor to the end of the prefix.</summary>
    public KeySpan Rest => new(
        Cursor.AsSpan().SequenceCompareTo(Prefix) > 0 ? Cursor : Prefix, KeyRange.PrefixEnd(Prefix));
}

/// <summary>A key or a value, truncated so that a page stays small.</summary>
/// <param name="Bytes">Its first bytes.</param>
/// <param name="Length">Its whole length.</param>
internal readonly record struct Excerpt(byte[] Bytes, int Length)
{
    /// <summary>The maximum length of a key's excerpt. Longer keys are truncated.</summary>
    public const int KeyBytesMax = 4096;

    private const int ValueBytesMax = 128;

    public static Excerpt OfKey(ReadOnlySpan<byte> key) => Of(key, KeyBytesMax);

    public static Excerpt OfValue(ReadOnlySpan<byte> value) => Of(value, ValueBytesMax);

    private static Excerpt Of(ReadOnlySpan<byte> bytes, int max) =>
        new(bytes[..Math.Min(bytes.Length, max)].ToArray(), bytes.Length);
}

/// <summary>One version of a key, or its deletion, as lists show it.</summary>
internal sealed record KeySummary(
    Excerpt Key, Excerpt Value, long CreateRevision, long ModRevision, long Version, long Lease, bool IsDelete)
{
    /// <summary>The version's time and author. They are set only in histories and flat listings.</summary>
    public RevisionStamp? Stamp { get; init; }

    /// <summary>Whether the caller may write the key. It is set only in flat listings.</summary>
    public bool? IsWritable { get; init; }

    public static KeySummary Of(in StoredKeyValue kv, bool isDelete = false) => new(
        Excerpt.OfKey(kv.Key), Excerpt.OfValue(kv.Value), kv.CreateRevision.Value, kv.ModRevision.Value, kv.Version,
        kv.Lease, isDelete);

    /// <summary>
    /// Reads the value of a key, which must exist in the view. A listing scans keys only, then calls this for each key
    /// that it shows.
    /// </summary>
    public static KeySummary Read(ReadView view, ReadOnlySpan<byte> key)
    {
        view.TryGet(key, out var kv);
        return Of(StoredKeyValue.Of(kv));
    }
}

/// <summary>The keys that share a prefix up to and including a slash.</summary>
internal sealed record KeyFolder(Excerpt Prefix, KeyCount Count);

/// <summary>Which keys the caller may write, relative to a prefix.</summary>
internal enum WriteAccess
{
    None,
    Elsewhere,
    Some,
    All,
}

/// <summary>A page of a folder or of a search. The cursor is null on the last page.</summary>
internal sealed record KeyPage(
    Revision At, IReadOnlyList<KeyFolder> Folders, IReadOnlyList<KeySummary> Keys, byte[]? Cursor)
{
    /// <summary>
    /// For a folder listing, the number of keys under its prefix. For a search, the number of keys examined for this
    /// page.
    /// </summary>
    public required KeyCount Count { get; init; }

    /// <summary>It is set only in folder listings.</summary>
    public WriteAccess? WriteAccess { get; init; }
}

/// <summary>
/// A page of a key's versions, newest first. It includes the lease of the page's newest version, if that lease still
/// exists.
/// </summary>
internal sealed record HistoryPage(
    Revision At, Revision CompactRevision, long OldestRevision, IReadOnlyList<KeySummary> Versions, bool More,
    bool IsWritable, LeaseFound? Lease);

/// <summary>
/// The latest changes up to a revision, oldest first. <c>IsComplete</c> is false if some may be missing, for example
/// because there were too many for one page.
/// </summary>
internal sealed record ChangePage(Revision At, IReadOnlyList<KeySummary> Changes, bool IsComplete);

/// <summary>A lease with some of its keys, and the key from which to continue if there are more.</summary>
internal sealed record LeaseSummary(LeaseFound Time, int KeyCount, IReadOnlyList<Excerpt> Keys, byte[]? Cursor);

/// <summary>
/// A page of leases in id order, with the total number that the caller may see and the id at which the next page
/// starts.
/// </summary>
internal sealed record LeasePage(Revision At, IReadOnlyList<LeaseSummary> Leases, int Count, long? Next);

/// <summary>A key in the queue of a lock or an election.</summary>
internal sealed record Contender(KeySummary Key, LeaseFound? Lease);

/// <summary>A lock or an election: the holder and the first waiters, and the length of the whole queue.</summary>
internal sealed record LockSummary(Excerpt Name, IReadOnlyList<Contender> Queue, KeyCount Count);

/// <summary>
/// A page of locks and elections in name order. It is marked incomplete if there were too many leased keys to examine.
/// </summary>
internal sealed record LockPage(
    Revision At, IReadOnlyList<LockSummary> Locks, int Count, byte[]? Cursor, bool IsComplete);
