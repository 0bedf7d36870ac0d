using System.Buffers;

namespace Quorate.Server.Transport.Http2;

/// <summary>A FIFO byte queue made of pooled buffers. Not thread-safe.</summary>
internal sealed class ByteChain : IBufferWriter<byte>
{
    /// <summary>How much of a response uses the array pool, which has too few buffers for more.</summary>
    public const int PooledBytesMax = 4 << 20;

    /// <summary>The size of the later buffers. They are on the large object heap, so they are never moved.</summary>
    public const int UnpooledPieceBytes = 1 << 20;

    private const int PieceBytesMin = 512;

    private Piece? _first;
    private Piece? _last;

    /// <summary>The number of unconsumed bytes.</summary>
    public long Length { get; private set; }

    /// <summary>The contiguous bytes at the front of the queue.</summary>
    public ReadOnlySpan<byte> Front => _first is null ? [] : _first.Written;

    /// <inheritdoc/>
    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        if (_last is null || _last.Bytes.Length - _last.End < Math.Max(sizeHint, 1))
        {
            // A longer chain gets a larger new buffer, because it is likely to receive more data.
            var usual = (int)Math.Clamp(2 * Length, PieceBytesMin, Frame.PayloadBytesMax);
            var piece = Length < PooledBytesMax
                ? new Piece(ArrayPool<byte>.Shared.Rent(Math.Max(sizeHint, usual)))
                : new Piece(GC.AllocateUninitializedArray<byte>(Math.Max(sizeHint, UnpooledPieceBytes)))
                {
                    IsPooled = false,
                };
            Link(piece, piece);
        }

        return _last!.Bytes.AsMemory(_last.End);
    }

    /// <inheritdoc/>
    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    /// <inheritdoc/>
    public void Advance(int count)
    {
        _last?.End += count;
        Length += count;
    }

    /// <summary>
    /// Moves another chain's bytes to this one. A short chain is copied, to keep buffers well filled.
    /// </summary>
    public void Append(ByteChain other)
    {
        if (Length > 0 && other.Length < Frame.PayloadBytesMax / 4)
        {
            other.CopyTo(this);
            other.Clear();
        }
        else if (other.Length > 0)
        {
            Link(other._first!, other._last!);
            Length += other.Length;
            (other._first, other._last, other.Length) = (null, null, 0);
        }
    }

    /// <summary>Appends a copy of the bytes.</summary>
    public void Append(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(GetSpan(bytes.Length));
        Advance(bytes.Length);
    }

    /// <summary>Copies all bytes to the start of the target, and consumes them.</summary>
    public void MoveTo(Span<byte> target)
    {
        while (_first is not null)
        {
            Front.CopyTo(target);
            target = target[Front.Length..];
            Skip(Front.Length);
        }
    }

    /// <summary>Takes over an array without copying it. One from the shared pool is returned after use.</summary>
    public void Adopt(byte[] bytes, int length, bool isPooled)
    {
        var piece = new Piece(bytes) { End = length, IsPooled = isPooled };
        Link(piece, piece);
        Length += length;
    }

    /// <summary>Writes the same bytes to another chain.</summary>
    public void CopyTo(ByteChain other)
    {
        for (var piece = _first; piece is not null; piece = piece.Next)
        {
            other.Write(piece.Written);
        }
    }

    /// <summary>Consumes bytes from <see cref="Front"/>.</summary>
    public void Skip(int count)
    {
        _first?.Start += count;
        Length -= count;
        while (_first is { Written.IsEmpty: true } taken)
        {
            if (taken.IsPooled)
            {
                ArrayPool<byte>.Shared.Return(taken.Bytes);
            }

            _first = taken.Next;
        }

        _last = _first is null ? null : _last;
    }

    /// <summary>Returns all buffers to the pool.</summary>
    public void Clear()
    {
        while (_first is not null)
        {
            Skip(Front.Length);
        }
    }

    private void Link(Piece first, Piece last)
    {
        _last?.Next = first;
        _first ??= first;
        _last = last;
    }

    private sealed class Piece(byte[] bytes)
    {
        public byte[] Bytes => bytes;

        public bool IsPooled { get; init; } = true;

        public int Start { get; set; }

        public int End { get; set; }

        public Piece? Next { get; set; }

        public ReadOnlySpan<byte> Written => bytes.AsSpan(Start, End - Start);
    }
}
