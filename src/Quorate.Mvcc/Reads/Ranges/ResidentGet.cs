using System.Runtime.CompilerServices;

namespace Quorate.Mvcc;

/// <summary>
/// The fast path for the most common read: it gets the current value of one key in a single lookup. It gives up rather
/// than wait for the disk, so the caller need not check for uncached values with <see cref="ColdProbe"/> first.
/// </summary>
internal static unsafe class ResidentGet
{
    private const int ValueBytesMax = 8 << 10;

    /// <summary>Why a read could not take the fast path.</summary>
    public enum Miss
    {
        /// <summary>The query is not a get of one key's current value.</summary>
        OtherQuery,

        /// <summary>The value is too large to copy: over 8 KiB.</summary>
        Large,

        /// <summary>The value is not cached, so it must be read from disk.</summary>
        Cold,
    }

    /// <summary>
    /// Reads one key into the sink, with the same result as <see cref="RangeReader"/>. Returns null and leaves the sink
    /// unchanged if the read cannot take this fast path.
    /// </summary>
    [SkipLocalsInit]
    public static RangeResult? TryRead(ReadView view, in RangeQuery query, IRangeSink sink, out Miss miss)
    {
        miss = Miss.OtherQuery;

        // The order matters even for one key: if the sink is full, a descending read returns a different cursor.
        if (query is not { RangeEnd.IsEmpty: true, Revision: <= 0, KeysOnly: false, CountOnly: false, Filters: false }
            || query.Order == SortOrder.Descend || sink.Values != ValueUse.Bytes)
        {
            return null;
        }

        var reader = view.Reader;
        var record = reader.Find(query.Key.Span, KvReader.Newest);
        if (record is null)
        {
            return new RangeResult { Revision = view.Revision };
        }

        scoped ReadOnlySpan<byte> value;
        if (!ValueReader.TryReadFromMemory(reader.Segments, record, out value))
        {
            // The value is in a segment file. It can be copied without waiting only if it is cached ("resident").
            Span<byte> copy = stackalloc byte[Math.Min(record->ValueLength, ValueBytesMax)];
            if (copy.Length < record->ValueLength)
            {
                miss = Miss.Large;
                return null;
            }

            if (!ValueReader.TryReadResident(reader.Segments!, record, copy))
            {
                miss = Miss.Cold;
                return null;
            }

            value = copy;
        }

        var isTaken = sink.TryTake(Record.Show(record, value));
        return new RangeResult
        {
            Revision = view.Revision,
            Taken = isTaken ? 1 : 0,
            Count = query.NoCount ? 0 : 1,
            More = !isTaken,
            Cursor = isTaken ? default : query.Key.ToArray(),
        };
    }

    /// <summary>Like <see cref="TryRead"/>, but copies the version, which is null if the key does not exist.</summary>
    public static bool TryCopy(ReadView view, ReadOnlySpan<byte> key, out KeyValue? kv, out Miss miss)
    {
        var reader = view.Reader;
        var record = reader.Find(key, KvReader.Newest);

        // `miss` has a meaning only if the result is false.
        miss = Miss.Cold;
        if (record is null)
        {
            kv = null;
            return true;
        }

        if (record->ValueLength > ValueBytesMax)
        {
            miss = Miss.Large;
            kv = null;
            return false;
        }

        kv = new PinnedVersion(reader.Segments, record).TryCopy();
        return kv is not null;
    }
}
