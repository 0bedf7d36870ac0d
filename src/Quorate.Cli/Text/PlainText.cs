using System.Text;
using System.Text.Unicode;

namespace Quorate.Cli.Text;

/// <summary>Distinguishes text from binary data.</summary>
internal static class PlainText
{
    /// <summary>The bytes as text; null unless they are UTF-8 whose only control characters are whitespace.</summary>
    public static string? Of(ReadOnlySpan<byte> bytes) =>
        Utf8.IsValid(bytes) && Encoding.UTF8.GetString(bytes) is var text && !text.Any(IsUnprintable) ? text : null;

    private static bool IsUnprintable(char character) =>
        character == TextEncoding.Invalid || (char.IsControl(character) && character is not ('\t' or '\n' or '\r'));
}
