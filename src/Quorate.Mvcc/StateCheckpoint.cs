namespace Quorate.Mvcc;

/// <summary>
/// Writes a checkpoint from a read view, off the state machine's writer thread. It first marks the compacted key
/// versions in each segment file as dead. It then rewrites some files without their dead versions, and writes the
/// values that are only in memory to new files. The caller stores the resulting <see cref="Root"/>, and the state
/// machine switches to the new files. After an exception, this object can only be disposed.
/// </summary>
internal sealed unsafe class StateCheckpoint : IDisposable
{
    // For each byte of new data that a checkpoint writes, it may copy this many bytes out of old segment files. That
    // reclaims the space of obsolete key versions as fast as writes make them obsolete; see RewritePlan.
    private const int RewrittenPerFlushed = 2;

    private readonly ReadView _view;
    private readonly SegmentSet _set;
    private readonly HistoryFloors _floors;
    private readonly Segment[] _marked;
    private readonly List<Segment> _result = [];
    private readonly SegmentWriter _writer;
    private readonly ValueReader _values;
    private long _rewriteBytes;
    private bool[]? _isReplaced;

    // The index of the next segment file to process. The first pass marks compacted key versions as dead, and the
    // second copies live ones. The index after the last file stands for the values that are only in memory.
    private int _at;
    private RecordScan _records;
    private long _lastRow;
    private bool _isCopying;
    private Segment? _withDamagedIndex;

    /// <param name="owner">The state machine to checkpoint.</param>
    /// <param name="tailEnd">
    /// The position just after the newest value to save; see <see cref="SegmentTable.TailEnd"/>.
    /// </param>
    /// <param name="rewrites">Whether old segment files may be rewritten to reclaim space.</param>
    public StateCheckpoint(StateMachine owner, (long Row, long Bytes) tailEnd, bool rewrites)
    {
        _view = owner.OpenView();
        _set = _view.Root.Segments!;
        (_floors, Purges) = (_view.Root.Floors, _view.Root.Tables.Floors.Purges);
        _marked = [.. _set.Files];
        _writer = new SegmentWriter(owner.Options, _result.Add);
        _values = ValueReader.ForScan(_set);
        _rewriteBytes =
            rewrites ? Math.Max(owner.Options.SegmentBytes, RewrittenPerFlushed * _view.Stats.UnflushedBytes) : 0;
        LargeValues = owner.Table.Segments!.Logged.ToArray();
        Owner = owner;
        TailEnd = tailEnd;
        Rewrites = rewrites;
        (Applied, Compact, CompactedBytes) = (_view.Applied, _view.CompactRevision.Value, owner.Table.CompactedBytes);
    }

    /// <summary>The state machine being checkpointed.</summary>
    public StateMachine Owner { get; }

    /// <summary>The last entry that the checkpoint includes.</summary>
    public AppliedId Applied { get; }

    /// <summary>The store's compact revision in this checkpoint.</summary>
    public long Compact { get; }

    /// <inheritdoc cref="KvTable.CompactedBytes"/>
    public long CompactedBytes { get; }

    /// <inheritdoc cref="FloorTable.Purges"/>
    public long Purges { get; }

    /// <summary>
    /// The id of the first segment written after a purge. Older segments may still hold purged values. Set it before
    /// the first call to <c>Step</c>.
    /// </summary>
    public ulong FirstCleanId { get; set; }

    /// <summary>Whether a segment of the finished checkpoint may still hold purged values.</summary>
    public bool MayHoldPurged => _result.Exists(segment => segment.MayHoldPurged(FirstCleanId));

    /// <summary>The large values that this checkpoint saves for the first time.</summary>
    public LoggedValue[] LargeValues { get; }

    /// <summary>
    /// The positions of large values in WAL files. A new segment file may refer to these positions instead of storing a
    /// copy of the values. Set this before the first call to <c>Step</c>.
    /// </summary>
    public Queue<ValueLink> Links { get; set; } = new();

    /// <summary>
    /// The position just after the newest value that this checkpoint saves; see <c>SegmentTable.TailEnd</c>.
    /// </summary>
    public (long Row, long Bytes) TailEnd { get; }

    /// <summary>
    /// Whether the checkpoint may reclaim space by copying the live values of old segment files to new ones.
    /// </summary>
    public bool Rewrites { get; }

    /// <summary>The segments of the previous checkpoint.</summary>
    public Segment[] Base => _set.Files;

    /// <summary>The total size of the old segments that this checkpoint has replaced.</summary>
    public long ReplacedBytes { get; private set; }

    /// <summary>How many bytes this checkpoint has written to new segment files so far.</summary>
    public long WrittenBytes { get; private set; }

    /// <summary>
    /// The content of the snapshot file: the list of segments and the state other than keys. Null until all segments
    /// are durable.
    /// </summary>
    public CheckpointRoot? Root { get; private set; }

    /// <summary>
    /// Sets an approximate limit on the bytes copied out of old segment files to reclaim space. Call it before the
    /// first call to <c>Step</c>.
    /// </summary>
    public void LimitRewriting(long bytesMax) => _rewriteBytes = Math.Min(_rewriteBytes, bytesMax);

    /// <summary>
    /// Does one step of the checkpoint: marks the compacted key versions of one segment file as dead, or writes about
    /// the given number of bytes. The last step sets <see cref="Root"/>.
    /// </summary>
    public void Step(int bytesMax)
    {
        _writer.PieceBytes = bytesMax;
        if (_isReplaced is null)
        {
            // Marking comes first. Its last step sets _isReplaced to the files that will be rewritten.
            MarkNext();
        }
        else if (_isCopying)
        {
            Copy(bytesMax);
        }
        else if (_at <= _marked.Length)
        {
            // The position after the last file stands for the values that are only in memory.
            BeginNextCopy(_isReplaced);
        }
        else
        {
            _writer.Seal();
            var segments = _result.ConvertAll(static segment => segment.Info);
            Root = new CheckpointRoot(segments, MetaRow.Of(_view.Root), _view.Root.Tables);
            _view.Dispose();
        }
    }

    /// <summary>Returns all segments of the checkpoint. The caller takes ownership of the new files.</summary>
    public Segment[] TakeSegments()
    {
        StoreInvariant.Holds(Root is not null, $"an incomplete checkpoint is adopted after {_result.Count} segments");
        _writer.ReleaseOwnership();
        return [.. _result];
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _writer.Dispose();
        _values.Dispose();
        _view.Dispose();
    }

    private void MarkNext()
    {
        // Nothing more can be dead if no key range was compacted since the last checkpoint (the floors are equal), or
        // if the remaining files begin after the compaction.
        var isMarkingDone = _floors == _set.Floors || _at == _marked.Length || _marked[_at].FirstRevision > Compact;
        if (isMarkingDone)
        {
            _isReplaced = RewritePlan.Choose(_marked, Owner.Options.SmallSegmentBytes, _rewriteBytes, FirstCleanId);
            _at = 0;
            return;
        }

        // Build a bitmap of the segment file's compacted (dead) key versions. Some of them are no longer in memory, so
        // a scan would miss them. Instead, set every bit, and then clear the bit of each live version.
        var segment = _marked[_at];
        var dead = new byte[(segment.Info.Rows + 7) / 8];
        dead.AsSpan().Fill(byte.MaxValue);
        var unusedBits = (dead.Length * 8) - segment.Info.Rows;
        dead[^1] >>= unusedBits;
        var liveRows = 0;
        var liveBytes = 0L;
        Seek(segment.FirstRow, segment.LastRow);
        for (var record = Next(); record is not null; record = Next())
        {
            if (_floors.Keeps(record))
            {
                var ordinal = segment.OrdinalOf(record->Row);
                dead[ordinal >> 3] &= (byte)~(1 << (ordinal & 7));
                liveBytes += SegmentRow.BytesOf(record, Owner.Table.Authors);
                liveRows++;
            }
        }

        var info = segment.Info with { LiveBytes = liveBytes, Dead = liveRows == segment.Info.Rows ? [] : dead };
        _marked[_at++] = segment with { Info = info };
    }

    // Selects the next source of values to copy: each segment file marked in isReplaced, and finally the values that
    // are only in memory. Adjacent source files may be merged into one new file.
    private void BeginNextCopy(bool[] isReplaced)
    {
        for (; _at < _marked.Length && !isReplaced[_at]; _at++)
        {
            _writer.Seal();
            _result.Add(_marked[_at]);
        }

        if (_at < _marked.Length)
        {
            var segment = _marked[_at];
            _withDamagedIndex = segment.File.Damage == SegmentDamage.Index ? segment : null;
            ReplacedBytes += segment.DiskBytes;
            Seek(segment.FirstRow, segment.LastRow);
        }
        else
        {
            _withDamagedIndex = null;
            Seek(_set.TailStart, TailEnd.Row - 1);
        }

        _at++;
        _isCopying = true;
    }

    // Copies about bytesMax bytes of the current source to the new segment files, leaving out compacted versions.
    private void Copy(int bytesMax)
    {
        for (var read = 0L; read < bytesMax;)
        {
            var record = Next();
            if (record is null)
            {
                _isCopying = false;
                return;
            }

            var bytes = SegmentRow.BytesOf(record, Owner.Table.Authors);
            if (_floors.Keeps(record))
            {
                var value = ReadIfDamaged(record) is { } damaged ? damaged : ReadVerified(record);
                var row = SegmentRow.Of(record, Owner.Table.Authors);
                var isLinkedToWal = _writer.Add(row, value, record->Row, FindLink(record->Row));

                // A linked value stays in its WAL file, so only its index entry is written.
                WrittenBytes += isLinkedToWal ? row.Length : bytes;
                read += bytes;
            }
            else
            {
                read += Record.HeadBytes;
            }
        }
    }

    private ValueLink? FindLink(long row)
    {
        while (Links.TryPeek(out var link) && link.Row <= row)
        {
            if (Links.Dequeue().Row == row)
            {
                return link;
            }
        }

        return null;
    }

    // Returns a damaged value's raw bytes if its segment file also has a damaged index, and otherwise null. Such a file
    // must be rewritten before the next startup, so a damaged value must not stop the copy. The value keeps its
    // original checksum, so later reads still detect the damage.
    private byte[]? ReadIfDamaged(Record* record) => _withDamagedIndex is { } segment
        ? segment.File.ReadLost(segment.Offsets[segment.OrdinalOf(record->Row)], record->ValueLength)
        : null;

    // Reads a value, and verifies its checksum if it is not in a segment yet. If it was corrupted in memory, the
    // checkpoint must fail: the only good copy is in the WAL, which is trimmed after a successful checkpoint.
    private ReadOnlySpan<byte> ReadVerified(Record* record)
    {
        var value = _values.Read(record);
        return record->Row < _set.TailStart || StateFormat.Checksum(0, value) == record->Checksum
            ? value
            : throw Owner.Options.Store!.ChangedInMemory(record->ModRevision);
    }

    private void Seek(long firstRow, long lastRow)
    {
        _records = RecordScan.FromRow(_view.Root.Records, firstRow);
        _lastRow = lastRow;
    }

    private Record* Next()
    {
        var record = _records.Next();
        return record is not null && record->Row <= _lastRow ? record : null;
    }
}
