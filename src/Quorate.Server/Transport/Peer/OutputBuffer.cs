using System.Buffers;
using System.Runtime.CompilerServices;
using Quorate.Raft;

namespace Quorate.Server;

/// <summary>
/// A double buffer for output: while one half is being sent, the other collects the bytes for the next write. Not
/// thread-safe. Invariant: the two halves together never exceed the limit.
/// </summary>
/// <param name="bytesMax">The limit.</param>
/// <param name="pool">From <see cref="CreatePool"/>, for a buffer that is trimmed often; otherwise null.</param>
internal sealed class OutputBuffer(int bytesMax, ArrayPool<byte>? pool = null)
{
    private const int KeptBytesMax = 1024 * 1024;

    // With these limits a pool holds less than 4 MiB, which matters because no memory budget covers it.
    private const int PooledBytesMin = 16 << 10;
    private const int PooledBytesMax = 256 << 10;
    private const int PooledArraysPerSize = 8;

    private byte[] _gathering = [];
    private byte[] _sending = [];
    private SpareBuffer _spare;
    private int _gathered;
    private int _toSend;
    private int _sent;

    /// <summary>The number of bytes that are queued or being sent.</summary>
    public int Length => _gathered + _toSend - _sent;

    /// <summary>The total capacity of the buffer being filled and the buffer being sent.</summary>
    public long Capacity => (long)_gathering.Length + _sending.Length;

    /// <summary>Creates a pool that several buffers can share.</summary>
    public static ArrayPool<byte> CreatePool() => ArrayPool<byte>.Create(PooledBytesMax, PooledArraysPerSize);

    /// <summary>Frees the buffer's memory if no bytes are waiting to be sent.</summary>
    public void Trim()
    {
        if (Length == 0)
        {
            Release(ref _gathering);
            Release(ref _sending);
            _toSend = 0;
            _sent = 0;
        }
    }

    /// <summary>Appends all the bytes, or none if they would exceed the limit.</summary>
    public bool TryAdd(ReadOnlySpan<byte> bytes)
    {
        if (!TryExtend(bytes.Length, out var added))
        {
            return false;
        }

        bytes.CopyTo(added);
        return true;
    }

    /// <summary>Appends bytes that the caller must then fill in, unless they would exceed the limit.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool TryExtend(int count, out Span<byte> added)
    {
        if (count > bytesMax - Length)
        {
            added = default;
            return false;
        }

        var needed = _gathered + count;
        if (needed > _gathering.Length)
        {
            Grow(needed);
        }

        added = _gathering.AsSpan(_gathered, count);
        _gathered = needed;
        return true;
    }

    /// <summary>What to send next; empty when there is nothing.</summary>
    public Memory<byte> Next()
    {
        if (_sent == _toSend)
        {
            (_gathering, _sending) = (Kept(_sending), _gathering);
            (_gathered, _toSend, _sent) = (0, _gathered, 0);
        }

        return _sending.AsMemory(_sent, _toSend - _sent);
    }

    /// <summary>Records that bytes from <see cref="Next"/> have been sent.</summary>
    public void Sent(int count)
    {
        _sent += count;
        if (_sent > _toSend)
        {
            throw Overrun(_sent, _toSend);
        }

        static InvariantViolationException Overrun(int sent, int queued) =>
            new($"sent {sent} bytes to a peer, but queued only {queued}");
    }

    private byte[] Kept(byte[] memory)
    {
        if (memory.Length <= KeptBytesMax)
        {
            return memory;
        }

        _spare.Keep(memory);
        return [];
    }

    private void Grow(int needed)
    {
        var length = (int)Math.Min(bytesMax, Math.Max(needed, 2L * _gathering.Length));
        var larger = PoolFor(length)?.Rent(length) ?? Allocate(length);
        _gathering.AsSpan(0, _gathered).CopyTo(larger);
        Release(ref _gathering);
        _gathering = larger;
    }

    // A few bytes must not take the spare buffer, which their connection would then be charged for.
    private byte[] Allocate(int length) => length > PooledBytesMax ? _spare.Take(length) : new byte[length];

    private void Release(ref byte[] half)
    {
        PoolFor(half.Length)?.Return(half);
        half = [];
    }

    private ArrayPool<byte>? PoolFor(int length) => length is >= PooledBytesMin and <= PooledBytesMax ? pool : null;
}
