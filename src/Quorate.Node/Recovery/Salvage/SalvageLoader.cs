using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>Fills an empty state machine from segment files that may be damaged. The values stay on disk.</summary>
internal sealed class SalvageLoader(
    SalvageSource source, StateMachine machine, SalvageLosses losses, RewrittenValues rewritten)
{
    // If salvaged keys refer to a lease that was lost, the lease is recreated with this TTL so that the keys still
    // expire. A restore at an earlier revision does the same.
    private const long RecreatedLeaseSeconds = 3600;

    private readonly List<Segment> _loaded = [];
    private readonly List<SegmentSalvage> _unverified = [];
    private VersionId _last;
    private long _rows;

    /// <summary>Loads the segment files that a checkpoint lists.</summary>
    public void Load(CheckpointRoot root)
    {
        machine.BeginRestore();
        var floor = new HistoryFloors(root.Tables.Floors.Ranges, root.Meta.CompactRevision.Value).Lowest;
        var end = new VersionId(root.Meta.Revision.Value + 1, 0);
        foreach (var info in root.Segments)
        {
            var segment = new SegmentSalvage(source, info.Id, info);
            if (segment is { IsVerified: true, Rows: [var first, ..] })
            {
                AddUnverified(VersionId.Of(segment.Read(first).Version), floor);
                Add(segment, end);
            }
            else if (info.LiveRows > 0)
            {
                _unverified.Add(segment);
            }
        }

        AddUnverified(end, floor);
        Complete(root.Meta, root.Tables);
    }

    /// <summary>
    /// Loads all readable key versions from the segment files. Used when the checkpoint's root, the file that lists its
    /// segment files, is lost.
    /// </summary>
    /// <param name="ids">The segment file ids. An interrupted rewrite may leave the same versions in two files.</param>
    /// <param name="applied">The last entry that the lost checkpoint included.</param>
    /// <param name="older">An older checkpoint for the leases, users and roles, if there is one.</param>
    public void LoadWithoutRoot(IEnumerable<ulong> ids, LogIndex applied, CheckpointRoot? older)
    {
        machine.BeginRestore();
        var tables = older?.Tables ?? ReplicatedTables.Empty(machine.Options);
        tables = tables.With(FloorTable.Empty);
        var leases = tables.Leases;
        foreach (var segment in ids.Select(id => new SegmentSalvage(source, id, info: null))
            .Where(static segment => segment.Rows.Count > 0)
            .OrderBy(static segment => segment.Read(segment.Rows[0]).Version.ModRevision)
            .ThenBy(static segment => segment.Read(segment.Rows[0]).Version.SubRevision))
        {
            Add(segment, new VersionId(long.MaxValue, 0));

            // Recreate each lease that a key refers to and the table lacks. Id 0 means that the key has no lease.
            leases = segment.Rows.Select(row => segment.Read(row).Version.Lease).Aggregate(
                leases,
                static (table, id) => id == 0 || table.TryGet(id, out _)
                    ? table
                    : table.With(new Lease(id, RecreatedLeaseSeconds, RenewedAt: 1)));
        }

        losses.MarkUncertain(after: default, new VersionId(_last.Revision + 1, 0));
        losses.Gaps.Add(
            $"the snapshot at entry {applied} is lost, so its keys cannot be verified and may have been deleted; "
            + (older is null
                ? "its users and roles are lost, and AUTHENTICATION MAY BE DISABLED in the backup"
                : $"users, roles and leases are those of entry {older.Meta.Applied.Index}"));
        var meta = new MetaRow
        {
            Applied = new AppliedId(0, applied.Value),
            Revision = new Revision(Math.Max(_last.Revision, Revision.Empty.Value)),
            CompactRevision = Revision.NeverCompacted,
            FeatureLevel = machine.Options.FeatureLevel,
            Limits = StateLimits.Default,
        };
        Complete(meta, tables.With(leases));
    }

    // Loads the segment files with a damaged index, which were collected in _unverified. Accepts only key versions
    // older than `before`, the first verified version that follows these files.
    private void AddUnverified(VersionId before, long floor)
    {
        if (_unverified.Count == 0)
        {
            return;
        }

        var after = _last;
        var rows = _rows;
        _unverified.ForEach(segment => Add(segment, before));
        var total = _unverified.Sum(static segment => (long)segment.Info.LiveRows);
        var names = string.Join(", ", _unverified.Select(static one => SnapshotFormat.SegmentNameOf(one.Info.Id)));
        losses.Gaps.Add(
            $"the index of {names} is damaged: of its {total} versions between revisions {after.Revision} and "
            + $"{before.Revision}, {total - (_rows - rows)} are lost with their keys, and the rest cannot be verified");

        // The damaged files may have lost a write to any key, so normally all earlier key versions are marked as
        // possibly stale. The exception is damage that ends at or before `floor`, the lowest compact revision. The
        // checkpoint records which versions were overwritten by then, so only the damaged revisions are marked.
        var newest = before.Sub == 0 ? before.Revision - 1 : before.Revision;
        losses.MarkUncertain(newest <= floor ? after : default, before);
        _unverified.Clear();
    }

    // Loads those of a segment's versions that come after the last loaded one and before `before`.
    private void Add(SegmentSalvage segment, VersionId before)
    {
        var offsets = new List<int>();
        var copies = new List<(int Offset, ValueId Value, byte[] Bytes)>();
        var firstRow = _rows + 1;
        var firstRevision = 0L;
        foreach (var place in segment.Rows)
        {
            var row = segment.Read(place);
            var id = VersionId.Of(row.Version);

            // This skips duplicates from an interrupted rewrite, and rows that a damaged index puts out of order.
            if (_last.IsBefore(id) && id.IsBefore(before))
            {
                _last = id;
                if (offsets.Count == 0)
                {
                    firstRevision = id.Revision;
                }

                _rows++;
                machine.Table.Add(row, _rows);
                offsets.Add(place.ValueOffset);
                if (place.IsIntact)
                {
                    continue;
                }

                if (rewritten.FindCopy(ValueId.Of(row)) is { } copy)
                {
                    copies.Add((place.ValueOffset, ValueId.Of(row), copy));
                }
                else
                {
                    losses.AddDamaged(id);
                }
            }
        }

        if (offsets.Count > 0)
        {
            var file = (SegmentFile)machine.Options.Store!.Open(segment.Info);
            copies.ForEach(copy => file.UseCopy(copy.Offset, copy.Value, copy.Bytes));
            _loaded.Add(new Segment(file, segment.Info, firstRevision, firstRow, Rows: null, [.. offsets]));
        }
    }

    private void Complete(in MetaRow meta, ReplicatedTables tables)
    {
        machine.Table.Segments!.Restore([.. _loaded], meta, tables);
        machine.EndRestore(meta, tables);
    }
}
