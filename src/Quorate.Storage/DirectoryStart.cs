using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>
/// The initial contents of a data directory that gets a new identity: the first WAL frame and, optionally, a snapshot
/// that precedes it. Every new WAL gets at least one frame, so finding none later means that the log was lost.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DirectoryStart
{
    /// <summary>Settings of the log.</summary>
    public WalOptions Log { get; init; } = new();

    /// <summary>The first WAL frame to write; null for an empty frame of term 0.</summary>
    public WalBatch? FirstFrame { get; init; }

    /// <summary>Writes the snapshot that precedes the log; null for a log that starts at index 1.</summary>
    public Action<SnapshotDirectory>? WriteSnapshot { get; init; }

    /// <summary>
    /// Details of the quorum recovery that gives the data directory a new identity; null in all other cases. If set,
    /// the directory's previous contents are not deleted.
    /// </summary>
    public RecoveryNote? Recovery { get; init; }

    /// <summary>Where a new data directory keeps its WAL; null to keep it inside.</summary>
    internal string? WalDirectory { get; init; }

    /// <summary>Whether a new data directory may contain unrelated files, which are left alone.</summary>
    internal bool AllowsOtherFiles { get; init; }

    /// <summary>The frames of the initial log, at least one. Overrides <see cref="FirstFrame"/> if set.</summary>
    internal IEnumerable<WalBatch>? Frames { get; init; }

    /// <summary>
    /// Durably creates the log and snapshots of a new identity, in the folders that <paramref name="life"/> names.
    /// Those folders must be empty or missing.
    /// </summary>
    internal void Make(IFileSystem files, string path, DirectoryLife life, LogIdentity identity)
    {
        WriteLog(files, Path.Join(path, life.Wal), identity);
        var snapshots = SnapshotDirectory.Open(files, Path.Join(path, life.Snapshots), identity);
        WriteSnapshot?.Invoke(snapshots);
    }

    private void WriteLog(IFileSystem files, string directory, LogIdentity identity)
    {
        using var wal = Wal.Open(Log, files, directory, identity);
        foreach (var batch in Frames ?? [FirstFrame ?? NothingYet()])
        {
            WriteFrame(wal, batch, directory);
        }
    }

    /// <summary>Durably appends one frame to a log that no member is using.</summary>
    internal static void WriteFrame(Wal wal, WalBatch batch, string directory)
    {
        wal.OpenGroup(batch.Group);
        DiskWrite? write;
        while (!wal.TryFrame([batch], out write))
        {
            if (!wal.PumpBackground() && wal.NoRoom)
            {
                throw new DiskFullException(directory, inner: null);
            }
        }

        DiskWrite.Run(write!);
        wal.Written(write!);
    }

    private static WalBatch NothingYet()
    {
        var batch = new WalBatch(GroupId.First);
        batch.Begin(new WriteId(1), default);
        return batch;
    }
}
