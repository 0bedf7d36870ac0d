using System.Text.Unicode;
using Quorate.Protocol.V1;

namespace Quorate.Client;

/// <summary>A half-open range of keys, without the special cases that <see cref="KeyRange"/> has.</summary>
/// <param name="First">The inclusive lower bound.</param>
/// <param name="End">The exclusive upper bound, or empty for none.</param>
internal readonly record struct Interval(Bytes First, Bytes End)
{
    private const int ShownBytesMax = 128;

    /// <summary>Whether the interval contains no keys.</summary>
    public bool IsEmpty => !End.IsEmpty && End <= First;

    /// <summary>Whether the interval covers exactly one key.</summary>
    public bool IsOneKey => End.Span is [.. var key, 0] && key.SequenceEqual(First.Span);

    /// <summary>The size of the interval's bounds in a commit request, in bytes.</summary>
    public long Size => First.Length + (IsOneKey ? 0 : Math.Max(1, End.Length));

    /// <summary>
    /// Copies a key range into an interval. A range of just the empty key becomes an empty interval, because that key
    /// cannot exist.
    /// </summary>
    public static Interval Of(KeyRange keys) => new(
        keys.Key.IsEmpty ? KeyRange.All.Key : (Bytes)keys.Key.Span,
        keys.IsOneKey ? Successor(keys.Key) : keys.End == KeyRange.All.End ? Bytes.Empty : (Bytes)keys.End.Span);

    /// <summary>Formats a key for a message: text in quotes, anything else in hexadecimal.</summary>
    public static string Show(Bytes key)
    {
        Bytes shown = key.Memory[..Math.Min(key.Length, ShownBytesMax)];
        var more = shown.Length < key.Length ? "..." : "";
        return Utf8.IsValid(key.Span) && !$"{shown}".Any(char.IsControl)
            ? $"\"{shown}{more}\""
            : $"0x{Convert.ToHexStringLower(shown.Span)}{more}";
    }

    /// <summary>Whether the interval contains a key.</summary>
    public bool Contains(Bytes key) => First <= key && (End.IsEmpty || key < End);

    /// <summary>Whether this interval contains all of another.</summary>
    public bool Covers(Interval other) => Hull(other) == this;

    /// <summary>Whether the two overlap or are adjacent.</summary>
    public bool Touches(Interval other) =>
        (End.IsEmpty || other.First <= End) && (other.End.IsEmpty || First <= other.End);

    /// <summary>The smallest interval that covers both.</summary>
    public Interval Hull(Interval other) => new(
        First < other.First ? First : other.First,
        End.IsEmpty || other.End.IsEmpty ? Bytes.Empty : End > other.End ? End : other.End);

    /// <summary>Returns the part of the interval that a scan has read once it has returned this key.</summary>
    public Interval Through(Bytes key, bool isReverse) => isReverse ? new(key, End) : new(First, Successor(key));

    /// <summary>The part that remains after a scan has returned this key.</summary>
    public Interval Beyond(Bytes key, bool isReverse) => isReverse ? new(First, key) : new(Successor(key), End);

    /// <summary>Converts the interval to the public range type.</summary>
    public KeyRange ToRange() =>
        End.IsEmpty ? KeyRange.From(First)
        : IsOneKey ? new KeyRange(First, Bytes.Empty)

        // An End of "\0", the lowest key, makes the interval empty. In a KeyRange it would mean "no upper bound".
        : End == KeyRange.All.End ? default
        : KeyRange.Between(First, End);

    /// <summary>Converts the interval to the protocol message.</summary>
    public KeySpan ToWire()
    {
        var range = ToRange();
        return new KeySpan { Key = range.Key.Wire, RangeEnd = range.End.Wire };
    }

    /// <inheritdoc/>
    public override string ToString() =>
        IsOneKey ? Show(First) : $"the range [{Show(First)}, {(End.IsEmpty ? "end" : Show(End))})";

    private static Bytes Successor(Bytes key) => (byte[])[.. key.Span, 0];
}
