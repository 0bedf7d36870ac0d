using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// A checkpoint's segment file can omit large values that are already in a WAL file. <c>File</c> is a hard link to that
/// WAL file, or a copy of it. <c>Map</c> locates the omitted values in <c>File</c>.
/// </summary>
internal sealed record SegmentLink(IFile File, LinkMap Map)
{
    public static string ValuesPathOf(string segment) => Path.ChangeExtension(segment, SnapshotFormat.ValuesExtension);

    public static string MapPathOf(string segment) => Path.ChangeExtension(segment, SnapshotFormat.MapExtension);

    /// <summary>
    /// Whether the checkpoint segment at this path has a linked WAL file, a map of the values in such a file, or both.
    /// </summary>
    public static bool Exists(IFileSystem files, string segment) =>
        files.FileExists(MapPathOf(segment)) || files.FileExists(ValuesPathOf(segment));

    /// <summary>
    /// Reads a segment's <c>LinkMap</c>. The file holds two copies of it, and the read fails only if neither is usable.
    /// </summary>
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
