using System.Buffers;
using System.Text;

namespace Quorate.Cli.Ctl.Keys;

/// <summary>
/// Represents arbitrary bytes as a command-line string. Valid UTF-8 is decoded normally, and each invalid byte becomes
/// an unpaired surrogate, which valid text never contains.
/// </summary>
internal static class ArgumentBytes
{
    private const int HalfPairs = 0xdc00;

    public static string ToWord(ReadOnlySpan<byte> bytes)
    {
        var word = new StringBuilder();
        while (!bytes.IsEmpty)
        {
            var isText = Rune.DecodeFromUtf8(bytes, out var rune, out var taken) == OperationStatus.Done;
            taken = isText ? taken : 1;
            _ = isText ? word.Append(rune) : word.Append((char)(HalfPairs + bytes[0]));
            bytes = bytes[taken..];
        }

        return $"{word}";
    }

    /// <summary>Like <see cref="ToWord"/>, but escapes a leading dash too, so that the word is no option.</summary>
    public static string ToKeyWord(ReadOnlySpan<byte> bytes) =>
        bytes is [(byte)'-', .. var rest] ? $"{(char)(HalfPairs + '-')}{ToWord(rest)}" : ToWord(bytes);

    public static byte[] Of(string word)
    {
        var bytes = new ArrayBufferWriter<byte>();
        for (var rest = word.AsSpan(); !rest.IsEmpty;)
        {
            var isText = Rune.DecodeFromUtf16(rest, out var rune, out var taken) == OperationStatus.Done;
            bytes.Write(isText ? Encoding.UTF8.GetBytes(rune.ToString()) : [(byte)(rest[0] - HalfPairs)]);
            rest = rest[taken..];
        }

        return bytes.WrittenSpan.ToArray();
    }
}
