namespace Quorate.Mvcc;

/// <summary>
/// Builds a state machine from a checkpoint, one segment file at a time. It reads only each file's index; the values
/// stay on disk. After an exception, the loader can only be disposed.
/// </summary>
internal sealed class CheckpointLoader : IDisposable
{
    private readonly Checkpoint _checkpoint;
    private readonly SegmentIndex _index = new();
    private readonly List<Segment> _loaded = [];
    private StateMachine? _state;

    /// <param name="checkpoint">The checkpoint to load. The loader takes ownership of it.</param>
    /// <param name="options">The settings of the state machine, with the checkpoint's record store.</param>
    public CheckpointLoader(Checkpoint checkpoint, StateMachineOptions options)
    {
        _checkpoint = checkpoint;
        _state = new StateMachine(options);
        _state.BeginRestore();
        TotalBytes = checkpoint.Root.Segments.Sum(static segment => (long)segment.IndexBytes);
    }

    /// <summary>The total size of the indexes of the checkpoint's segments.</summary>
    public long TotalBytes { get; }

    /// <summary>The size of the segment indexes read so far.</summary>
    public long LoadedBytes { get; private set; }

    /// <summary>Loads the index of the checkpoint's next segment file. Returns false if none is left.</summary>
    public bool Step()
    {
        if (_loaded.Count == _checkpoint.Files.Count)
        {
            return false;
        }

        var file = _checkpoint.Files[_loaded.Count];
        var info = _checkpoint.Root.Segments[_loaded.Count];
        var table = _state!.Table;
        var offsets = GC.AllocateUninitializedArray<int>(info.Rows);

        // Versions are numbered from 1, consecutively across all files.
        var firstRow = _loaded is [.., var last] ? last.LastRow + 1 : 1;
        var firstRevision = 0L;
        _index.Load(file, info);
        for (var ordinal = 0; ordinal < offsets.Length; ordinal++)
        {
            offsets[ordinal] = _index.ValueOffset;
            var row = _index.Next();
            if (ordinal == 0)
            {
                firstRevision = row.Version.ModRevision;
            }

            // A dead version is compacted, but stays in the file until that is rewritten.
            if (!info.IsDead(ordinal))
            {
                table.Add(row, firstRow + ordinal);
            }
        }

        _loaded.Add(new Segment(file, info, firstRevision, firstRow, Rows: null, offsets));
        LoadedBytes += info.IndexBytes;
        return true;
    }

    /// <summary>Builds the key index and hands over the state machine, after the last step.</summary>
    public StateMachine Complete()
    {
        var state = _state!;
        var root = _checkpoint.Root;
        StoreInvariant.Holds(
            _loaded.Count == root.Segments.Count,
            $"the checkpoint is used after loading only {_loaded.Count} of its {root.Segments.Count} segments");
        state.Table.Segments!.Restore([.. _loaded], root.Meta, root.Tables);
        _checkpoint.ReleaseOwnership();
        state.EndRestore(root.Meta, root.Tables);
        _state = null;
        return state;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _state?.Dispose();
        _index.Dispose();
        _checkpoint.Dispose();
    }
}
