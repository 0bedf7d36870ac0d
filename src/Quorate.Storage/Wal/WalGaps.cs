namespace Quorate.Storage;

/// <summary>
/// The WAL files that a startup found missing, without proof that they held frames (<see cref="WalEndKind.Gap"/>). An
/// empty marker file stands for each, until the operator deletes it. After recovery, the background thread owns this.
/// </summary>
/// <remarks>
/// Invariant: no slot names the segment before a gap until that gap's marker is durable, because such a slot makes the
/// end of the log look verified.
/// </remarks>
internal sealed class WalGaps(IFileSystem files, string directory)
{
    private const string Extension = ".missing";

    private volatile ulong[] _segments = [];
    private ulong _unsaved;

    /// <summary>One warning for each gap. Thread-safe.</summary>
    public IEnumerable<string> Warnings => _segments.Select(segment => Describe(directory, segment));

    /// <summary>Returns the segment that a marker file stands for, or null for any other name.</summary>
    public static ulong? SegmentOf(string name) =>
        name.EndsWith(Extension, StringComparison.Ordinal) ? WalSegment.IdOf(name[..^Extension.Length]) : null;

    /// <summary>Tells the operator what a gap means, and how to clear the warning.</summary>
    public static string Describe(string directory, ulong segment) =>
        $"WAL file {WalSegment.NameOf(segment)} was missing at a startup, so the last writes before that startup may "
        + "be lost. Quorate 0.1.0 also leaves such a gap without a loss, for example on a full disk. Do not put the "
        + "file back. Check your data (docs/troubleshooting/troubleshooting.md#a-wal-file-is-missing), and then "
        + $"delete {MarkerPath(directory, segment)} to clear this warning";

    /// <summary>Notes the existing markers, and a gap at the end of the log. Changes no file.</summary>
    public void Read(IReadOnlyList<string> names, WalEnd end)
    {
        _segments = [.. names.Select(SegmentOf).OfType<ulong>()];
        if (end.Kind == WalEndKind.Gap)
        {
            _unsaved = end.Segment;
            _segments = [.. _segments.Union([end.Segment])];
        }
    }

    /// <summary>Returns the id that a slot may record for a frame in this segment; 0 for none. Thread-safe.</summary>
    public ulong IdForSlot(ulong segment) => Volatile.Read(ref _unsaved) == segment + 1 ? 0 : segment;

    /// <summary>Saves the marker of a new gap unless the disk is full, and forgets those that were deleted.</summary>
    public void Update()
    {
        if (_unsaved > 0)
        {
            TrySave();
        }

        if (_segments.Length > 0)
        {
            _segments = Array.FindAll(_segments, id => id == _unsaved || files.FileExists(MarkerPath(directory, id)));
        }
    }

    private static string MarkerPath(string directory, ulong segment) =>
        Path.Join(directory, WalSegment.NameOf(segment) + Extension);

    private void TrySave()
    {
        try
        {
            var path = MarkerPath(directory, _unsaved);
            if (!files.FileExists(path))
            {
                files.Create(path).Dispose();
            }

            files.SyncDirectory(directory);
            Volatile.Write(ref _unsaved, 0);
        }
        catch (DiskFullException)
        {
            // The member must start on a full disk too. The next update tries again.
        }
    }
}
