using System.Buffers.Binary;
using Quorate.Mvcc;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// The key versions that can still be read from one of the store's segment files; see docs/format/segment.md.
/// </summary>
internal sealed class SegmentSalvage
{
    private readonly List<Row> _rows = [];
    private readonly byte[] _index;
    private readonly SegmentRemains _remains;

    /// <summary>Reads a segment, verifies its live values, and reports its damage.</summary>
    /// <param name="source">The data directory that is being salvaged.</param>
    /// <param name="id">The segment file's id.</param>
    /// <param name="info">Its entry in the checkpoint's list of segments; null if that list is lost.</param>
    public SegmentSalvage(SalvageSource source, ulong id, SegmentInfo? info)
    {
        var path = Path.Join(source.SnapshotPath, SnapshotFormat.SegmentNameOf(id));
        _remains = new SegmentRemains(source.Files, path, id);
        var files = source.Files;
        var bytes = _remains.Read(info);
        var start = info?.IndexOffset ?? FindSuffix(bytes).FirstOrDefault(bytes.Length);
        Info = info ?? new SegmentInfo(id, Rows: 0, start, bytes.Length - start, IndexChecksum: 0, LiveBytes: 0);
        if (bytes.Length != Info.FileBytes)
        {
            files.Report(path, 0, $"the file has {bytes.Length} bytes instead of {Info.FileBytes}");
            Array.Resize(ref bytes, (int)Info.FileBytes);
        }
        else if (!bytes.AsSpan().StartsWith(SegmentInfo.Magic))
        {
            files.Report(path, 0, "invalid segment header");
        }

        _index = bytes[start..];
        IsVerified = info is not null && VerifyIndex(files, path);
        if (!IsVerified)
        {
            ReadFragments(bytes);
            return;
        }

        _rows.AddRange(Locate(bytes, Walk(_index, 0, out _), ordinal: 0, SegmentInfo.Magic.Length));
        foreach (var row in _rows.Where(static row => !row.IsIntact))
        {
            var version = Read(row).Version;
            var (file, offset) = _remains.Locate(row.ValueOffset);
            files.Report(new DamageFinding(file, offset, "checksum mismatch in the value")
            {
                Key = version.Key.ToArray(),
                Revision = version.ModRevision,
            });
        }
    }

    public SegmentInfo Info { get; }

    /// <summary>Whether the index matches its checksum. If not, rows may be missing or have a wrong key.</summary>
    public bool IsVerified { get; }

    /// <summary>The versions that compaction has not removed, in the order of the file.</summary>
    public IReadOnlyList<Row> Rows => _rows;

    public SegmentRow Read(Row row) => SegmentRow.Read(_index.AsSpan(row.At));

    // The positions of consecutive entries that are well-formed and in revision order.
    private static List<int> Walk(ReadOnlySpan<byte> index, int start, out int end)
    {
        var positions = new List<int>();
        var previous = default(VersionId);
        for (end = start; IsWellFormed(index[end..]);)
        {
            var row = SegmentRow.Read(index[end..]);
            if (!previous.IsBefore(VersionId.Of(row.Version)))
            {
                break;
            }

            positions.Add(end);
            (previous, end) = (VersionId.Of(row.Version), end + row.Length);
        }

        return positions;
    }

    // Returns the positions of the longest sequence of well-formed index entries that reaches the end of the file.
    private static List<int> FindSuffix(ReadOnlySpan<byte> bytes)
    {
        for (var at = 0; at < bytes.Length; at++)
        {
            if (!IsWellFormed(bytes[at..]))
            {
                continue;
            }

            var positions = Walk(bytes, at, out var end);
            if (positions.Count == 0)
            {
                continue;
            }

            if (end == bytes.Length)
            {
                return positions;
            }

            // A walk from any later entry of this sequence would stop at the same place.
            at = positions[^1];
        }

        return [];
    }

    // Whether the bytes could start an index entry: its leading length fits, and its fields are possible for a delete
    // or a put. This finds entries where the index's checksum cannot be used.
    private static bool IsWellFormed(ReadOnlySpan<byte> entry)
    {
        if (!SegmentRow.CanRead(entry) || BinaryPrimitives.ReadUInt32LittleEndian(entry) > StateFormat.RowBytesMax)
        {
            return false;
        }

        var row = SegmentRow.Read(entry);
        var version = row.Version;
        if (version.ModRevision <= 0)
        {
            return false;
        }

        return version.IsTombstone
            ? version is { CreateRevision: 0, Version: 0, Lease: 0 } && row.ValueLength == 0
            : version is { CreateRevision: > 0, Version: > 0 } && version.CreateRevision <= version.ModRevision;
    }

    private bool VerifyIndex(SalvageFiles files, string path)
    {
        var start = _remains.Locate(Info.IndexOffset).Offset;

        // The difference between the checksums can locate one wrong byte. Try that correction.
        var syndrome = StateFormat.Checksum(0, _index) ^ Info.IndexChecksum;
        var correction = CrcCorrection.Find(_index.Length, syndrome);
        correction?.Flip(_index);
        var positions = Walk(_index, 0, out var end);
        var matchesChecksum = syndrome == 0 || correction is not null;
        var isValid = matchesChecksum && end == _index.Length && positions.Count == Info.Rows
            && SumValues(positions) == Info.IndexOffset - SegmentInfo.Magic.Length;
        if (!isValid)
        {
            // A second flip undoes the correction.
            correction?.Flip(_index);
            files.Report(path, start, "checksum mismatch in the segment's index");
            return false;
        }

        if (correction is { Offset: var offset })
        {
            files.Report(path, start + offset, "one byte of the index is wrong; its checksum restores it");
        }

        return true;
    }

    // Reads the index entries on both sides of a damaged region. Values are stored back to back, so their offsets are
    // computed from their lengths. Entries before the damage count forward from the first value. Entries after it count
    // backward from the last value.
    private void ReadFragments(byte[] bytes)
    {
        var prefix = Walk(_index, 0, out var end);
        var suffix = FindSuffix(_index);

        // Skip the last entry before the damage, because the damage may begin inside its key.
        var whole = prefix.SkipLast(end == _index.Length ? 0 : 1);
        _rows.AddRange(Locate(bytes, whole, ordinal: 0, SegmentInfo.Magic.Length)
            .Concat(Locate(bytes, suffix, Info.Rows - suffix.Count, Info.IndexOffset - SumValues(suffix)))
            .Where(static row => row.IsIntact).OrderBy(static row => row.At).DistinctBy(static row => row.At));
    }

    private long SumValues(List<int> positions) =>
        positions.Sum(at => (long)SegmentRow.Read(_index.AsSpan(at)).ValueLength);

    // Finds and verifies the values of consecutive index entries, skipping compacted (dead) ones. `ordinal` and
    // `offset` are the first entry's row number and value offset.
    private List<Row> Locate(byte[] bytes, IEnumerable<int> positions, int ordinal, long offset)
    {
        var rows = new List<Row>();
        foreach (var at in positions)
        {
            var row = SegmentRow.Read(_index.AsSpan(at));
            var isKnownDead = (uint)ordinal < Info.Rows && Info.IsDead(ordinal);
            if (!isKnownDead)
            {
                var isIntact = offset >= 0 && offset + row.ValueLength <= Info.IndexOffset
                    && !_remains.IsUnreadable(offset, row.ValueLength)
                    && StateFormat.Checksum(0, bytes.AsSpan((int)offset, row.ValueLength)) == row.Checksum;
                rows.Add(new Row(at, (int)offset, isIntact));
            }

            ordinal++;
            offset += row.ValueLength;
        }

        return rows;
    }

    /// <param name="At">The offset of a key version's entry in the segment's index.</param>
    /// <param name="ValueOffset">The offset of its value in the segment file.</param>
    /// <param name="IsIntact">Whether the value matches its checksum.</param>
    public readonly record struct Row(int At, int ValueOffset, bool IsIntact);
}
