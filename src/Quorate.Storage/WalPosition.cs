using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>
/// Detects a WAL that is older than the rest of its data directory, such as a copy that was hidden under a mount point.
/// A file in the snapshot folder names a frame that is known to be durable; see docs/format/directory.md.
/// </summary>
/// <param name="files">The file system.</param>
/// <param name="walPath">The WAL folder.</param>
/// <param name="snapshotPath">The snapshot folder.</param>
/// <param name="identity">The owner of both.</param>
internal sealed class WalPosition(IFileSystem files, string walPath, string snapshotPath, LogIdentity identity)
{
    public const string FileName = "wal-position";

    /// <summary>Records that the WAL has reached a frame.</summary>
    public void Save(ulong frame) => NumberFile.Save(files, snapshotPath, FileName, (long)frame, identity.CrcStart());

    /// <summary>Prepares to read the WAL, with what the snapshot folder records about it.</summary>
    public WalRecovery BeginRecovery() => new(files, walPath, identity)
    {
        Covered = SnapshotDirectory.PeekNewest(files, snapshotPath),
        SavedFrame = (ulong)NumberFile.Load(files, snapshotPath, FileName, identity.CrcStart()),
    };

    /// <summary>
    /// Throws if the WAL ends too early. That is no <see cref="DamageException"/>, after which the member would catch
    /// up from its peers: its term and vote are outdated too, so it could vote twice in a term.
    /// </summary>
    /// <param name="wal">The WAL, once it has been read.</param>
    /// <param name="lastHeld">The last entry that the member held before it lost an earlier log, if it did.</param>
    public void Require(WalRecovery wal, EntryId lastHeld)
    {
        var saved = wal.SavedFrame;
        string? evidence = null;
        if (saved > wal.LastFrame)
        {
            evidence = $"it ends at batch {wal.LastFrame}, but this member had already written batch {saved}";
        }
        else if (lastHeld == EntryId.Zero)
        {
            // The member has never lost its log, so the WAL must reach every snapshot that it took itself. Mark is the
            // last entry in the WAL.
            evidence = FindOwnSnapshotAfter(wal.FirstGroup.Mark.Index, hasPosition: saved > 0);
        }

        if (evidence is not null)
        {
            throw new StorageException(
                walPath,
                $"The WAL in {walPath} is outdated or has lost its end: {evidence}. If it has its own disk, mount "
                + $"that and try again. {WalVolumes.AdviceIfLost}",
                inner: null);
        }
    }

    // Earlier releases neither save nor update the position. A snapshot may be ahead of the WAL if it came from a
    // leader and its installation was interrupted, but the only member of a cluster has taken its snapshots itself. Two
    // such snapshots are so unlikely that they count as the member's own, unless a position shows otherwise.
    private string? FindOwnSnapshotAfter(LogIndex last, bool hasPosition)
    {
        if (SnapshotDirectory.PeekNewest(files, snapshotPath) <= last)
        {
            return null;
        }

        var ahead = SnapshotDirectory.Open(new OverlayFileSystem(files), snapshotPath, identity).List()
            .Where(snapshot => snapshot.Last.Index > last).ToList();
        var isOwn = (ahead.Count > 1 && !hasPosition) || ahead.Exists(IsSoleMemberIn);
        return isOwn
            ? $"it ends at entry {last}, but this member's own checkpoint includes entry {ahead[0].Last.Index}"
            : null;

        bool IsSoleMemberIn(SnapshotMetadata snapshot) =>
            snapshot.Config is { IsJoint: false, Voters: [var only], Learners: [] } && only == identity.Member;
    }
}
