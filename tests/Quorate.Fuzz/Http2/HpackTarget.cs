using System.Runtime.CompilerServices;
using System.Text;
using Quorate.Server.Transport.Http2;
using static Quorate.Server.Tests.Grpc.Http2Wire;

namespace Quorate.Fuzz.Http2;

/// <summary>
/// Fuzzes HPACK. The first byte selects how the rest is decoded: as the header blocks of one connection, or as one
/// Huffman string, whose result is compared with that of .NET's HTTP client.
/// </summary>
internal sealed class HpackTarget : IFuzzTarget
{
    private const byte Blocks = 0, Huffman = 1;

    public IEnumerable<byte[]> Seeds() =>
    [
        // These header blocks are the examples of RFC 7541, appendix C.4.
        [Huffman, .. Convert.FromHexString("f1e3c2e5f23a6ba0ab90f4ff")],
        BlocksOf(
            "828684418cf1e3c2e5f23a6ba0ab90f4ff", "828684be5886a8eb10649cbf",
            "828785bf408825a849e95ba97d7f8925a849e95bb8e8b4bf"),

        // Limits the dynamic table to 68 bytes, so that adding the third field evicts the first.
        BlocksOf("3f25400161013140016201324001630133", "bebf"),
        [Blocks, .. Chunks.Join(HeadersOf("/etcdserverpb.Watch/Watch?a", ("content-length", "12")))],
        [Blocks, .. Chunks.Join([0x40, .. HeaderEncoder.Encode(new HeaderField("a", new('x', 700)))[1..]], [0xbe])],
    ];

    public bool Run(byte[] input) => input[0] % 2 == Huffman ? RunHuffman(input.AsSpan(1)) : RunBlocks(input.AsSpan(1));

    private static byte[] BlocksOf(params string[] hex) => [Blocks, .. Chunks.Join(hex.Select(Convert.FromHexString))];

    private static bool RunHuffman(ReadOnlySpan<byte> coded)
    {
        var text = HuffmanCode.Decode(coded);
        FindingException.ThrowUnless(text == DecodeWithDotNet(coded), "The Huffman decoder disagrees with .NET's.");
        return text is not null;
    }

    private static bool RunBlocks(ReadOnlySpan<byte> input)
    {
        var decoder = new HeaderDecoder();
        List<HeaderField> fields = [], again = [];
        foreach (var block in Chunks.Split(input))
        {
            try
            {
                decoder.Decode(block, fields);
            }
            catch (Http2Exception)
            {
                return false;
            }

            FindingException.ThrowUnless(
                fields.Sum(static field => field.Size) <= HeaderDecoder.ListBytesMax, "The header list is too large.");

            // If a header block left the decoder's state unchanged, decoding it again must give the same fields. The
            // server relies on this: it skips decoding when a client repeats such a block.
            if (!decoder.HasChanged)
            {
                decoder.Decode(block, again);
                FindingException.ThrowUnless(fields.SequenceEqual(again), "A repeated block has other fields.");
            }

            HeaderField[] sendable =
                [.. fields.Where(static field => !field.IsOfHttp1 && Ascii.IsValid(field.Name + field.Value))];
            new HeaderDecoder().Decode(HeaderEncoder.Encode(sendable), again);
            FindingException.ThrowUnless(sendable.SequenceEqual(again), "Encoding changes the fields.");

            FindingException.ThrowUnless(
                RequestHead.Of([.. fields])?.Fields.Any(static field => field.Text.Contains('\n')) != true,
                "A request header with a line break was accepted.");
        }

        return true;
    }

    private static string? DecodeWithDotNet(ReadOnlySpan<byte> coded)
    {
        var text = new byte[(2 * coded.Length) + 1];
        try
        {
            return Encoding.Latin1.GetString(text, 0, Decode(null, coded, ref text));
        }
        catch (Exception rejection) when (rejection.GetType().Name == "HuffmanDecodingException")
        {
            return null;
        }
    }

    [UnsafeAccessor(UnsafeAccessorKind.StaticMethod)]
    private static extern int Decode(
        [UnsafeAccessorType("System.Net.Http.HPack.Huffman, System.Net.Http")] object? type, ReadOnlySpan<byte> coded,
        ref byte[] text);
}
