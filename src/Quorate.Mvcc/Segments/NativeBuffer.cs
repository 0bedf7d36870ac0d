using System.Runtime.InteropServices;

namespace Quorate.Mvcc;

/// <summary>A growing buffer outside the managed heap, where a few megabytes would cause a full collection.</summary>
internal sealed unsafe class NativeBuffer : IDisposable
{
    private byte* _bytes;
    private int _capacity;

    /// <summary>How many bytes are in use.</summary>
    public int Length { get; private set; }

    /// <summary>Those bytes, valid until the buffer grows.</summary>
    public Span<byte> Span => new(_bytes, Length);

    /// <summary>Where they are.</summary>
    public nint Address => (nint)_bytes;

    /// <summary>Adds bytes for the caller to fill.</summary>
    public Span<byte> Append(int count)
    {
        var end = checked(Length + count);
        if (end > _capacity)
        {
            var capacity = (int)Math.Clamp(2L * _capacity, end, int.MaxValue);
            _bytes = (byte*)NativeMemory.Realloc(_bytes, (nuint)capacity);
            _capacity = capacity;
        }

        Length = end;
        return Span[^count..];
    }

    /// <summary>Empties the buffer, and keeps its memory.</summary>
    public void Clear() => Length = 0;

    /// <inheritdoc/>
    public void Dispose()
    {
        NativeMemory.Free(_bytes);
        _bytes = null;
        (_capacity, Length) = (0, 0);
    }
}
