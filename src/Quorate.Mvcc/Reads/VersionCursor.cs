namespace Quorate.Mvcc;

/// <summary>
/// Iterates over the uncompacted key versions in a view of the store, in revision order. Values are loaded only by
/// <c>Read</c>, and iteration can continue after <c>Read</c> throws. The view must stay open, and must be backed by an
/// <c>IRecordStore</c>.
/// </summary>
internal sealed unsafe class VersionCursor : IDisposable
{
    private readonly ReadView _view;
    private readonly ValueReader _values;
    private RecordScan _scan;
    private Record* _record;

    private VersionCursor(ReadView view, RecordScan scan, ValueReader values) =>
        (_view, _scan, _values) = (view, scan, values);

    /// <summary>Identifies the current version's value.</summary>
    public ValueId Id => ValueId.Of(SegmentRow.Of(_record));

    /// <inheritdoc cref="Record.Row"/>
    public long Row => _record->Row;

    /// <summary>
    /// The revision that overwrote or deleted the version at the cursor. Null if that had not happened as of the view's
    /// revision.
    /// </summary>
    public long? SupersededAt
    {
        get
        {
            var at = Volatile.Read(ref _record->SupersededAt);
            return at > 0 && at <= _view.Revision.Value ? at : null;
        }
    }

    /// <summary>Begins at a revision, and reads values through the value cache.</summary>
    public static VersionCursor AtRevision(ReadView view, long revision) =>
        new(view, RecordScan.From(view.Root.Records, revision), new ValueReader(view.Segments));

    /// <summary>Begins at a row, and reads ahead without using the value cache.</summary>
    public static VersionCursor ScanFromRow(ReadView view, long row) =>
        new(view, RecordScan.FromRow(view.Root.Records, row), ValueReader.ForScan(view.Root.Segments));

    /// <summary>Moves to the next version. Returns false if there is none.</summary>
    public bool MoveNext()
    {
        do
        {
            _record = _scan.Next();
        }
        while (_record is not null && !_view.Root.Floors.Keeps(_record));

        return _record is not null;
    }

    /// <summary>Moves forward to a version. Returns false if the view does not have it.</summary>
    public bool MoveTo(ValueId id)
    {
        while (MoveNext() && _record->ModRevision <= id.Revision)
        {
            if (Id == id)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Reads the current version's value, which is valid until the next read.</summary>
    public ReadOnlySpan<byte> Read() => _values.Read(_record);

    /// <inheritdoc/>
    public void Dispose() => _values.Dispose();
}
