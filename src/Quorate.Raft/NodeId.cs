using System.Globalization;

namespace Quorate.Raft;

/// <summary>
/// A member id: 64 bits, never 0 and never reused. Except for the small ids of tests, it is always printed as sixteen
/// hexadecimal digits, so that it can be searched for in any output.
/// </summary>
public readonly record struct NodeId(ulong Value) : IComparable<NodeId>
{
    // The largest id that is printed in the short form, such as n1. Ids this small occur only in diagrams and tests,
    // because real ids are random 64-bit numbers.
    private const ulong ShortFormMax = 0xfff;

    /// <summary>No member.</summary>
    public static readonly NodeId None;

    /// <summary>
    /// Parses a hexadecimal id, with optional leading zeros or an <c>n</c> prefix. Returns false if it is invalid or
    /// zero.
    /// </summary>
    public static bool TryParse(ReadOnlySpan<char> text, out NodeId id)
    {
        var digits = text is ['n', ..] ? text[1..] : text;
        var isNumber = ulong.TryParse(
            digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var value);
        id = new NodeId(value);
        return isNumber && id != None;
    }

    /// <inheritdoc/>
    public int CompareTo(NodeId other) => Value.CompareTo(other.Value);

    /// <summary>
    /// Sixteen hexadecimal digits; <c>-</c> for <see cref="None"/>, and <c>n1</c> for the small ids of tests.
    /// </summary>
    public override string ToString() => Value switch
    {
        0 => "-",
        <= ShortFormMax => $"n{Value:x}",
        _ => Value.ToString("x16", CultureInfo.InvariantCulture),
    };
}
