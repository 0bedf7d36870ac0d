using System.Text;

namespace Quorate.Server.Transport.Http2;

/// <summary>
/// Decodes the Huffman code of RFC 7541, appendix B. The code is canonical: shorter codes come first, and codes of one
/// length are consecutive in symbol order. The code lengths therefore define it completely.
/// </summary>
internal static class HuffmanCode
{
    private const int ShortestBits = 5, LongestBits = 30, EndOfString = 256;

    private static readonly byte[] Lengths =
    [
        13, 23, 28, 28, 28, 28, 28, 28, 28, 24, 30, 28, 28, 30, 28, 28,
        28, 28, 28, 28, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 28,
         6, 10, 10, 12, 13,  6,  8, 11, 10, 10,  8, 11,  8,  6,  6,  6,
         5,  5,  5,  6,  6,  6,  6,  6,  6,  6,  7,  8, 15,  6, 12, 10,
        13,  6,  7,  7,  7,  7,  7,  7,  7,  7,  7,  7,  7,  7,  7,  7,
         7,  7,  7,  7,  7,  7,  7,  7,  8,  7,  8, 13, 19, 13, 14,  6,
        15,  5,  6,  5,  6,  5,  6,  6,  6,  5,  7,  7,  6,  6,  6,  5,
         6,  7,  6,  5,  5,  6,  7,  7,  7,  7,  7, 15, 11, 14, 13, 28,
        20, 22, 20, 20, 22, 22, 22, 23, 22, 23, 23, 23, 23, 23, 24, 23,
        24, 24, 22, 23, 24, 23, 23, 23, 23, 21, 22, 23, 22, 23, 23, 24,
        22, 21, 20, 22, 22, 23, 23, 21, 23, 22, 22, 24, 21, 22, 23, 23,
        21, 21, 22, 21, 23, 22, 23, 23, 20, 22, 22, 22, 23, 22, 22, 23,
        26, 26, 20, 19, 22, 23, 22, 25, 26, 26, 26, 27, 27, 26, 24, 25,
        19, 21, 26, 27, 27, 26, 27, 24, 21, 21, 26, 26, 28, 27, 27, 27,
        20, 24, 20, 21, 22, 21, 21, 23, 22, 22, 25, 25, 24, 24, 26, 23,
        26, 27, 26, 26, 27, 27, 27, 27, 27, 28, 27, 27, 27, 27, 27, 26,
        30,
    ];

    private static readonly int[] Symbols = [.. Enumerable.Range(0, Lengths.Length).OrderBy(symbol => Lengths[symbol])];
    private static readonly int[] WordsOfLength =
        [.. Enumerable.Range(0, LongestBits + 1).Select(length => Lengths.Count((byte)length))];

    /// <summary>Decodes to a Latin-1 string; null if the input is invalid.</summary>
    public static string? Decode(ReadOnlySpan<byte> coded)
    {
        var most = coded.Length * 8 / ShortestBits;
        var text = most <= 256 ? stackalloc byte[256] : new byte[most];

        // `word` holds the `length` bits read so far of the current code. `first` is the lowest code of that length,
        // and `shorter` is the number of codes with fewer bits.
        int length = 0, word = 0, first = 0, shorter = 0, count = 0;
        for (var at = 0; at < 8 * coded.Length; at++)
        {
            word = (word << 1) | ((coded[at >> 3] >> (7 - (at & 7))) & 1);
            var words = WordsOfLength[++length];
            if (word - first >= words)
            {
                (first, shorter) = ((first + words) << 1, shorter + words);
                continue;
            }

            var symbol = Symbols[shorter + word - first];
            if (symbol == EndOfString)
            {
                return null;
            }

            text[count++] = (byte)symbol;
            (length, word, first, shorter) = (0, 0, 0, 0);
        }

        // The last byte must be padded with 1 bits.
        return length < 8 && word == (1 << length) - 1 ? Encoding.Latin1.GetString(text[..count]) : null;
    }
}
