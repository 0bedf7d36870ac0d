using System.Text;
using System.Text.Json.Serialization;
using Google.Protobuf;

namespace Quorate.Client;

/// <summary>
/// Represents a key or a value as a sequence of bytes, ordered lexicographically like keys in the store.
/// </summary>
/// <remarks>
/// Strings are encoded as UTF-8. Arrays and memory are not copied, so do not modify them until the operation has
/// completed.
/// </remarks>
[JsonConverter(typeof(BytesJsonConverter))]
public readonly struct Bytes : IEquatable<Bytes>, IComparable<Bytes>
{
    private readonly ByteString? _wire;

    internal Bytes(ByteString wire) => _wire = wire;

    /// <summary>Gets an empty sequence.</summary>
    public static Bytes Empty => default;

    /// <summary>Gets the number of bytes.</summary>
    public int Length => Wire.Length;

    /// <summary>Gets a value indicating whether the sequence is empty.</summary>
    public bool IsEmpty => Wire.IsEmpty;

    /// <summary>Gets the bytes as a span, without copying them.</summary>
    public ReadOnlySpan<byte> Span => Wire.Span;

    /// <summary>Gets the bytes as memory, without copying them.</summary>
    public ReadOnlyMemory<byte> Memory => Wire.Memory;

    internal ByteString Wire => _wire ?? ByteString.Empty;

    /// <summary>Encodes a string as UTF-8.</summary>
    public static implicit operator Bytes(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        return new Bytes(ByteString.CopyFromUtf8(text));
    }

    /// <summary>Wraps an array without copying it.</summary>
    public static implicit operator Bytes(byte[] bytes)
    {
        ArgumentNullException.ThrowIfNull(bytes);
        return new Bytes(UnsafeByteOperations.UnsafeWrap(bytes));
    }

    /// <summary>Wraps a region of memory without copying it.</summary>
    public static implicit operator Bytes(ReadOnlyMemory<byte> bytes) =>
        new(UnsafeByteOperations.UnsafeWrap(bytes));

    /// <summary>Copies a span, such as the literal <c>"text"u8</c>.</summary>
    public static implicit operator Bytes(ReadOnlySpan<byte> bytes) => new(ByteString.CopyFrom(bytes));

    /// <summary>Determines whether two sequences contain the same bytes.</summary>
    public static bool operator ==(Bytes left, Bytes right) => left.Equals(right);

    /// <summary>Determines whether two sequences differ.</summary>
    public static bool operator !=(Bytes left, Bytes right) => !left.Equals(right);

    /// <summary>Determines whether the left sequence sorts before the right one.</summary>
    public static bool operator <(Bytes left, Bytes right) => left.CompareTo(right) < 0;

    /// <summary>Determines whether the left sequence sorts after the right one.</summary>
    public static bool operator >(Bytes left, Bytes right) => left.CompareTo(right) > 0;

    /// <summary>Determines whether the left sequence sorts before or equals the right one.</summary>
    public static bool operator <=(Bytes left, Bytes right) => left.CompareTo(right) <= 0;

    /// <summary>Determines whether the left sequence sorts after or equals the right one.</summary>
    public static bool operator >=(Bytes left, Bytes right) => left.CompareTo(right) >= 0;

    /// <summary>Copies the bytes to a new array.</summary>
    public byte[] ToArray() => Wire.ToByteArray();

    /// <inheritdoc/>
    public bool Equals(Bytes other) => Span.SequenceEqual(other.Span);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => obj is Bytes other && Equals(other);

    /// <inheritdoc/>
    public override int GetHashCode() => Wire.GetHashCode();

    /// <inheritdoc/>
    public int CompareTo(Bytes other) => Span.SequenceCompareTo(other.Span);

    /// <summary>Decodes the bytes as UTF-8. Invalid sequences become U+FFFD.</summary>
    public override string ToString() => Encoding.UTF8.GetString(Span);
}
