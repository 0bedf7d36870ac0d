namespace Quorate.Mvcc;

/// <summary>
/// A byte range of records within one chunk of memory. The store's history is a list of these parts. The last part is
/// still growing, so its <c>End</c> is not set.
/// </summary>
internal readonly record struct ChunkPart(RecordChunk Chunk, int Start, int End)
{
    /// <summary>The length of the part.</summary>
    public int Bytes => End - Start;
}

/// <summary>
/// All records of one version of the store, in revision order, as byte ranges (parts) of memory chunks.
/// </summary>
/// <param name="Parts">The parts. Elements from <paramref name="Count"/> on belong to later versions.</param>
/// <param name="Count">The number of parts in this version.</param>
/// <param name="TailEnd">The end offset of the last part in this version.</param>
internal readonly record struct RecordSequence(ChunkPart[] Parts, int Count, int TailEnd);

/// <summary>Scans all records of a view in revision order. The view must stay open.</summary>
internal unsafe struct RecordScan(RecordSequence records)
{
    private int _next;
    private RecordChunk? _chunk;
    private byte* _at;
    private byte* _end;

    /// <summary>Starts a scan at the first record whose revision is at least the given one.</summary>
    public static RecordScan From(RecordSequence records, long revision) => From<ByRevision>(records, revision);

    /// <summary>
    /// Starts a scan at the first record whose <see cref="Record.Row"/> is at least the given one. The store must have
    /// segment files.
    /// </summary>
    public static RecordScan FromRow(RecordSequence records, long row) => From<ByRow>(records, row);

    /// <summary>The next record, or null at the end.</summary>
    public Record* Next()
    {
        while (_at == _end)
        {
            if (_next == records.Count)
            {
                return null;
            }

            EnterNextPart();
        }

        var record = (Record*)_at;
        _at += record->Bytes;
        return record;
    }

    /// <summary>The position of the record that <see cref="Next"/> has just returned.</summary>
    public readonly ulong PositionOf(Record* last) => _chunk!.Position + (ulong)((nint)last - _chunk.Address);

    private static RecordScan From<TOrder>(RecordSequence records, long start)
        where TOrder : struct, IOrder
    {
        // Find the last part whose first record is before the start. A revision's records may begin in that part and
        // continue in the next.
        var low = 0;
        var high = records.Count;
        while (low < high)
        {
            var middle = (low + high) >> 1;
            var (chunk, offset, _) = records.Parts[middle];
            var first = (Record*)(chunk.Address + offset);
            if (TOrder.Of(first) < start)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        var scan = new RecordScan(records) { _next = Math.Max(low - 1, 0) };
        scan.SkipBefore<TOrder>(start);
        for (var record = scan.Next(); record is not null; record = scan.Next())
        {
            if (TOrder.Of(record) >= start)
            {
                // Step back, so that the caller's first Next returns this record.
                scan._at = (byte*)record;
                break;
            }
        }

        return scan;
    }

    private void EnterNextPart()
    {
        (_chunk, var start, var end) = records.Parts[_next++];
        _at = (byte*)_chunk.Address + start;
        _end = (byte*)_chunk.Address + (_next == records.Count ? records.TailEnd : end);
    }

    // Moves to the next chunk part, and uses the chunk's sparse index of record offsets (Marks) to skip records before
    // the start. It searches from the end, because watchers usually want recent revisions.
    private void SkipBefore<TOrder>(long start)
        where TOrder : struct, IOrder
    {
        if (_next == records.Count)
        {
            return;
        }

        EnterNextPart();
        var marks = _chunk!.Marks;
        for (var i = marks.Length - 1; i >= 0; i--)
        {
            var marked = (byte*)_chunk.Address + marks[i];
            if (marked > _at && marked < _end && TOrder.Of((Record*)marked) < start)
            {
                _at = marked;
                return;
            }
        }
    }

    // A number that never decreases from one record to the next.
    private interface IOrder
    {
        static abstract long Of(Record* record);
    }

    private readonly struct ByRevision : IOrder
    {
        public static long Of(Record* record) => record->ModRevision;
    }

    private readonly struct ByRow : IOrder
    {
        public static long Of(Record* record) => record->Row;
    }
}
