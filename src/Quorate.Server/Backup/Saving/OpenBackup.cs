using System.Collections;
using Microsoft.Extensions.Logging;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Server;

/// <summary>
/// A backup in progress. It keeps a view of the store open until it is disposed, or until that view holds more old data
/// than the <see cref="MemoryPlan"/> allows.
/// </summary>
internal sealed class OpenBackup : IDisposable
{
    // Held while the view is being read. The view can thus be closed even if the backup's destination hangs.
    private readonly Lock _gate = new();
    private readonly ReadView _view;
    private readonly IHostedMember _member;
    private readonly ILogger _logger;
    private readonly MemoryMonitor? _memory;
    private bool _isAborted;

    /// <param name="view">The read view to back up. This object takes ownership.</param>
    /// <param name="member">The member that is being backed up.</param>
    /// <param name="logger">Logs when damaged history is left out of the backup, or the backup is aborted.</param>
    public OpenBackup(ReadView view, IHostedMember member, ILogger logger)
    {
        (_view, _member, _logger) = (view, member, logger);
        (Revision, IsDowngradeEnabled) = (view.Revision, view.IsDowngradeEnabled);
        (CompactRevision, AppliedIndex) = (view.CompactRevision, view.Applied.Index);
        _memory = member.Space?.Memory;
        _memory?.HoldsTooMuch += Abort;
    }

    /// <summary>The revision that is being backed up.</summary>
    public Revision Revision { get; }

    public Revision CompactRevision { get; }

    public ulong AppliedIndex { get; }

    /// <summary>Where the file's history starts if it omits damaged history. Set while the file is read.</summary>
    public Revision? ShortenedTo { get; private set; }

    /// <summary>The SHA-256 that the file ends with, once it has been read.</summary>
    public ReadOnlyMemory<byte> Digest { get; private set; }

    /// <summary>Whether a downgrade is in progress in the state that is being backed up.</summary>
    public bool IsDowngradeEnabled { get; }

    /// <summary>
    /// Returns the pieces of the snapshot file, each with the number of bytes that follow it. The enumerator blocks its
    /// thread: it reads the disk, and pauses for writes. Each piece is valid until the next one is read.
    /// </summary>
    /// <exception cref="BackupAbortedException">The backup held too much memory.</exception>
    public IEnumerable<(byte[] Bytes, long Remaining)> Read(CancellationToken cancellationToken) =>
        Read(() => ReadAll(cancellationToken), cancellationToken);

    /// <summary>Like <see cref="Read(CancellationToken)"/>, but returns the increment that continues a file.</summary>
    public IEnumerable<(byte[] Bytes, long Remaining)> ReadAfter(ChainEnd last, CancellationToken cancellationToken)
    {
        return Read(ReadIncrement, cancellationToken);

        IEnumerable<(byte[] Bytes, long Remaining)> ReadIncrement()
        {
            // Otherwise a merge would claim to have the history that the start of the chain omits.
            if (last.ShortenedTo is { } start)
            {
                Shorten(start);
            }

            return BackupStream.Of(_view, last.File, last.Revision, cancellationToken);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _memory?.HoldsTooMuch -= Abort;
        _view.Dispose();
    }

    private IEnumerable<(byte[] Bytes, long Remaining)> Read(
        Func<IEnumerable<(byte[] Bytes, long Remaining)>> open, CancellationToken cancellationToken)
    {
        // Opening reads the view too, so it must happen within the first step.
        var opened = new[] { open }.SelectMany(static read => read());
        using var pieces = new BackupPacer(_member.Metrics).Pace(opened, cancellationToken).GetEnumerator();
        while (MoveNextUnlessAborted(pieces))
        {
            Digest = pieces.Current.Bytes;
            yield return pieces.Current;
        }

        // The destination may still take long to store and verify the file.
        Dispose();
    }

    private bool MoveNextUnlessAborted(IEnumerator pieces)
    {
        lock (_gate)
        {
            return Volatile.Read(ref _isAborted) ? throw new BackupAbortedException() : pieces.MoveNext();
        }
    }

    // This runs on the node loop, which must not wait for a read.
    private void Abort()
    {
        if (!Interlocked.Exchange(ref _isAborted, true))
        {
            ThreadPool.UnsafeQueueUserWorkItem(static backup => backup.CloseView(), this, preferLocal: false);
        }
    }

    private void CloseView()
    {
        lock (_gate)
        {
            _view.Dispose();
        }

        _logger.BackupAborted(Revision.Value, BackupAbortedException.Cause);
    }

    private IEnumerable<(byte[] Bytes, long Remaining)> ReadAll(CancellationToken cancellationToken)
    {
        // Leave damaged history out instead of failing the backup. Floors.Lowest is the oldest revision still kept.
        var start = FindIntactHistory(cancellationToken);
        if (start.Value > _view.Root.Floors.Lowest)
        {
            Shorten(start);
            _logger.BackupShortened(start.Value);
        }

        return BackupStream.Of(_view, cancellationToken);
    }

    private void Shorten(Revision start)
    {
        _view.HideHistoryBefore(start);
        ShortenedTo = start;
    }

    // Returns the revision from which all history is readable. This must be known before sending starts, because the
    // backup's layout is then fixed and a damaged value can no longer be left out.
    // Normally this scans only segment files with known damage, and relies on peers to repair any other damage. With a
    // single voter or no leader, such a repair is unlikely, so it scans all files.
    private Revision FindIntactHistory(CancellationToken cancellationToken)
    {
        var raft = _member.Raft;
        var start = _view.Root.Floors.Lowest;
        var isRepairUnlikely = raft.Config.Voters.Length == 1 || raft.Leader == NodeId.None;
        var segments = _view.Root.Segments?.Files ?? [];
        var toScan = segments.Where(segment => isRepairUnlikely || segment.File.Damage != SegmentDamage.None);
        foreach (var segment in toScan)
        {
            cancellationToken.ThrowIfCancellationRequested();
            using var versions = VersionCursor.ScanFromRow(_view, segment.FirstRow);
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

/// <summary>Thrown when reading a backup that the member has aborted to free memory.</summary>
internal sealed class BackupAbortedException() : IOException(Cause)
{
    public const string Cause =
        "the store changed so much during the backup that the old data no longer fit in memory; read the backup "
        + "faster, take it when there are fewer writes, or raise the member's memory limit";
}
