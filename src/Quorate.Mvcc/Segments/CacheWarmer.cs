using System.Buffers;

namespace Quorate.Mvcc;

/// <summary>
/// Fills an empty value cache quickly: a cache miss also loads the values around the requested one in its segment file.
/// After a few thousand requests, a small store is read without system calls. Values that are adjacent in the file also
/// end up adjacent in the cache.
/// </summary>
internal static class CacheWarmer
{
    private const int WindowBytes = 16 << 10;
    private const int RowsMax = 64;

    /// <summary>
    /// Adds the values that surround value number <paramref name="row"/> in a segment file to the value cache. Reads
    /// only from the OS page cache, so it never waits for the disk.
    /// </summary>
    /// <remarks>
    /// The values are not verified here, because their checksums are in their records. They are verified when they are
    /// read from the cache.
    /// </remarks>
    public static void AddNeighbors(Segment segment, long row, ValueCache cache)
    {
        if (cache.UnusedBytes < 2 * WindowBytes)
        {
            // Values that were not requested must not evict others.
            return;
        }

        var offsets = segment.Offsets;

        // A row numbers a value in the whole store, and an ordinal within this file.
        var ordinal = segment.OrdinalOf(row);

        // Take the aligned group of RowsMax values, and shrink it to WindowBytes on each side of the value's start.
        var first = ordinal & -RowsMax;
        var end = Math.Min((ordinal | (RowsMax - 1)) + 1, offsets.Length);
        while (offsets[ordinal] - offsets[first] > WindowBytes)
        {
            first++;
        }

        while (end > ordinal && EndOf(end - 1) - offsets[ordinal] > WindowBytes)
        {
            end--;
        }

        if (end - first < 2)
        {
            // A single value is not worth the extra read.
            return;
        }

        var buffer = ArrayPool<byte>.Shared.Rent(2 * WindowBytes);
        var bytes = buffer.AsSpan(0, EndOf(end - 1) - offsets[first]);
        var isResident = segment.File.TryReadResident(offsets[first], bytes);
        if (isResident)
        {
            for (var at = first; at < end; at++)
            {
                var neighbor = segment.RowAt(at);
                if (!cache.Contains(neighbor))
                {
                    cache.Add(neighbor, bytes[(offsets[at] - offsets[first])..(EndOf(at) - offsets[first])]);
                }
            }
        }

        ArrayPool<byte>.Shared.Return(buffer);

        // The last value ends where the file's index begins.
        int EndOf(int at) => at + 1 < offsets.Length ? offsets[at + 1] : segment.Info.IndexOffset;
    }
}
