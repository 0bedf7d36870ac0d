namespace Quorate.Mvcc;

/// <summary>
/// A key version whose value has not been read yet. Any thread may use it while the read view that it came from is
/// open.
/// </summary>
internal readonly unsafe struct PinnedVersion(SegmentSet? segments, Record* record)
{
    /// <summary>The length of its key and value.</summary>
    public long Bytes => (long)record->KeyLength + record->ValueLength;

    /// <summary>Copies the version, or returns null if that would wait for the disk.</summary>
    /// <param name="values">A reader that can read ahead, if several versions are copied in revision order.</param>
    public KeyValue? TryCopy(ValueReader? values = null)
    {
        if (ValueReader.TryReadFromMemory(segments, record, out var value))
        {
            return Record.Show(record, value).ToKeyValue();
        }

        // The value is read straight into its place after the key.
        var bytes = new byte[Bytes];
        var place = bytes.AsMemory(record->KeyLength);
        var isRead = values?.TryReadResident(record, place.Span)
            ?? ValueReader.TryReadResident(segments!, record, place.Span);
        return isRead ? Record.Show(record, []).CopyTo(bytes) with { Value = place } : null;
    }

    /// <summary>Copies the version. This may wait for the disk, and throws if the value cannot be read.</summary>
    public KeyValue Copy()
    {
        using var values = new ValueReader(segments);
        return values.Show(record).ToKeyValue();
    }
}
