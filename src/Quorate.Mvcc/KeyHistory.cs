namespace Quorate.Mvcc;

/// <summary>
/// Reads the versions of one key down to its floor, newest first and across deletes. The view must stay open.
/// </summary>
internal sealed unsafe class KeyHistory(ReadView view, ReadOnlySpan<byte> key)
{
    private readonly long _floor = view.Root.Floors.Of(key);
    private readonly ValueReader _values = new(view.Root.Segments);
    private Record* _next = view.Reader.FindLatest(key);
    private Record* _record;

    /// <summary>The current version. A delete has only its key and revision.</summary>
    public StoredKeyValue Current => _values.Show(_record);

    /// <summary>Whether the key was deleted in that revision.</summary>
    public bool IsDelete => _record->IsTombstone;

    /// <summary>Moves to the next older version that was written before a revision; false if there is none.</summary>
    public bool MoveBefore(long revision)
    {
        while (_next is not null)
        {
            // The compactor may cut the chain at the floor at any time.
            _record = _next;
            var previous = _record->ModRevision > _floor ? Volatile.Read(ref _record->Previous) : 0;
            _next = previous == 0 ? null : view.Chunks.At(previous);
            if (_record->ModRevision < revision)
            {
                return !IsDelete || _record->ModRevision >= _floor;
            }
        }

        return false;
    }
}
