using Quorate.Server.Transport.Http2;

namespace Quorate.Server.Tests.Http2;

public sealed class HeaderCodingTests
{
    private readonly HeaderDecoder _decoder = new();

    // The header blocks are the examples in RFC 7541, appendix C.4.
    [Fact]
    public void Header_block_can_reference_table_entries_added_by_earlier_blocks()
    {
        const string First = ":method=GET :scheme=http :path=/ :authority=www.example.com";

        Assert.Equal(First, Read("828684418cf1e3c2e5f23a6ba0ab90f4ff"));
        Assert.Equal($"{First} cache-control=no-cache", Read("828684be5886a8eb10649cbf"));
        Assert.Equal(
            ":method=GET :scheme=https :path=/index.html :authority=www.example.com custom-key=custom-value",
            Read("828785bf408825a849e95ba97d7f8925a849e95bb8e8b4bf"));
    }

    [Fact]
    public void Oldest_field_is_evicted_from_a_full_table()
    {
        // A dynamic table of 68 bytes holds two of these three fields.
        Assert.Equal("a=1 b=2 c=3", Read("3f25" + "4001610131" + "4001620132" + "4001630133"));

        Assert.Equal("c=3 b=2", Read("bebf"));
        Assert.Throws<Http2Exception>(() => Read("c0"));
    }

    [Fact]
    public void Huffman_code_decodes_every_byte_value()
    {
        const string AllInOrder = """
            /8f//Y///+L///4////k///+X///5v///n///+j//+r////z///6f///q////9///+v///7P///t///+7///7////w////H///8v
            ////v///z////T///9f///2////f///+P///5////r///+1P4/n/r/yr8f6/r+/n/f0suwAImWm3HXn7n3//IP+/8/9Q3b1/BhxY
            8mXNn0adWvZt3b+HHl+c/3/3//w/+f/kX/9HGSQss05unWimo9faxCbe/jz69//7/n/7/9////z//m//9L//n//6P//T//9T//1f
            //s//+t//9r//7f//3P//u///e///r//+////Z///b//6///4P//7v//w///i///H//+T//uf/+x//+X//2f//zf//n///v//9r/
            /u//9P//t//+5//+j//9P//e///V//7v//vf//4f/9///3///1///s//8H//h//+D//xf//t//+H//93//7//+r//4v//j//+T//
            +H//y///N///H///g///4f/+v//j//8///8v//o///2f//8X///H///yf//97///v///8v//+P//+3//l//4///+b///wf//+H//
            /n///8X//+X//k//8v///R///0////7///4////J///5f/+z///P//t//83//0//+f//0f//z//+r//6///93//+////T///X///
            q///p///1///+b///s///7f///P///6P///T///6v///X////3///s///9v///u///9////w///7vw==
            """;

        var text = HuffmanCode.Decode(Convert.FromBase64String(AllInOrder));

        Assert.Equal(Enumerable.Range(0, 256), text!.Select(static symbol => (int)symbol));
    }

    [Theory]
    [InlineData("80", "invalid HPACK table index")]
    [InlineData("ff", "invalid HPACK integer")]
    [InlineData("ffffffffff7f", "invalid HPACK integer")]
    [InlineData("04", "missing")]
    [InlineData("040561", "exceeds the header block")]
    [InlineData("048118", "Huffman")]
    [InlineData("04821fff", "Huffman")]
    [InlineData("0484ffffffff", "Huffman")]
    [InlineData("3fe21f", "table size exceeds the limit")]
    [InlineData("8220", "after a header field")]
    public void Malformed_header_block_throws_an_error_that_names_the_problem(string block, string words) =>
        Assert.Contains(words, Assert.Throws<Http2Exception>(() => Read(block)).Message, StringComparison.Ordinal);

    [Fact]
    public void Hpack_bomb_is_rejected()
    {
        var large = HeaderEncoder.Encode(new HeaderField("a", new string('x', 4000)));
        byte[] block = [0x40, .. large[1..], .. Enumerable.Repeat((byte)0xbe, 20)];

        Assert.Equal(Http2Error.EnhanceYourCalm, Assert.Throws<Http2Exception>(() => _decoder.Decode(block, [])).Error);
    }

    [Fact]
    public void Headers_of_every_length_round_trip()
    {
        foreach (var length in Enumerable.Range(0, 300).Concat([16_510, 16_511, 40_000]))
        {
            List<HeaderField> written = [new(":status", "200"), new("a", new string('x', length))], read = [];

            _decoder.Decode(HeaderEncoder.Encode([.. written, new("connection", "close")]), read);

            Assert.Equal(written, read);
        }
    }

    private string Read(string block)
    {
        var fields = new List<HeaderField>();
        _decoder.Decode(Convert.FromHexString(block), fields);
        return string.Join(' ', fields.Select(static field => $"{field.Name}={field.Value}"));
    }
}
