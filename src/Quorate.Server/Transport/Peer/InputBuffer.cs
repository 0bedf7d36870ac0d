using System.Buffers;
using Quorate.Raft;

namespace Quorate.Server;

/// <summary>
/// Received bytes that have not been parsed yet. The buffer grows up to its limit for a large frame, and shrinks
/// afterwards. Invariant: 0 &lt;= start &lt;= end &lt;= buffer length.
/// </summary>
internal sealed class InputBuffer(int bytesMax, int firstBytes = InputBuffer.FirstBytes)
{
    /// <summary>The default initial size.</summary>
    public const int FirstBytes = 64 * 1024;

    private const int KeptBytesMax = 1024 * 1024;
    private byte[] _bytes = [];
    private SpareBuffer _spare;
    private int _start;
    private int _end;

    /// <summary>The unparsed bytes.</summary>
    public ReadOnlySpan<byte> Filled => _bytes.AsSpan(_start, _end - _start);

    /// <summary>The memory that the buffer holds.</summary>
    public int Capacity => _bytes.Length;

    /// <summary>Gives up the buffer's memory, unless it holds unparsed bytes. No read may be pending.</summary>
    public bool TryRelease()
    {
        if (_end > 0)
        {
            return false;
        }

        if (_bytes.Length == firstBytes)
        {
            ArrayPool<byte>.Shared.Return(_bytes);
        }

        _bytes = [];
        return true;
    }

    /// <summary>Returns free space to receive into; empty if the buffer is full and at its limit.</summary>
    public Memory<byte> Free()
    {
        if (_bytes.Length == 0)
        {
            _bytes = ArrayPool<byte>.Shared.Rent(firstBytes);
        }
        else if (_end == _bytes.Length)
        {
            MakeRoom();
        }

        return _bytes.AsMemory(_end);
    }

    /// <summary>Records the bytes that were received into <see cref="Free"/>.</summary>
    public void Came(int count)
    {
        _end += count;
        if (_end > _bytes.Length)
        {
            throw Overflow(_end, _bytes.Length);
        }

        static InvariantViolationException Overflow(int end, int capacity) =>
            new($"received {end} bytes into a peer buffer of {capacity} bytes");
    }

    /// <summary>Consumes bytes that have been parsed.</summary>
    public void Used(int count)
    {
        _start += count;
        if (_start > _end)
        {
            throw Overrun(_start, _end);
        }

        if (_start < _end)
        {
            return;
        }

        _start = 0;
        _end = 0;
        if (_bytes.Length > KeptBytesMax)
        {
            _spare.Keep(_bytes);
            _bytes = [];
        }

        static InvariantViolationException Overrun(int parsed, int received) =>
            new($"parsed {parsed} bytes from a peer, but received only {received}");
    }

    // Moves the unparsed bytes to the front. If they fill more than half of the buffer, also doubles the buffer, up to
    // its limit.
    private void MakeRoom()
    {
        var filled = _end - _start;
        var mustGrow = filled > _bytes.Length / 2 && _bytes.Length < bytesMax;
        var grown = mustGrow ? _spare.Take((int)Math.Min(bytesMax, 2L * _bytes.Length)) : _bytes;
        Filled.CopyTo(grown);
        _bytes = grown;
        _start = 0;
        _end = filled;
    }
}
