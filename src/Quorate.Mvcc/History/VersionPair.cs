namespace Quorate.Mvcc;

/// <summary>
/// References to the versions of one key at two points in history. A version is null if the key did not exist then.
/// </summary>
internal readonly record struct VersionPair(KeptVersion? Before, KeptVersion? After)
{
    // The approximate size of a copied pair without its keys and values: numbers, time, author and object overhead.
    private const int FixedBytes = 128;

    /// <summary>The put or delete between the two versions, if the pair describes a single change.</summary>
    public KeptVersion? Change { get; init; }

    /// <summary>
    /// When a key is copied to another key, the destination key. <see cref="After"/> is then a version of the source.
    /// </summary>
    public byte[]? NewKey { get; init; }

    /// <inheritdoc cref="KeyTransition.Omitted"/>
    public long Omitted { get; init; }

    /// <summary>Whether <see cref="Copy"/> reads the values.</summary>
    public bool HasValues { get; init; }

    public ReadOnlySpan<byte> Key => NewKey is { } key ? key : (Change ?? After ?? Before)!.Value.Key;

    public long ValueBytes => (long)(Before?.ValueLength ?? 0) + (After?.ValueLength ?? 0);

    /// <summary>The approximate memory size of the result of <c>Copy</c>.</summary>
    public long Bytes => FixedBytes + (2L * Key.Length) + (HasValues ? ValueBytes : 0);

    public static VersionPair Of(KeptVersion change) =>
        new(change.Before, change.IsDelete ? null : change) { Change = change };

    /// <summary>
    /// Whether both versions have the same value and lease. The values are read only if their lengths and checksums do
    /// not already show a difference.
    /// </summary>
    public unsafe bool IsUnchanged(out bool hasReadValues)
    {
        hasReadValues = false;
        if (Before is not { } before || After is not { } after)
        {
            return Before is null && After is null;
        }

        if (before.Record == after.Record)
        {
            return true;
        }

        if (before.Lease != after.Lease || before.ValueLength != after.ValueLength)
        {
            return false;
        }

        // Only a value in a segment has a checksum. Row is 0 for one that is stored inline, after its key.
        var haveChecksums = before.Record->Row != 0 && after.Record->Row != 0;
        if (haveChecksums && before.Record->Checksum != after.Record->Checksum)
        {
            return false;
        }

        hasReadValues = true;
        return before.Copy().Value.Span.SequenceEqual(after.Copy().Value.Span);
    }

    /// <summary>Makes a copy that outlives the view. It may wait for the disk.</summary>
    public KeyTransition Copy()
    {
        var before = Before?.Copy(HasValues);
        var after = After?.Copy(HasValues);
        after = after is { } source && NewKey is not null ? source with { Key = NewKey } : after;
        return new KeyTransition((after ?? before)?.Key ?? Key.ToArray(), before, after)
        {
            HasValues = HasValues,
            Sizes = (Before?.ValueLength ?? 0, After?.ValueLength ?? 0),
            Revision = Change?.Revision ?? 0,
            Stamp = Change is { } change ? change.Stamp.Copy() : default,
            Omitted = Omitted,
        };
    }
}

/// <summary>A copy of a <see cref="VersionPair"/>.</summary>
internal sealed record KeyTransition(ReadOnlyMemory<byte> Key, KeyValue? Before, KeyValue? After)
{
    public bool HasValues { get; init; }

    /// <summary>The lengths of the old and the new value, even if the values themselves were not copied.</summary>
    public (int Before, int After) Sizes { get; init; }

    /// <summary>The revision of the change, if this describes a single change; otherwise 0.</summary>
    public long Revision { get; init; }

    public RevisionStamp Stamp { get; init; }

    /// <summary>How many more changes of the same revision were left out of the listing.</summary>
    public long Omitted { get; init; }
}
