using System.Buffers;
using System.Runtime.CompilerServices;

namespace Quorate.Mvcc;

/// <summary>
/// Reads the values of one open view of the store, from memory or from segment files. A value is valid until the
/// reader's next call. Reading may wait for the disk, and throws if the record store fails or the value is damaged. Not
/// thread-safe.
/// </summary>
internal sealed unsafe class ValueReader : IDisposable
{
    // Larger values are not prefetched: copying one would delay an I/O thread, even from the page cache.
    private const int PrefetchBytesMax = 128 << 10;

    // A scan of larger values would fill the cache with their neighbors, and save few system calls.
    private const int ScanWarmingBytesMax = 1024;

    private readonly SegmentSet? _segments;
    private readonly bool _bypassesCache;
    private SegmentReader _files;

    /// <summary>A reader for lookups, which uses the value cache.</summary>
    /// <param name="segments">The segments of the view that is being read.</param>
    public ValueReader(SegmentSet? segments)
        : this(segments, bypassesCache: false)
    {
    }

    private ValueReader(SegmentSet? segments, bool bypassesCache)
    {
        (_segments, _bypassesCache) = (segments, bypassesCache);
        _files = new SegmentReader(bypassesCache ? SegmentReader.ScanBytes : 0);
    }

    /// <summary>A reader for all records in revision order. It reads ahead, and bypasses the value cache.</summary>
    public static ValueReader ForScan(SegmentSet? segments) => new(segments, bypassesCache: true);

    /// <summary>Gets a value without copying it, if it is still in memory rather than in a segment file.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool TryReadFromMemory(SegmentSet? segments, Record* record, out ReadOnlySpan<byte> value)
    {
        if (segments is null)
        {
            value = Record.InlineValue(record);
        }
        else
        {
            value = record->Row >= segments.TailStart ? segments.ReadTail(record->Row, record->ValueLength) : [];
        }

        return value.Length == record->ValueLength;
    }

    /// <summary>Checks, without blocking, whether a value can be read without waiting for the disk.</summary>
    public static bool TryPrefetch(SegmentSet? segments, Record* record)
    {
        var length = record->ValueLength;
        if (segments is null || length == 0 || record->Row >= segments.TailStart
            || segments.Cache.Contains(record->Row))
        {
            // The value is in memory: there are no files, or it is empty, not yet in a checkpoint, or cached.
            return true;
        }

        if (length > PrefetchBytesMax)
        {
            return false;
        }

        var buffer = ArrayPool<byte>.Shared.Rent(length);
        var isResident = TryReadFromPageCache(segments, record, buffer.AsSpan(0, length));
        ArrayPool<byte>.Shared.Return(buffer);
        return isResident;
    }

    /// <summary>Copies a value that is in a file, if that is possible without waiting for the disk.</summary>
    public static bool TryReadResident(SegmentSet segments, Record* record, Span<byte> target) =>
        segments.Cache.TryRead(record->Row, record->Checksum, target) || TryReadFromPageCache(segments, record, target);

    /// <summary>
    /// Copies a value that is in a file, if that is possible without waiting for the disk. Instead of caching the
    /// value, it reads ahead while the requested values are adjacent.
    /// </summary>
    public bool TryReadResident(Record* record, Span<byte> target)
    {
        if (_segments!.Cache.TryRead(record->Row, record->Checksum, target))
        {
            return true;
        }

        var (segment, offset) = _segments.Locate(record->Row);
        return _files.TryReadResident(segment, offset, target) && StateFormat.Checksum(0, target) == record->Checksum;
    }

    /// <summary>The value of a record.</summary>
    public ReadOnlySpan<byte> Read(Record* record) =>
        TryReadFromMemory(_segments, record, out var value) ? value : ReadStored(record);

    /// <summary>The value of a record for which <see cref="TryReadFromMemory"/> has failed.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ReadOnlySpan<byte> ReadStored(Record* record)
    {
        // A scan borrows the buffer only for a cached value, because that discards what it has read ahead.
        if (!_bypassesCache && (!_segments!.IsForScan || _segments.Cache.Contains(record->Row)))
        {
            var copy = _files.Borrow(record->ValueLength);
            if (_segments.Cache.TryRead(record->Row, record->Checksum, copy))
            {
                return copy;
            }
        }

        return ReadFile(record);
    }

    /// <summary>Reads a record's value, and returns it together with the key and metadata.</summary>
    public StoredKeyValue Show(Record* record) => Record.Show(record, Read(record));

    /// <inheritdoc cref="SegmentReader.Dispose"/>
    public void Dispose() => _files.Dispose();

    // If this method were inlined, its large stack frame would be zeroed on every cache hit too.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private ReadOnlySpan<byte> ReadFile(Record* record)
    {
        var (segment, offset) = _segments!.Locate(record->Row);
        if (_segments.IsForScan && !_bypassesCache)
        {
            _files.ReadAheadIfSequential(segment, offset, record->ValueLength);
        }

        var value = _files.Read(segment.File, offset, SegmentRow.Of(record));
        if (!_bypassesCache)
        {
            Cache(_segments, segment, record->Row, value);
        }

        return value;
    }

    private static bool TryReadFromPageCache(SegmentSet segments, Record* record, Span<byte> target)
    {
        var (segment, offset) = segments.Locate(record->Row);
        if (!segment.File.TryReadResident(offset, target) || StateFormat.Checksum(0, target) != record->Checksum)
        {
            return false;
        }

        Cache(segments, segment, record->Row, target);
        return true;
    }

    private static void Cache(SegmentSet segments, Segment segment, long row, ReadOnlySpan<byte> value)
    {
        var cache = segments.Cache;
        if (!segments.IsForScan || value.Length < cache.UnusedBytes)
        {
            cache.Add(row, value);
        }

        // A scan cannot evict, so the neighbors must leave room for the values that it does read.
        var isHalfEmpty = cache.UnusedBytes > cache.Bytes / 2;
        if (!segments.IsForScan || (value.Length <= ScanWarmingBytesMax && isHalfEmpty))
        {
            CacheWarmer.AddNeighbors(segment, row, cache);
        }
    }
}
