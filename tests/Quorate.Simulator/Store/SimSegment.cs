using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Storage;

namespace Quorate.Simulator;

/// <summary>
/// Accesses one of a member's value files (segments) directly on the simulated disk, bypassing the member.
/// </summary>
internal sealed class SimSegment
{
    private readonly SimInode _file;
    private readonly (SimInode Values, SimInode MapFile, LinkMap Map)? _link;

    public SimSegment(SimDisk disk, StoreProbe probe, Segment segment)
    {
        Info = segment.Info;
        var path = $"{probe.Folder}/{SnapshotFormat.SegmentNameOf(Info.Id)}";
        _file = Find(path);
        if (((SegmentFile)segment.File).Link is { } link)
        {
            _link = (Find(SegmentLink.ValuesPathOf(path)), Find(SegmentLink.MapPathOf(path)), link.Map);
        }

        SimInode Find(string name) =>
            disk.Find(name) ?? throw new CheckerException("Segments", $"{name} is in use, but the file is gone");
    }

    public SegmentInfo Info { get; }

    public bool IsIndexIntact => !_file.IsUnreadable(IndexOffset, Info.IndexBytes)
        && StateFormat.Checksum(0, _file.Cached[IndexOffset..]) == Info.IndexChecksum;

    private int IndexOffset => Locate(Info.IndexOffset).Offset;

    public static bool IsIntact(SimInode file, int offset, ValueId id) =>
        !file.IsUnreadable(offset, id.Length) && id.Matches(file.Cached.Slice(offset, id.Length));

    /// <summary>Returns the file that holds a byte of the segment, and the byte's offset in that file.</summary>
    public (SimInode File, int Offset) Locate(int offset) => _link?.Map.Locate(offset, 1) is { } piece
        ? (piece.IsLinked ? _link.Value.Values : _file, (int)piece.Offset)
        : (_file, offset);

    /// <summary>
    /// Whether the segment's index or one of its live values is corrupt. If the segment keeps some values in a
    /// hard-linked WAL file, the map that locates them is checked too.
    /// </summary>
    public bool IsDamaged()
    {
        if (_link is ({ }, { IsRotted: true } stored, { } map) && !stored.Cached.SequenceEqual(map.Encode(Info.Id)))
        {
            return true;
        }

        if (!_file.IsRotted && _link is not { Values.IsRotted: true })
        {
            return false;
        }

        var index = _file.Cached[IndexOffset..];
        var isDamaged = !IsIndexIntact;
        for (var (ordinal, offset) = (0, SegmentInfo.Magic.Length); ordinal < Info.Rows && !isDamaged; ordinal++)
        {
            var row = SegmentRow.Read(index);
            var (file, at) = Locate(offset);
            isDamaged = !Info.IsDead(ordinal) && !IsIntact(file, at, ValueId.Of(row));
            index = index[row.Length..];
            offset += row.ValueLength;
        }

        return isDamaged;
    }
}
