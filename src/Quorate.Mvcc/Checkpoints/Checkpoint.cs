namespace Quorate.Mvcc;

/// <summary>A stored checkpoint with all its segment files open, so that none of them can be deleted.</summary>
internal sealed class Checkpoint : IDisposable
{
    private readonly List<ISegmentFile> _files = [];

    /// <summary>Opens every segment file that <paramref name="root"/> lists. Throws if one is missing.</summary>
    public Checkpoint(CheckpointRoot root, IRecordStore store)
    {
        Root = root;
        try
        {
            foreach (var segment in root.Segments)
            {
                _files.Add(store.Open(segment));
            }
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>The content of the checkpoint's snapshot file, which lists its segment files.</summary>
    public CheckpointRoot Root { get; }

    /// <summary>The files, in the order of <see cref="CheckpointRoot.Segments"/>.</summary>
    public IReadOnlyList<ISegmentFile> Files => _files;

    /// <summary>
    /// Makes the caller responsible for closing the segment files. <c>Dispose</c> then leaves them open.
    /// </summary>
    public void ReleaseOwnership() => _files.Clear();

    /// <inheritdoc/>
    public void Dispose()
    {
        _files.ForEach(static file => file.Dispose());
        _files.Clear();
    }
}
