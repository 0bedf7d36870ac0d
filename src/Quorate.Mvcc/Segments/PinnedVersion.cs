using System.Buffers;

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
    public KeyValue? TryCopy()
    {
        if (ValueReader.TryReadFromMemory(segments, record, out var value))
        {
            return Record.Show(record, value).ToKeyValue();
        }

        var buffer = ArrayPool<byte>.Shared.Rent(record->ValueLength);
        var target = buffer.AsSpan(0, record->ValueLength);
        KeyValue? copy =
            ValueReader.TryReadResident(segments!, record, target) ? Record.Show(record, target).ToKeyValue() : null;
        ArrayPool<byte>.Shared.Return(buffer);
        return copy;
    }

    /// <summary>Copies the version. This may wait for the disk, and throws if the value cannot be read.</summary>
    public KeyValue Copy()
    {
        using var values = new ValueReader(segments);
        return values.Show(record).ToKeyValue();
    }
}
