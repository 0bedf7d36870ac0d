using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Text.Unicode;

namespace Quorate.Server.Api.Http;

/// <summary>Decodes text bodies. Windows tools may add a byte order mark, and may use UTF-16.</summary>
internal static class BodyText
{
    /// <summary>Converts a body to UTF-8 without a byte order mark. Invalid UTF-16 is returned unchanged.</summary>
    /// <remarks>
    /// Every valid body starts with an ASCII character, which has a zero byte in UTF-16. If a UTF-16 mark is not
    /// followed by such a character, the mark is dropped and the rest is not converted. This happens with curl, which
    /// strips the zero bytes from files that it sends as text.
    /// </remarks>
    public static ReadOnlyMemory<byte> ToUtf8(ReadOnlyMemory<byte> body) => body.Span switch
    {
        [0xef, 0xbb, 0xbf, ..] => body[3..],
        [0xff, 0xfe, _, 0, ..] => FromUtf16(body, isLittleEndian: true),
        [0xfe, 0xff, 0, _, ..] => FromUtf16(body, isLittleEndian: false),
        [0xff, 0xfe, ..] or [0xfe, 0xff, ..] => body[2..],
        _ => body,
    };

    private static ReadOnlyMemory<byte> FromUtf16(ReadOnlyMemory<byte> body, bool isLittleEndian)
    {
        var units = MemoryMarshal.Cast<byte, ushort>(body.Span[2..]).ToArray();
        if (isLittleEndian != BitConverter.IsLittleEndian)
        {
            BinaryPrimitives.ReverseEndianness(units, units);
        }

        // A UTF-16 code unit takes at most three bytes in UTF-8.
        var text = new byte[3 * units.Length];
        var done = Utf8.FromUtf16(
            MemoryMarshal.Cast<ushort, char>(units), text, out _, out var length, replaceInvalidSequences: false);
        return done == OperationStatus.Done && body.Length % 2 == 0 ? text.AsMemory(0, length) : body;
    }
}
