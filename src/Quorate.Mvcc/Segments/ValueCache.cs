using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Quorate.Mvcc;

/// <summary>
/// Caches values that were recently read from segment files, so that reading one again needs no system call. The cache
/// key is the row number, which identifies a stored value. The cache is a lock-free ring buffer in native memory that
/// any thread may use; new entries overwrite the oldest.
/// </summary>
/// <remarks>
/// A row's value never changes, so nothing is ever invalidated. A reader copies an entry, checks that the ring has not
/// wrapped over it meanwhile, and verifies the checksum. The checksum also detects an entry that was overwritten by a
/// late writer: one that was suspended while the ring wrapped around.
/// </remarks>
internal sealed unsafe class ValueCache : IDisposable
{
    private const int BytesPerSlot = 256;
    private const int LargestValueBytes = 128 << 10;

    // One cache entry may occupy at most the size of the ring buffer divided by this number.
    private const int Shares = 16;

    private readonly long _size;
    private readonly long _mask;
    private readonly Slot* _slots;
    private readonly byte* _ring;
    private long _head;

    public ValueCache(long bytes)
    {
        _size = Math.Max(sizeof(long), bytes & -sizeof(long));
        _mask = (long)BitOperations.RoundUpToPowerOf2((ulong)(_size / BytesPerSlot) | 1) - 1;
        _slots = (Slot*)NativeMemory.AllocZeroed((nuint)(_mask + 1), (nuint)sizeof(Slot));
        _ring = (byte*)NativeMemory.Alloc((nuint)_size);
    }

    /// <summary>The capacity of the cache's ring buffer in bytes.</summary>
    public long Bytes => _size;

    /// <summary>The part of the ring buffer that has been filled. The rest takes no physical memory.</summary>
    public long FilledBytes => Math.Min(_size, Volatile.Read(ref _head));

    /// <summary>How many more bytes can be cached before new entries begin to overwrite old ones.</summary>
    public long UnusedBytes => Math.Max(0, _size - (_size / Shares) - Volatile.Read(ref _head));

    /// <summary>Whether the value with this row number is cached, and not about to be overwritten.</summary>
    public bool Contains(long row) => Find(row, _size - (_size / Shares), out _) is not null;

    /// <summary>
    /// Copies a cached value. Returns false on a cache miss, and the content of <paramref name="target"/> is then
    /// undefined.
    /// </summary>
    public bool TryRead(long row, uint checksum, Span<byte> target)
    {
        var value = Find(row, _size, out var position);
        if (value is null || value + target.Length > _ring + _size || ((long*)value)[-1] != row)
        {
            return false;
        }

        new ReadOnlySpan<byte>(value, target.Length).CopyTo(target);
        Volatile.ReadBarrier();
        return Volatile.Read(ref _head) - position <= _size && StateFormat.Checksum(0, target) == checksum;
    }

    /// <summary>
    /// Adds a value, unless it is too large. The caller need not verify its checksum, because every read does.
    /// </summary>
    public void Add(long row, ReadOnlySpan<byte> value)
    {
        var bytes = (value.Length + (2L * sizeof(long)) - 1) & -sizeof(long);
        if (value.Length > LargestValueBytes || bytes > _size / Shares)
        {
            return;
        }

        long position;
        do
        {
            position = Interlocked.Add(ref _head, bytes) - bytes;
        }
        while ((position % _size) + bytes > _size);

        var entry = _ring + (position % _size);
        *(long*)entry = row;
        value.CopyTo(new Span<byte>(entry + sizeof(long), value.Length));
        Volatile.Write(ref _slots[row & _mask].Position, position);
        Volatile.Write(ref _slots[row & _mask].Row, row);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        NativeMemory.Free(_slots);
        NativeMemory.Free(_ring);
    }

    // Looks up a value's position in the ring buffer by its row number (the cache key). If two writers raced, the
    // position may belong to a different value. TryRead detects that by checking the row number stored in front of each
    // value.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private byte* Find(long row, long ageMax, out long position)
    {
        var isMatch = Volatile.Read(ref _slots[row & _mask].Row) == row;
        position = Volatile.Read(ref _slots[row & _mask].Position);
        return isMatch && Volatile.Read(ref _head) - position <= ageMax
            ? _ring + (position % _size) + sizeof(long)
            : null;
    }

    private struct Slot
    {
        public long Row;
        public long Position;
    }
}
