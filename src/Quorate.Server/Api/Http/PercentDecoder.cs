namespace Quorate.Server.Api.Http;

/// <summary>Why a percent-encoded text could not be decoded.</summary>
internal enum PercentFault
{
    /// <summary>Nothing is wrong.</summary>
    None,

    /// <summary>A percent sign that is not followed by two hexadecimal digits.</summary>
    BadEscape,

    /// <summary>A character outside ASCII that should have been encoded.</summary>
    NotAscii,

    /// <summary>A zero byte. Many proxies and servers reject it in a path, and so does our HTTP parser.</summary>
    Zero,
}

/// <summary>Decodes percent-encoded text to bytes, once: <c>%2F</c> becomes a slash, a plus stays a plus.</summary>
internal static class PercentDecoder
{
    /// <summary>Decodes <paramref name="text"/> into at most one byte per character.</summary>
    /// <param name="text">The percent-encoded text.</param>
    /// <param name="bytes">The decoded bytes; empty on error.</param>
    /// <param name="faultAt">The offset of the error in the text.</param>
    /// <param name="takesZeros">Whether <c>%00</c> is allowed, as it is in a query.</param>
    public static PercentFault Decode(
        ReadOnlySpan<char> text, out byte[] bytes, out int faultAt, bool takesZeros = false)
    {
        bytes = [];
        var fault = Measure(text, takesZeros, out var length, out faultAt);
        if (fault != PercentFault.None)
        {
            return fault;
        }

        bytes = new byte[length];
        var at = 0;
        for (var i = 0; i < text.Length; at++)
        {
            var escaped = text[i] == '%';
            bytes[at] = escaped ? Value(text[i + 1], text[i + 2]) : (byte)text[i];
            i += escaped ? 3 : 1;
        }

        return PercentFault.None;
    }

    private static PercentFault Measure(
        ReadOnlySpan<char> text, bool takesZeros, out int length, out int faultAt)
    {
        length = 0;
        faultAt = 0;
        while (faultAt < text.Length)
        {
            var fault = Validate(text[faultAt..], out var taken);
            if (fault != PercentFault.None && !(takesZeros && fault == PercentFault.Zero && taken > 1))
            {
                return fault;
            }

            faultAt += taken;
            length++;
        }

        return PercentFault.None;
    }

    private static PercentFault Validate(ReadOnlySpan<char> text, out int taken)
    {
        taken = 1;
        if (text[0] != '%')
        {
            return text[0] == 0 ? PercentFault.Zero : char.IsAscii(text[0]) ? PercentFault.None : PercentFault.NotAscii;
        }

        if (text.Length < 3 || !char.IsAsciiHexDigit(text[1]) || !char.IsAsciiHexDigit(text[2]))
        {
            return PercentFault.BadEscape;
        }

        taken = 3;
        return Value(text[1], text[2]) == 0 ? PercentFault.Zero : PercentFault.None;
    }

    private static byte Value(char high, char low) => (byte)((Digit(high) << 4) | Digit(low));

    private static int Digit(char digit) => digit <= '9' ? digit - '0' : (digit | 0x20) - 'a' + 10;
}
