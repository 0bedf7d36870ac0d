using System.Buffers.Text;

namespace Quorate.Load;

/// <summary>A reusable buffer for outgoing bytes.</summary>
internal sealed class OutputBytes
{
    private byte[] _buffer = new byte[16 * 1024];

    public int Length { get; private set; }

    public Memory<byte> Written => _buffer.AsMemory(0, Length);

    public void Clear() => Length = 0;

    public void Append(ReadOnlySpan<byte> bytes) => bytes.CopyTo(Take(bytes.Length));

    public void Append(byte value) => Take(1)[0] = value;

    /// <summary>Appends a number in decimal digits.</summary>
    public void AppendDigits(long number)
    {
        const int most = 20;
        Utf8Formatter.TryFormat(number, Take(most), out var digits);
        Length -= most - digits;
    }

    /// <summary>Appends a number as protobuf does: seven bits a byte, the lowest first.</summary>
    public void AppendVarint(int number)
    {
        for (; number >= 0x80; number >>= 7)
        {
            Append((byte)(number | 0x80));
        }

        Append((byte)number);
    }

    /// <summary>Reserves bytes at the end for the caller to fill.</summary>
    public Span<byte> Take(int count)
    {
        if (Length + count > _buffer.Length)
        {
            Array.Resize(ref _buffer, Math.Max(Length + count, 2 * _buffer.Length));
        }

        Length += count;
        return _buffer.AsSpan(Length - count, count);
    }
}
