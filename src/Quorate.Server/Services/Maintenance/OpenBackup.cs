using System.Diagnostics;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Server.Services;

/// <summary>A backup in progress. It keeps a view of the store open until it is disposed.</summary>
/// <param name="view">The read view to back up.</param>
/// <param name="member">The member that is being backed up.</param>
/// <param name="values">Logs when damaged history is left out of the backup.</param>
internal sealed class OpenBackup(ReadView view, IHostedMember member, ValueReads values) : IDisposable
{
    // While the cluster is committing writes, a backup pauses for this multiple of the time it spent working.
    private const int PauseFactor = 6;

    private static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan PauseMax = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan IdleAfter = TimeSpan.FromMilliseconds(50);

    /// <summary>Whether a downgrade is in progress in the state that is being backed up.</summary>
    public bool IsDowngradeEnabled => view.IsDowngradeEnabled;

    /// <summary>
    /// Returns the pieces of the snapshot file, each with the number of bytes that follow it. The enumerator blocks its
    /// thread: it reads the disk, and pauses to leave CPU time for client requests.
    /// </summary>
    public IEnumerable<(byte[] Bytes, long Remaining)> Read(CancellationToken cancellationToken)
    {
        // Leave damaged history out instead of failing the backup. Floors.Lowest is the oldest revision still kept.
        var start = FindIntactHistory(cancellationToken);
        if (start.Value > view.Root.Floors.Lowest)
        {
            view.HideHistoryBefore(start);
            values.ReportShortenedBackup(start);
        }

        var commit = member.Raft.Commit;
        var committedAt = 0L;
        var pause = TimeSpan.Zero;
        var began = Stopwatch.GetTimestamp();
        foreach (var piece in BackupStream.Of(view, cancellationToken))
        {
            if (member.Raft.Commit != commit)
            {
                commit = member.Raft.Commit;
                committedAt = Stopwatch.GetTimestamp();
            }

            // While the cluster commits writes, pause in proportion to the time spent reading. Short pauses add up.
            var hasSeenCommit = committedAt != 0;
            var isBusy = hasSeenCommit && Stopwatch.GetElapsedTime(committedAt) < IdleAfter;
            pause = isBusy ? pause + (PauseFactor * Stopwatch.GetElapsedTime(began)) : TimeSpan.Zero;
            if (pause >= PauseMin)
            {
                cancellationToken.WaitHandle.WaitOne(pause < PauseMax ? pause : PauseMax);
                pause = TimeSpan.Zero;
            }

            yield return piece;
            began = Stopwatch.GetTimestamp();
        }
    }

    /// <inheritdoc/>
    public void Dispose() => view.Dispose();

    // Returns the revision from which all history is readable. This must be known before sending starts, because the
    // backup's layout is then fixed and a damaged value can no longer be left out.
    // Normally this scans only segment files with known damage, and relies on peers to repair any other damage. With a
    // single voter or no leader, such a repair is unlikely, so it scans all files.
    private Revision FindIntactHistory(CancellationToken cancellationToken)
    {
        var raft = member.Raft;
        var start = view.Root.Floors.Lowest;
        var isRepairUnlikely = raft.Config.Voters.Length == 1 || raft.Leader == NodeId.None;
        var segments = view.Root.Segments?.Files ?? [];
        var toScan = segments.Where(segment => isRepairUnlikely || segment.File.Damage != SegmentDamage.None);
        foreach (var segment in toScan)
        {
            cancellationToken.ThrowIfCancellationRequested();
            using var versions = new VersionCursor(view, segment.FirstRevision, isScan: true);
            while (versions.MoveNext() && versions.Row <= segment.LastRow)
            {
                // An unreadable old version is left out by starting the history at the revision that replaced it.
                if (versions.SupersededAt is { } end && end > start && !CanRead(versions))
                {
                    start = end;
                }
            }
        }

        return new Revision(start);
    }

    private static bool CanRead(VersionCursor version)
    {
        try
        {
            _ = version.Read();
            return true;
        }
        catch (DamageException)
        {
            return false;
        }
    }
}
