using System.Runtime.InteropServices;

namespace Quorate.Mvcc;

/// <summary>
/// A growable buffer in native memory. Allocating a few megabytes on the managed heap instead would cause a full
/// garbage collection.
/// </summary>
internal sealed unsafe class NativeBuffer<T> : IDisposable
    where T : unmanaged
{
    private T* _items;
    private int _capacity;

    /// <summary>How many items are in use.</summary>
    public int Length { get; private set; }

    /// <summary>The items in use. The span is valid until the buffer grows.</summary>
    public Span<T> Span => new(_items, Length);

    /// <summary>The address of the first item.</summary>
    public nint Address => (nint)_items;

    /// <summary>Adds an item.</summary>
    public void Add(T item) => Append(1)[0] = item;

    /// <summary>Adds items for the caller to fill.</summary>
    public Span<T> Append(int count)
    {
        var end = checked(Length + count);
        if (end > _capacity)
        {
            var capacity = (int)Math.Clamp(2L * _capacity, end, int.MaxValue);
            _items = (T*)NativeMemory.Realloc(_items, (nuint)capacity * (nuint)sizeof(T));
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
        NativeMemory.Free(_items);
        _items = null;
        _capacity = 0;
        Length = 0;
    }
}
