namespace Quorate.Mvcc;

/// <summary>
/// A put or delete that is still in its key's history. Use it only while the read view that it came from is open.
/// </summary>
internal readonly unsafe struct KeptVersion(KeptKeys keys, Record* record, long floor)
{
    public Record* Record => record;

    public ReadOnlySpan<byte> Key => Mvcc.Record.Key(record);

    public long Revision => record->ModRevision;

    public uint SubRevision => record->SubRevision;

    public bool IsDelete => record->IsTombstone;

    public long Lease => record->Lease;

    public int ValueLength => record->ValueLength;

    public Stamp Stamp => keys.Root!.StampOf(record);

    /// <summary>The previous put or delete of this key; null if the stored history has none.</summary>
    public KeptVersion? Older
    {
        get
        {
            var older = keys.Reader.Previous(record, floor);
            return older is not null && Mvcc.Record.IsKept(older, floor) ? new KeptVersion(keys, older, floor) : null;
        }
    }

    /// <summary>
    /// The key's version at the revision before this change; null if the key did not exist then, or that version is no
    /// longer kept.
    /// </summary>
    public KeptVersion? Before => At(Revision - 1);

    /// <summary>
    /// Returns the key's version as of a revision, searching this version and older ones. Returns null if there is
    /// none, or the key was deleted at that point.
    /// </summary>
    public KeptVersion? At(long revision)
    {
        KeptVersion? version = this;
        while (version?.Revision > revision)
        {
            version = version.Value.Older;
        }

        return version is { IsDelete: false } ? version : null;
    }

    /// <summary>
    /// Returns this version as a key-value pair. The value is included only if a value reader is given, and reading it
    /// may wait for the disk.
    /// </summary>
    public StoredKeyValue Show(ValueReader? values) =>
        values is null ? Mvcc.Record.Show(record, []) : values.Show(record);

    /// <summary>Copies this key version. The copy stays valid after the read view is closed.</summary>
    public KeyValue Copy(bool withValue = true)
    {
        using var values = withValue ? new ValueReader(keys.Reader.Segments) : null;
        return Show(values).ToKeyValue();
    }
}
