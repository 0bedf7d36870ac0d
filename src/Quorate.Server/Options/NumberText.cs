using System.Globalization;

namespace Quorate.Server;

/// <summary>
/// Parses numbers as YAML and Go's flags write them: <c>1000</c>, <c>1_000</c>, <c>0x3e8</c>, and <c>1e+03</c>, which
/// is how Helm prints large integers. Commas are rejected, since they may mean a fraction or thousands.
/// </summary>
internal static class NumberText
{
    private const NumberStyles Styles =
        NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;

    /// <summary>
    /// Parses a number that may have a fraction. Fails if its magnitude is too large for a <see cref="long"/>.
    /// </summary>
    public static bool TryParse(string text, out decimal number)
    {
        var digits = text.StartsWith('_') ? text : text.Trim().Replace("_", "", StringComparison.Ordinal);
        if (digits.StartsWith("0x", StringComparison.OrdinalIgnoreCase))
        {
            var isHex = ulong.TryParse(
                digits.AsSpan(2), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var hex);
            number = hex;
            return isHex && hex <= long.MaxValue;
        }

        if (digits is ['0', ('o' or 'b') and var prefix, _, ..])
        {
            var radix = prefix == 'o' ? 8 : 2;
            number = digits[2..].Aggregate(0m, (sum, digit) => Math.Clamp((sum * radix) + digit - '0', 0, 1e20m));
            return digits[2..].All(digit => digit >= '0' && digit < '0' + radix) && number <= long.MaxValue;
        }

        return decimal.TryParse(digits, Styles, CultureInfo.InvariantCulture, out number)
            && Math.Abs(number) <= long.MaxValue;
    }

    /// <summary>Parses a whole number.</summary>
    public static bool TryParseInteger(string text, out long integer)
    {
        var isInteger = TryParse(text, out var number) && decimal.IsInteger(number);
        integer = isInteger ? (long)number : 0;
        return isInteger;
    }
}
