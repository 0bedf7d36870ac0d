namespace Quorate.Mvcc;

/// <summary>Corrects one flipped bit in the index of a segment; see docs/adr/0040-value-repair.md.</summary>
internal static class IndexCorrection
{
    /// <summary>
    /// Corrects an index in place, if flipping one bit makes its checksum match and the result is well formed.
    /// </summary>
    public static bool TryCorrect(SegmentInfo info, Span<byte> index)
    {
        if (index.Length != info.IndexBytes)
        {
            return false;
        }

        var checksumDifference = StateFormat.Checksum(0, index) ^ info.IndexChecksum;
        var singleBitErrors = Crc32CErrors.Find(index.Length, checksumDifference)
            .FindAll(static error => byte.IsPow2(error.Bits));
        if (singleBitErrors is not [var (at, mask)])
        {
            // No bit explains the difference, or several do.
            return false;
        }

        index[at] ^= mask;
        if (StateFormat.Checksum(0, index) == info.IndexChecksum && IsWellFormed(info, index))
        {
            return true;
        }

        // It was the wrong bit, so flip it back.
        index[at] ^= mask;
        return false;
    }

    // Checks that the index has a valid structure after a bit was corrected. A matching checksum is not enough: if many
    // bits are damaged, flipping one can make the checksum match by chance.
    private static bool IsWellFormed(SegmentInfo info, ReadOnlySpan<byte> index)
    {
        var rows = 0;
        var valuesEnd = (long)SegmentInfo.Magic.Length;
        var previous = (0L, 0u);
        while (SegmentRow.CanRead(index))
        {
            var row = SegmentRow.Read(index);
            var version = row.Version;
            var position = (version.ModRevision, version.SubRevision);

            // The unsigned comparisons also reject negative numbers.
            if (row.ValueLength < 0 || position.CompareTo(previous) <= 0
                || (ulong)version.CreateRevision > (ulong)version.ModRevision
                || (ulong)version.Version > (ulong)version.ModRevision)
            {
                return false;
            }

            rows++;
            valuesEnd += row.ValueLength;
            previous = position;
            index = index[row.Length..];
        }

        return index.IsEmpty && rows == info.Rows && valuesEnd == info.IndexOffset;
    }
}
