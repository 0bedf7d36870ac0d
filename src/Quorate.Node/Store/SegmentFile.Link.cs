using Quorate.Mvcc;
using Quorate.Storage;

namespace Quorate.Node;

/// <content>Large values that stay in a hard-linked WAL file.</content>
internal sealed partial class SegmentFile
{
    /// <summary>
    /// The hard link to a WAL file that stores some of this segment's values; null if the segment's own file stores
    /// them all.
    /// </summary>
    public SegmentLink? Link { get; set; }

    /// <inheritdoc/>
    public int? UnusedLinkedBytes => Link?.Map.UnusedBytes;

    /// <inheritdoc/>
    public bool TryLink(int offset, ReadOnlySpan<byte> value, ValueLink source)
    {
        if ((Link ??= store.TryLink(id, source)) is not { } link)
        {
            return false;
        }

        try
        {
            ReadBack(link.File, source.Offset, value);
            link.Map.Add(offset, value.Length, source.Offset);
            return true;
        }
        catch (DamageException damage)
        {
            source.ReportDamage(damage.Offset, damage.What);
            return false;
        }
    }

    /// <inheritdoc/>
    public void Complete()
    {
        if (Link?.Map.Encode(id) is { } bytes)
        {
            using var map = store.Files.Create(SegmentLink.MapPathOf(file.Path));
            WriteDurably(map, 0, bytes);
        }
    }

    /// <summary>
    /// Marks the segment as damaged if one of its files is missing. It also checks the content of the map file, which
    /// locates the values stored in a hard-linked WAL file. The next checkpoint can rewrite the segment, because the
    /// open file handles and the in-memory map still work.
    /// </summary>
    public void CheckFiles()
    {
        if (!store.Files.FileExists(file.Path))
        {
            _ = IndexDamaged(0, "the file is missing");
        }
        else if (Link is { } link && !store.Files.FileExists(link.File.Path))
        {
            _ = IndexDamaged(0, $"{Path.GetFileName(link.File.Path)} is missing");
        }
        else if (Link?.Map.Encode(id) is { } map && SegmentLink.MapPathOf(file.Path) is var path && !Holds(path, map))
        {
            _ = IndexDamaged(0, $"{Path.GetFileName(path)} is missing or damaged");
        }
    }

    private bool Holds(string path, byte[] content)
    {
        try
        {
            using var stored = store.Files.Open(path, writable: false);
            ReadBack(stored, 0, content);
            return stored.Length == content.Length;
        }
        catch (StorageException fault)
        {
            // A file that exists but cannot be opened may be intact: the process may be out of file descriptors.
            return fault is not DamageException && store.Files.FileExists(path);
        }
    }

    // Returns the file that stores the bytes at an offset of the segment, and how many are contiguous there.
    private (IFile File, long Offset, int Length) Locate(long offset, int length) =>
        Link?.Map.Locate(offset, length) is { } piece
            ? (piece.IsLinked ? Link.File : file, piece.Offset, piece.Length)
            : (file, offset, length);
}
