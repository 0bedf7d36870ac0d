using System.Text;

namespace Quorate.Server.Transport.Http2;

/// <summary>Decodes the header blocks of one connection, in order (HPACK, RFC 7541).</summary>
internal sealed class HeaderDecoder
{
    /// <summary>The size limit of a request's headers. It is large because the path may contain a key.</summary>
    public const int ListBytesMax = 64 << 10;

    private const int FieldsMax = 128;
    private const int TableBytesMax = 4096;

    // The static table (RFC 7541, appendix A).
    private static readonly HeaderField[] Known =
    [
        new(":authority"), new(":method", "GET"), new(":method", "POST"), new(":path", "/"),
        new(":path", "/index.html"), new(":scheme", "http"), new(":scheme", "https"), new(":status", "200"),
        new(":status", "204"), new(":status", "206"), new(":status", "304"), new(":status", "400"),
        new(":status", "404"), new(":status", "500"), new("accept-charset"), new("accept-encoding", "gzip, deflate"),
        new("accept-language"), new("accept-ranges"), new("accept"), new("access-control-allow-origin"), new("age"),
        new("allow"), new("authorization"), new("cache-control"), new("content-disposition"), new("content-encoding"),
        new("content-language"), new("content-length"), new("content-location"), new("content-range"),
        new("content-type"), new("cookie"), new("date"), new("etag"), new("expect"), new("expires"), new("from"),
        new("host"), new("if-match"), new("if-modified-since"), new("if-none-match"), new("if-range"),
        new("if-unmodified-since"), new("last-modified"), new("link"), new("location"), new("max-forwards"),
        new("proxy-authenticate"), new("proxy-authorization"), new("range"), new("referer"), new("refresh"),
        new("retry-after"), new("server"), new("set-cookie"), new("strict-transport-security"),
        new("transfer-encoding"), new("user-agent"), new("vary"), new("via"), new("www-authenticate"),
    ];

    // The dynamic table, with the newest entry last.
    private readonly List<HeaderField> _table = [];
    private int _tableBytes;
    private int _listBytes;
    private int _capacity = TableBytesMax;

    /// <summary>
    /// Whether the last block changed the dynamic table. If not, the same bytes decode to the same fields.
    /// </summary>
    public bool HasChanged { get; private set; }

    /// <summary>The memory of the dynamic table and of the fields that were decoded last.</summary>
    public int HeldBytes => sizeof(char) * (_tableBytes + _listBytes);

    /// <summary>Decodes a complete header block, replacing the contents of the list.</summary>
    /// <exception cref="Http2Exception">The block is malformed or too large.</exception>
    public void Decode(ReadOnlySpan<byte> block, List<HeaderField> fields)
    {
        fields.Clear();
        HasChanged = false;
        while (block is [>= 0x20 and < 0x40, ..])
        {
            _capacity = ReadNumber(ref block, bits: 5);
            Require(_capacity <= TableBytesMax, "HPACK table size exceeds the limit");
            OnChanged();
        }

        for (_listBytes = 0; !block.IsEmpty;)
        {
            var field = block[0] switch
            {
                >= 0x80 => At(ReadNumber(ref block, bits: 7)),
                >= 0x40 => Remember(ReadLiteral(ref block, bits: 6)),
                >= 0x20 => throw new Http2Exception(
                    Http2Error.Compression, "HPACK table size update after a header field"),
                _ => ReadLiteral(ref block, bits: 4),
            };
            fields.Add(field);
            _listBytes += field.Size;
            Http2Exception.ThrowUnless(
                _listBytes <= ListBytesMax && fields.Count <= FieldsMax, Http2Error.EnhanceYourCalm,
                "too many headers");
        }
    }

    private static void Require(bool condition, string otherwise) =>
        Http2Exception.ThrowUnless(condition, Http2Error.Compression, otherwise);

    // RFC 7541, 5.1. Three continuation bytes are enough for any length within a block.
    private static int ReadNumber(ref ReadOnlySpan<byte> block, int bits)
    {
        var full = (1 << bits) - 1;
        var (number, at) = (block[0] & full, 1);
        for (var goesOn = number == full; goesOn; at++)
        {
            Require(at < block.Length && at <= 3, "invalid HPACK integer");
            number += (block[at] & 0x7f) << (7 * (at - 1));
            goesOn = block[at] >= 0x80;
        }

        block = block[at..];
        return number;
    }

    private static string ReadText(ref ReadOnlySpan<byte> block)
    {
        Require(!block.IsEmpty, "missing HPACK string");
        var isCoded = block[0] >= 0x80;
        var length = ReadNumber(ref block, bits: 7);
        Require(length <= block.Length, "HPACK string exceeds the header block");
        var text = isCoded ? HuffmanCode.Decode(block[..length]) : Encoding.Latin1.GetString(block[..length]);
        block = block[length..];
        return text ?? throw new Http2Exception(Http2Error.Compression, "invalid Huffman encoding");
    }

    private HeaderField ReadLiteral(ref ReadOnlySpan<byte> block, int bits)
    {
        var index = ReadNumber(ref block, bits);
        return new HeaderField(index == 0 ? ReadText(ref block) : At(index).Name, ReadText(ref block));
    }

    private HeaderField At(int index)
    {
        Require(index > 0 && index <= Known.Length + _table.Count, "invalid HPACK table index");
        return index <= Known.Length ? Known[index - 1] : _table[^(index - Known.Length)];
    }

    private HeaderField Remember(HeaderField field)
    {
        _table.Add(field);
        _tableBytes += field.Size;
        OnChanged();
        return field;
    }

    private void OnChanged()
    {
        HasChanged = true;
        while (_tableBytes > _capacity)
        {
            _tableBytes -= _table[0].Size;
            _table.RemoveAt(0);
        }
    }
}
