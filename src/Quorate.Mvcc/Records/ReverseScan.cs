namespace Quorate.Mvcc;

/// <summary>Scans the records of a view, newest first. The view must stay open.</summary>
internal sealed unsafe class ReverseScan
{
    private readonly RecordSequence _records;
    private readonly (long, uint) _end;

    // Records can only be read forward, so the scan pushes one contiguous run of them at a time onto this stack, and
    // pops them newest first.
    private readonly Stack<nint> _listed = new();
    private int _partsLeft;

    /// <summary>Starts at the last record before a position.</summary>
    public ReverseScan(RecordSequence records, long revision, uint subRevision)
    {
        _records = records;
        _end = (revision, subRevision);
        var low = 0;
        var high = records.Count;
        while (low < high)
        {
            var middle = (low + high) >> 1;
            var (chunk, start, _) = records.Parts[middle];
            if (IsBeforeEnd(chunk.Address + start))
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        _partsLeft = low;
    }

    /// <summary>The next older record, or null at the end.</summary>
    public Record* Next()
    {
        // Records can only be walked forward, so push those of one part on a stack, and pop them from there.
        while (_listed.Count == 0 && _partsLeft > 0)
        {
            _partsLeft--;
            var (chunk, start, end) = _records.Parts[_partsLeft];
            var stop = chunk.Address + (_partsLeft == _records.Count - 1 ? _records.TailEnd : end);
            for (var at = chunk.Address + start; at < stop && IsBeforeEnd(at); at += ((Record*)at)->Bytes)
            {
                _listed.Push(at);
            }
        }

        return _listed.TryPop(out var record) ? (Record*)record : null;
    }

    private bool IsBeforeEnd(nint record) =>
        (((Record*)record)->ModRevision, ((Record*)record)->SubRevision).CompareTo(_end) < 0;
}
