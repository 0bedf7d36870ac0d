using System.Buffers;
using System.Globalization;
using System.Text;

namespace Quorate.Node;

/// <summary>Shows keys, which users choose, in logs and errors.</summary>
internal static class PrintableBytes
{
    /// <summary>Bytes as printable text, with <c>\xNN</c> escapes. Different bytes give different text.</summary>
    public static string Escape(ReadOnlySpan<byte> bytes)
    {
        var text = new StringBuilder();
        while (!bytes.IsEmpty)
        {
            var isPlain = Rune.DecodeFromUtf8(bytes, out var rune, out var length) == OperationStatus.Done
                && rune.Value is not ('\\' or '"')
                && Rune.GetUnicodeCategory(rune) is not (UnicodeCategory.Control or UnicodeCategory.Format);
            text.Append(isPlain ? rune.ToString() : $"\\x{bytes[0]:x2}");
            bytes = bytes[(isPlain ? length : 1)..];
        }

        return text.ToString();
    }
}
