namespace Quorate.Mvcc;

/// <summary>
/// Walks the kept versions of a view in revision order. It reads a value only on request, and can continue after
/// that read has thrown. The view must stay open, and have a record store.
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

    /// <summary>The revision that overwrote or deleted the current version in this view; null if none has.</summary>
    public long? SupersededAt =>
        Volatile.Read(ref _record->SupersededAt) is > 0 and var at && at <= view.Revision.Value ? at : null;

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
