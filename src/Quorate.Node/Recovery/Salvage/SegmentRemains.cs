using Quorate.Mvcc;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// Reads a checkpoint's segment file that may be damaged, including any values that it keeps in a WAL file.
/// </summary>
internal sealed class SegmentRemains(SalvageFiles files, string path, ulong id)
{
    private LinkMap? _map;

    /// <summary>
    /// Returns the segment's bytes, with zeros where they are unreadable. Call this before the other methods.
    /// </summary>
    /// <param name="info">The segment's entry in a checkpoint; null if that is lost.</param>
    public byte[] Read(SegmentInfo? info)
    {
        var own = files.ReadAll(path);

        // A segment may keep some of its values in a WAL file instead of its own file. `gap` is their size: the
        // segment's length according to the checkpoint, minus the length of its own file. This works even if the WAL
        // file and the value map are lost, provided that the segment's own file still ends with an intact index.
        var endsWithIndex = info is not null && own.Length >= info.IndexBytes
            && StateFormat.Checksum(0, own.AsSpan(^info.IndexBytes)) == info.IndexChecksum;
        var gap = endsWithIndex ? info!.FileBytes - own.Length : 0;
        var isSelfContained =
            own.Length == info?.FileBytes || (gap <= 0 && !SegmentLink.Exists(files.CreateOverlay(), path));
        if (isSelfContained)
        {
            return own;
        }

        var linked = files.ReadAll(SegmentLink.ValuesPathOf(path));
        var mapPath = SegmentLink.MapPathOf(path);
        var encoded = files.ReadAll(mapPath);
        _map = LinkMap.Decode(encoded, id);
        if (_map is null || !encoded.AsSpan().SequenceEqual(_map.Encode(id)))
        {
            files.Report(mapPath, 0, _map is null ? "invalid value map" : "one copy of the value map is damaged");
        }

        if (_map is null)
        {
            // The map that locates this segment's values in the WAL file is lost. Insert zeros in place of those
            // values. The segment's index is then at its expected offset, so the keys can still be listed.
            return gap <= 0 ? own : [.. own[..^info!.IndexBytes], .. new byte[gap], .. own[^info.IndexBytes..]];
        }

        var bytes = new byte[own.Length + _map.LinkedBytes];
        for (var at = 0; at < bytes.Length;)
        {
            var (isLinked, offset, length) = _map.Locate(at, bytes.Length - at);
            var source = isLinked ? linked : own;
            var start = (int)Math.Min(offset, source.Length);
            var end = (int)Math.Min(offset + length, source.Length);
            source.AsSpan(start..end).CopyTo(bytes.AsSpan(at));
            at += length;
        }

        return bytes;
    }

    /// <summary>Translates an offset in the segment to a file and an offset in that file.</summary>
    public (string Path, long Offset) Locate(long offset)
    {
        if (_map?.Locate(offset, 1) is not { } piece)
        {
            return (path, offset);
        }

        return (piece.IsLinked ? SegmentLink.ValuesPathOf(path) : path, piece.Offset);
    }

    /// <summary>Whether the value at an offset of the segment is on a page that could not be read.</summary>
    public bool IsUnreadable(long offset, int length)
    {
        var (file, at) = Locate(offset);
        return files.IsUnreadable(file, at, length);
    }
}
