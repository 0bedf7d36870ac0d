namespace Quorate.Mvcc;

/// <summary>How much the puts of an edit add to the store's size, and to its memory.</summary>
internal readonly record struct EditGrowth(long Bytes, long MemoryBytes)
{
    // Deletes do not count, so that a write that has filled the store can be undone.
    public EditGrowth Add(VersionPair write, bool areValuesInMemory) => write.After is not { ValueLength: var length }
        ? this
        : new(
            Bytes + Record.CostOf(write.Key.Length, length),
            MemoryBytes + Record.CostOf(write.Key.Length, areValuesInMemory ? length : 0));
}

/// <summary>
/// The keys of one part of an edit that is too large for one commit. Parts follow each other in key order, and those
/// of a copy in the order of its source.
/// </summary>
/// <remarks>
/// A dry run ends the part when it is full, and its preview token records that end. The part is then applied to the
/// same keys, so that concurrent writes cannot open a gap between two parts.
/// </remarks>
internal sealed class EditPart
{
    /// <summary>A part ends at this many writes, so that its commit delays other requests only briefly.</summary>
    public const int KeysMax = 5000;

    // The smallest memory budget has space for a commit of this size.
    private const int BytesMax = 4 << 20;

    // Keys that need no write still take time, especially if their values are compared.
    private const int VisitsMax = 200_000, BytesPerVisit = 256;

    private readonly PartCursor? _cursor;
    private readonly bool _isPreviewed;
    private long _visits;

    private EditPart(PartCursor? cursor, PreviewToken? preview)
    {
        _cursor = cursor;
        _isPreviewed = preview is not null;
        End = preview?.PartEnd ?? default;
    }

    public bool IsFirst => _cursor is null;

    /// <summary>The revision that the first part resolved its point to; null in the first part.</summary>
    public long? Target => _cursor?.Target;

    /// <summary>The growth of the earlier parts that have been planned, but not written.</summary>
    public EditGrowth Unwritten => _cursor is { } cursor && !_isPreviewed ? cursor.Unwritten : default;

    /// <summary>The key at which the next part starts; empty in the last part.</summary>
    public ReadOnlyMemory<byte> End { get; private set; }

    /// <summary>Finds the part that an edit's cursor selects; null if the cursor belongs to another edit.</summary>
    public static EditPart? Find(KeyEdit edit, PreviewToken? preview)
    {
        if (edit.Cursor is not { IsEmpty: false } bytes)
        {
            return new EditPart(cursor: null, preview);
        }

        var cursor = PartCursor.Read(bytes, IdentifyWhole(edit));
        return cursor is { Start.IsEmpty: false } ? new EditPart(cursor, preview) : null;
    }

    /// <summary>Returns the cursor of the part after a previewed one; empty if that was the last.</summary>
    public static byte[] CursorAfter(KeyEdit edit, ReadOnlyMemory<byte> preview, EditGrowth unwritten = default) =>
        PreviewToken.Read(preview, edit.Identify()) is { PartEnd.IsEmpty: false } token
            ? new PartCursor(token.Target, unwritten, token.PartEnd).ToBytes(IdentifyWhole(edit))
            : [];

    /// <summary>The ranges of an edit's keys that this part may cover.</summary>
    public IEnumerable<KeySpan> Select(SpanSet keys) =>
        keys.Intersect(new KeySpan(_cursor?.Start ?? KeyRange.FromKey, End.IsEmpty ? KeyRange.FromKey : End));

    /// <summary>Ends the part after a key, if the plan is now large enough.</summary>
    public bool TryEndAfter(KeptVersion planned, int writes, long bytes)
    {
        _visits += 1 + (planned.ValueLength / BytesPerVisit);
        if (_isPreviewed || (writes < KeysMax && bytes < BytesMax && _visits < VisitsMax))
        {
            return false;
        }

        End = (byte[])[.. planned.Key, 0];
        return true;
    }

    private static byte[] IdentifyWhole(KeyEdit edit) => (edit with { Cursor = null }).Identify();
}
