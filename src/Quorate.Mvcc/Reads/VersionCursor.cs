namespace Quorate.Mvcc;

/// <summary>
/// Iterates over the uncompacted key versions in a view of the store, in revision order. Values are loaded only by
/// <c>Read</c>, and iteration can continue after <c>Read</c> throws. The view must stay open, and must be backed by an
/// <c>IRecordStore</c>.
/// </summary>
/// <param name="view">The view.</param>
/// <param name="revision">The revision to begin at.</param>
/// <param name="isScan">Whether to read ahead and bypass the value cache.</param>
internal sealed unsafe class VersionCursor(ReadView view, long revision, bool isScan) : IDisposable
{
    private readonly ValueReader _values =
        isScan ? ValueReader.ForScan(view.Root.Segments) : new ValueReader(view.Root.Segments);

    private RecordScan _scan = RecordScan.From(view.Root.Records, revision);
    private Record* _record;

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
            return at > 0 && at <= view.Revision.Value ? at : null;
        }
    }

    /// <summary>Moves to the next version. Returns false if there is none.</summary>
    public bool MoveNext()
    {
        do
        {
            _record = _scan.Next();
        }
        while (_record is not null && !view.Root.Floors.Keeps(_record));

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
