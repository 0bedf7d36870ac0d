using System.Runtime.CompilerServices;

namespace Quorate.Mvcc;

/// <summary>
/// Looks up key versions, in either an open view or the writer's unpublished state. A key must not be read below the
/// revision that it is compacted to.
/// </summary>
/// <param name="index">The key index.</param>
/// <param name="root">The root node of the index version to read.</param>
/// <param name="segments">The segments that hold the values.</param>
/// <param name="scope">See <see cref="ReadView.RestrictTo"/>; null for all keys.</param>
/// <param name="endRevision">The revision of the first change that is hidden.</param>
/// <param name="endSubRevision">The sub-revision of that change.</param>
internal readonly unsafe struct KvReader(
    KeyIndex index, nint root, SegmentSet? segments, UserPermissions? scope = null, long endRevision = KvReader.Newest,
    uint endSubRevision = 0)
{
    /// <summary>The revision that selects each key's newest version, even one that is not published yet.</summary>
    public const long Newest = long.MaxValue;

    /// <summary>The segments that hold the values; null if the values are inline in the records.</summary>
    public SegmentSet? Segments => segments;

    /// <summary>Returns a reader of all keys. The caller must hide those outside the scope.</summary>
    public KvReader WithoutScope() => new(index, root, segments, scope: null, endRevision, endSubRevision);

    /// <summary>Returns a reader of the same state that hides every change after the given position.</summary>
    public KvReader At(ReadPosition position) =>
        new(index, root, segments, scope, position.Base.Value + 1, position.Changes);

    /// <summary>The version of a key at a revision, or null when it does not exist there.</summary>
    public Record* Find(ReadOnlySpan<byte> key, long revision)
    {
        var value = FindInScope(key);
        return value == 0 ? null : VersionAt(value, revision);
    }

    /// <summary>A key's latest record, which may be a tombstone; null if the key is not in the index.</summary>
    public Record* FindLatest(ReadOnlySpan<byte> key)
    {
        var value = FindInScope(key);
        return value == 0 ? null : index.RecordOf(value);
    }

    /// <summary>The record that an index entry points to: the key's latest, which may be a tombstone.</summary>
    public Record* LatestAt(ulong value) => index.RecordOf(value);

    /// <summary>
    /// Returns the key's previous record, or null. It also returns null if the given record is at or below
    /// <paramref name="floor"/>, the key's compact revision, because older records may have been freed.
    /// </summary>
    public Record* Previous(Record* record, long floor)
    {
        if (record->ModRevision <= floor)
        {
            return null;
        }

        var previous = Volatile.Read(ref record->Previous);
        return previous == 0 ? null : index.RecordOf(previous);
    }

    /// <summary>Given a key's index entry, returns the key's version at a revision, or null.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Record* VersionAt(ulong value, long revision)
    {
        if (!SeesNewest(revision))
        {
            return FollowChain(value, revision);
        }

        return (value & KeyIndex.TombstoneBit) != 0 ? null : index.RecordOf(value);
    }

    /// <summary>
    /// Counts the keys of a range that exist at a revision. Counting at the newest revision uses only the index.
    /// </summary>
    public long Count(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd, long revision)
    {
        var count = 0L;
        var (place, end) = Seek(key, rangeEnd);
        while (!place.IsAt(end))
        {
            if (SeesNewest(revision))
            {
                count += place.SkipLeaf(end, out _);
            }
            else
            {
                count += FollowChain(place.Value, revision) is null ? 0 : 1;
                place.MoveNext();
            }
        }

        return count;
    }

    /// <summary>Cursors at the start of a range and just after its end. They are equal if it is empty.</summary>
    public (KeyCursor From, KeyCursor To) Seek(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd)
    {
        var isFromKey = KeyRange.IsFromKey(rangeEnd);
        if (!isFromKey && rangeEnd.SequenceCompareTo(key) <= 0)
        {
            return default;
        }

        if (scope is not null && !scope.CanRead(key, rangeEnd))
        {
            throw new OutOfScopeException();
        }

        return (KeyCursor.Seek(index, root, key), isFromKey ? default : KeyCursor.Seek(index, root, rangeEnd));
    }

    /// <summary>The range of all keys. It includes the empty key, which existing data can hold.</summary>
    public (KeyCursor From, KeyCursor To) SeekAll() => Seek([], KeyRange.FromKey.Span);

    /// <summary>A cursor at the last key of a non-empty range.</summary>
    public KeyCursor SeekLast(ReadOnlySpan<byte> rangeEnd) => KeyRange.IsFromKey(rangeEnd)
        ? KeyCursor.SeekLast(root)
        : KeyCursor.SeekBelow(index, root, rangeEnd);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool SeesNewest(long revision) => revision == Newest && endRevision == Newest;

    // Walks from a key's newest version back to the one at a revision. Returns null if the key did not exist then.
    private Record* FollowChain(ulong value, long revision)
    {
        var record = index.RecordOf(value);
        while (record->ModRevision > revision || IsAfterReadPosition(record))
        {
            var previous = Volatile.Read(ref record->Previous);
            if (previous == 0)
            {
                return null;
            }

            record = index.RecordOf(previous);
        }

        return record->IsTombstone ? null : record;
    }

    private ulong FindInScope(ReadOnlySpan<byte> key) =>
        scope is null || scope.CanRead(key, []) ? index.Find(root, key) : 0;

    private bool IsAfterReadPosition(Record* record) => record->ModRevision > endRevision
        || (record->ModRevision == endRevision && record->SubRevision >= endSubRevision);
}
