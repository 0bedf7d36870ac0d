using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>
/// Produces the log and snapshots of a format 1 directory in the current format; see docs/format/directory.md. Only
/// reads the old files: <see cref="DataDirectory"/> writes the new ones beside them and then switches over.
/// </summary>
internal sealed class Format1Migration : IDisposable
{
    private const int FrameBytesMax = 1024 * 1024;

    private readonly Format1Log _log;
    private readonly SnapshotDirectory _snapshots;
    private readonly string _snapshotPath;
    private readonly List<DamageException> _damaged = [];

    public Format1Migration(IFileSystem files, DataDirectory directory)
    {
        _snapshotPath = directory.SnapshotPath;
        _snapshots = SnapshotDirectory.Open(new OverlayFileSystem(files), _snapshotPath, directory.Identity.Log);
        _log = Format1Log.Open(files, directory.WalPath, directory.Identity.Log);
    }

    /// <summary>What <see cref="Plan"/> left out: a torn write, and damaged snapshots that are not needed.</summary>
    public IReadOnlyList<StorageFact> Facts =>
    [
        .. _log.Facts,
        .. _damaged.Select(damage => $"skipped snapshot {damage.Path}: {damage.What}").Concat(_snapshots.Damaged)
            .Select(reason => new StorageFact.NotMigrated(reason)),
    ];

    /// <summary>
    /// Plans the new files. Their content is converted while they are written, so keep this object open until they are
    /// complete.
    /// </summary>
    /// <exception cref="DamageException">No intact snapshot covers the entries before the log.</exception>
    public DirectoryStart Plan(WalOptions options)
    {
        // Skip snapshots that end before the log begins. They are unusable, because the entries in between are gone.
        var log = _log.Recovered;
        var needed = LogIndex.Max(log.Before.Index, log.Install?.Last.Index ?? LogIndex.Zero);
        var usable = _snapshots.List().Where(snapshot => snapshot.Last.Index >= needed && IsIntact(snapshot)).ToList();
        if (needed > LogIndex.Zero && usable.Count == 0)
        {
            throw _damaged.FirstOrDefault() ?? _snapshots.Unreadable ?? new DamageException(
                _snapshotPath, 0, $"the log begins after entry {needed}, but no intact snapshot reaches that far");
        }

        return new DirectoryStart
        {
            Log = options,
            Frames = Frames(log, needed > LogIndex.Zero ? usable[^1] : null, options),
            WriteSnapshot = target => usable.ForEach(snapshot => Convert(snapshot, target)),
        };
    }

    public void Dispose() => _log.Dispose();

    private bool IsIntact(SnapshotMetadata snapshot)
    {
        try
        {
            using var reader = _snapshots.Open(snapshot.Last)!;
            reader.VerifyNext(long.MaxValue);
            return true;
        }
        catch (DamageException damage)
        {
            _damaged.Add(damage);
            return false;
        }
    }

    private void Convert(SnapshotMetadata snapshot, SnapshotDirectory target)
    {
        using var reader = _snapshots.Open(snapshot.Last)!;
        using var writer = target.Create(snapshot);
        new Format1State(Path.Join(_snapshotPath, SnapshotFormat.NameOf(snapshot.Last)), reader, writer).Convert();
        writer.Complete();
    }

    /// <summary>
    /// Converts the log to frames of the current format. The new log begins after the snapshot
    /// <paramref name="first"/>, or at entry 1 if that is null.
    /// </summary>
    private IEnumerable<WalBatch> Frames(WalRecovered log, SnapshotMetadata? first, WalOptions options)
    {
        var written = 0UL;
        var batch = NextBatch();
        var entries = log.Entries.AsEnumerable();
        if (first is not null)
        {
            // Keep the entries after the snapshot only if the old log contains the snapshot's last entry. Otherwise the
            // snapshot replaces the whole log, as it would at startup.
            batch.AddInstall(first, keepSuffix: false);
            entries = _log.Contains(first.Last) ? entries.Where(entry => entry.Id.Index > first.Last.Index) : [];
        }

        // Limit the frame size. A WAL segment must have space for two copies of a frame, because recovery duplicates
        // the last frame.
        var frameBytes = Math.Min(FrameBytesMax, options.SegmentBytes / 4);
        foreach (var entry in entries)
        {
            if (batch.Count > 0 && batch.Bytes + entry.Length > frameBytes)
            {
                yield return batch;
                batch = NextBatch();
            }

            Add(batch, entry);
        }

        yield return batch;

        WalBatch NextBatch()
        {
            var next = new WalBatch(GroupId.First) { CommitHint = log.CommitHint };
            next.Begin(new WriteId(++written), log.HardState);
            return next;
        }
    }

    private void Add(WalBatch batch, EntryHeader entry)
    {
        var stored = _log.ReadPayload(entry);
        var payload = entry.Kind == EntryKind.Command ? Format1Command.Convert(stored) : stored;
        var record = new byte[EntryRecord.SizeOf(payload.Length)];
        var header = entry with { Length = record.Length };
        EntryRecord.Write(record, GroupId.First, header, payload);
        batch.Add(header, record);
    }
}
