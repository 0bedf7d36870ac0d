using Quorate.Storage;

namespace Quorate.Node;

/// <summary>The WAL file that holds a segment's large values, and the map of where they are in it.</summary>
internal sealed record SegmentLink(IFile File, LinkMap Map)
{
    public static string ValuesPathOf(string segment) => Path.ChangeExtension(segment, SnapshotFormat.ValuesExtension);

    public static string MapPathOf(string segment) => Path.ChangeExtension(segment, SnapshotFormat.MapExtension);

    /// <summary>
    /// Whether the segment at this path stores values in a hard-linked WAL file. Also true if only one of that file and
    /// its map file remains.
    /// </summary>
    public static bool Exists(IFileSystem files, string segment) =>
        files.FileExists(MapPathOf(segment)) || files.FileExists(ValuesPathOf(segment));

    /// <summary>Decodes a map file, which holds two copies of the map. Fails only if neither copy is usable.</summary>
    public static LinkMap ReadMap(IFile file, ulong id)
    {
        const int bytesMax = 16 << 20;
        var bytes = new byte[Math.Min(file.Length, bytesMax)];
        StorageException? error = null;
        foreach (var start in (ReadOnlySpan<int>)[0, bytes.Length / 2])
        {
            try
            {
                file.Read(start, bytes.AsSpan(start, bytes.Length / 2));
            }
            catch (StorageException fault)
            {
                error = fault;
            }
        }

        return LinkMap.Decode(bytes, id) ?? throw new DamageException(
            file.Path, 0, error is null ? "invalid value map" : $"it cannot be read ({error.Message})", error);
    }
}
