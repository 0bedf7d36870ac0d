namespace Quorate.Mvcc;

/// <summary>
/// One pass that hashes the records as they are stored now. This detects later corruption, which the rolling hash
/// misses because it is computed at write time. For a given compact revision, the hash up to a revision is equal on all
/// replicas and in all passes.
/// </summary>
/// <remarks>
/// The audit holds no read view between steps, so a slow audit does not prevent memory from being freed.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RecordAudit
{
    private readonly Stack<ulong> _sampleRevisions = new();
    private readonly ulong _last;
    private readonly HashMarks _earlier;
    private StateHash _hash;
    private long _next;

    /// <summary>Begins an audit of all records up to the view's revision.</summary>
    /// <param name="view">A view of the current state.</param>
    /// <param name="earlier">This replica's last complete audit, to compare hashes with; null if none.</param>
    public RecordAudit(ReadView view, RecordAudit? earlier)
    {
        ArgumentNullException.ThrowIfNull(view);
        CompactRevision = view.CompactRevision;
        _last = (ulong)view.Revision.Value;
        _earlier = earlier?.CompactRevision == CompactRevision ? earlier.Marks : HashMarks.None;

        // Choose the revisions at which to sample the hash, by clearing the lowest set bit each time: 13, 12, 8. The
        // earlier audit's last revision is inserted in order, so that the two audits can be compared there.
        for (var stop = _last; stop > 0; stop &= stop - 1)
        {
            _sampleRevisions.Push(stop);
            var nextStop = stop & (stop - 1);
            if (_earlier.Newest < stop && _earlier.Newest > nextStop)
            {
                _sampleRevisions.Push(_earlier.Newest);
            }
        }
    }

    /// <summary>The compact revision for which this audit's hashes are valid.</summary>
    public Revision CompactRevision { get; }

    /// <summary>The audit's running hash at selected revisions that it has passed.</summary>
    public HashMarks Marks { get; private set; } = HashMarks.None;

    /// <summary>Whether the audit has read all records.</summary>
    public bool IsComplete => _sampleRevisions.Count == 0;

    /// <summary>Whether any record has changed since the previous audit.</summary>
    public bool FoundChange { get; private set; }

    /// <summary>The first revision that the audit has not read completely.</summary>
    internal long Next => _next;

    /// <summary>
    /// Hashes about <c>bytesMax</c> more bytes of records, stopping only between revisions. The view may be newer than
    /// the one that the audit began with.
    /// </summary>
    /// <returns>False if the audit is complete, or cannot continue because of a compaction or a snapshot.</returns>
    public unsafe bool Step(ReadView view, int bytesMax)
    {
        ArgumentNullException.ThrowIfNull(view);

        // A compaction changes which records are hashed, and installing a snapshot unloads them from memory.
        if (view.CompactRevision != CompactRevision || view.Root.IsUnloaded)
        {
            return false;
        }

        var scan = RecordScan.From(view.Root.Records, _next);
        using var values = ValueReader.ForScan(view.Root.Segments);
        var read = 0L;
        for (var record = scan.Next(); record is not null && (ulong)record->ModRevision <= _last; record = scan.Next())
        {
            if (record->ModRevision > _next)
            {
                _next = record->ModRevision;
                SampleAndCompareBelow((ulong)_next);
                if (read >= bytesMax)
                {
                    return true;
                }
            }

            read += record->Cost;
            if (Record.IsKept(record, CompactRevision.Value))
            {
                _hash.Add(record, values.Read(record));
            }
            else if (view.Root.Floors.Keeps(record))
            {
                // This record survived compaction only because of a retention policy, so it can expire between two
                // audits that must produce the same hash. Leave it out of the hash, but read it to verify its
                // checksums.
                _ = values.Read(record);
            }
        }

        // All records are hashed, so take every remaining sample.
        SampleAndCompareBelow(ulong.MaxValue);
        return false;
    }

    private void SampleAndCompareBelow(ulong revision)
    {
        while (_sampleRevisions.TryPeek(out var stop) && stop < revision)
        {
            Marks = Marks.With(_sampleRevisions.Pop(), _hash.Value);
            FoundChange |= _earlier.At(stop) is { } before && before != _hash.Value;
        }
    }
}
