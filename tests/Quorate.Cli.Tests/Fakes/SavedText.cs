using System.Text;

namespace Quorate.Cli.Tests.Fakes;

/// <summary>The bytes of a text as editors, shells and spreadsheets save it.</summary>
internal static class SavedText
{
    /// <summary>
    /// Returns the text in several encodings and with different line endings. Every variant must be read as the same
    /// text.
    /// </summary>
    public static IEnumerable<(string Name, byte[] Bytes)> Variants(string text)
    {
        var windows = text.ReplaceLineEndings("\r\n");
        yield return ("clean", Encoding.UTF8.GetBytes(text));
        yield return ("no final line break", Encoding.UTF8.GetBytes(text.TrimEnd('\n')));
        yield return ("trailing blank lines", Encoding.UTF8.GetBytes($"{text}\n \n\n"));
        yield return ("CR", Encoding.UTF8.GetBytes(text.ReplaceLineEndings("\r")));
        yield return ("CR LF with a BOM", Encoding.UTF8.GetBytes($"\ufeff{windows}"));
        yield return ("UTF-16", Encoding.Unicode.GetBytes($"\ufeff{windows}"));
        yield return ("UTF-16 without a BOM", Encoding.Unicode.GetBytes(windows));
        yield return ("UTF-16BE", Encoding.BigEndianUnicode.GetBytes($"\ufeff{text}"));
    }

    /// <summary>Encodes as Windows-1252. Supports only the characters that it shares with Latin-1.</summary>
    public static byte[] Legacy(string text) => Encoding.Latin1.GetBytes(text);
}
