namespace Quorate.Mvcc;

/// <summary>Identifies the value of one version on every member, whatever its segment files look like.</summary>
/// <param name="Revision">The revision that wrote it.</param>
/// <param name="SubRevision">Its place among the changes of that revision.</param>
/// <param name="Length">Its length in bytes.</param>
/// <param name="Checksum">Its CRC-32C.</param>
internal readonly record struct ValueId(long Revision, uint SubRevision, int Length, uint Checksum)
{
    /// <summary>The id of the value of an index entry.</summary>
    public static ValueId Of(in SegmentRow row) =>
        new(row.Version.ModRevision, row.Version.SubRevision, row.ValueLength, row.Checksum);

    /// <summary>Whether these bytes have the value's length and checksum.</summary>
    public bool Matches(ReadOnlySpan<byte> bytes) =>
        bytes.Length == Length && StateFormat.Checksum(0, bytes) == Checksum;
}
