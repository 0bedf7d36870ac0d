using Quorate.Mvcc;
using Quorate.Storage;

namespace Quorate.Node;

/// <content>
/// Lets a checkpoint's segment file refer to large values in a hard-linked WAL file instead of copying them.
/// </content>
internal sealed partial class SegmentFile
{
    private bool _hasTriedLink;

    /// <summary>
    /// The hard link to a WAL file that stores some of this segment's values; null if the segment's own file stores
    /// them all.
    /// </summary>
    public SegmentLink? Link { get; set; }

    /// <summary>Whether it was opened next to a linked file. A purge must erase that file even if unused.</summary>
    public bool HadLinkFiles { get; init; }

    /// <inheritdoc/>
    public int? UnusedLinkedBytes => Link?.Map.UnusedBytes ?? (HadLinkFiles ? 0 : null);

    /// <inheritdoc/>
    public bool TryLink(int offset, ReadOnlySpan<byte> value, ValueLink source)
    {
        if (!_hasTriedLink)
        {
            Link = store.TryLink(id, source);
            _hasTriedLink = true;
        }

        if (Link is not { } link)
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
    /// Marks this checkpoint segment as damaged if its own file, its hard-linked WAL file or its <c>LinkMap</c> file is
    /// missing, or if the map file is corrupt. The values stay readable through the open file handles and the in-memory
    /// map, so the next checkpoint can rewrite the segment.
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
        else if (Link?.Map.Encode(id) is { } map)
        {
            var path = SegmentLink.MapPathOf(file.Path);
            if (!SeemsIntact(path, map))
            {
                _ = IndexDamaged(0, $"{Path.GetFileName(path)} is missing or damaged");
            }
        }
    }

    private bool SeemsIntact(string path, byte[] content)
    {
        try
        {
            using var stored = store.Files.Open(path, writable: false);
            ReadBack(stored, 0, content);
            return stored.Length == content.Length;
        }
        catch (StorageException fault)
        {
            // Assume that the file is intact unless it is missing or known to be damaged. The error may have another
            // cause, such as running out of file descriptors.
            return fault is not DamageException && store.Files.FileExists(path);
        }
    }

    // Maps a byte range of the segment to its location in the segment's own file or the linked WAL file. The returned
    // length covers only the first contiguous piece.
    private (IFile File, long Offset, int Length) Locate(long offset, int length)
    {
        if (Link?.Map.Locate(offset, length) is not { } piece)
        {
            return (file, offset, length);
        }

        return (piece.IsLinked ? Link.File : file, piece.Offset, piece.Length);
    }
}
