using System.Text;

namespace Quorate.Cli.Text;

/// <summary>
/// Decodes text as editors and spreadsheets save it: UTF-8 or UTF-16, with or without a byte order mark. Legacy code
/// pages cannot be told apart, so their bytes are marked as invalid instead of being guessed.
/// </summary>
internal static class TextEncoding
{
    /// <summary>
    /// Replaces bytes that cannot be decoded. The usual replacement, U+FFFD, could also occur in valid text, whereas
    /// U+FFFF is a Unicode noncharacter.
    /// </summary>
    public const char Invalid = '\uFFFF';

    public const char ByteOrderMark = '\uFEFF';

    /// <summary>The end of the error message for invalid text. The caller puts "line N" before it.</summary>
    public const string NotUtf8 = "is not valid UTF-8; save the file as UTF-8";

    /// <summary>The encoding of a text that starts with these bytes.</summary>
    public static Encoding Detect(ReadOnlySpan<byte> start) => Encoding.GetEncoding(
        start switch
        {
            [0xFF, 0xFE, 0, 0, ..] => "utf-32",
            [0xFF, 0xFE, ..] or [not 0, 0, ..] => "utf-16",
            [0xFE, 0xFF, ..] or [0, not 0, ..] => "utf-16BE",
            _ => "utf-8",
        },
        EncoderFallback.ReplacementFallback,
        new DecoderReplacementFallback($"{Invalid}"));

    /// <summary>Reads a seekable stream from its start, without the byte order mark, and leaves it open.</summary>
    public static StreamReader Open(Stream file)
    {
        Span<byte> start = stackalloc byte[4];
        file.Position = 0;
        var length = file.ReadAtLeast(start, start.Length, throwOnEndOfStream: false);
        file.Position = 0;
        return new StreamReader(
            file, Detect(start[..length]), detectEncodingFromByteOrderMarks: false, 64 * 1024, leaveOpen: true);
    }
}
