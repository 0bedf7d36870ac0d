using System.Text;

namespace Quorate.Server.Transport.Http2;

/// <summary>
/// Encodes header blocks as literals without indexing (RFC 7541, 6.2.2). A block is therefore valid on any connection
/// at any time, and common ones are encoded only once.
/// </summary>
internal static class HeaderEncoder
{
    // The static table's entry for ":status: 200".
    private const byte StatusOk = 0x80 | 8;
    private const int ShortMax = 0x7f;

    /// <summary>
    /// The HPACK instruction that sets the dynamic table's size to 0. A client that has lowered the table's size limit
    /// expects such a size update (RFC 7541, 4.2).
    /// </summary>
    public static ReadOnlySpan<byte> NoTable => [0x20];

    /// <summary>Encodes a header block. The names must be lowercase.</summary>
    public static byte[] Encode(params ReadOnlySpan<HeaderField> fields)
    {
        var block = new List<byte>(64);
        foreach (var field in fields)
        {
            if (field is (":status", "200"))
            {
                block.Add(StatusOk);
            }
            else if (!field.IsOfHttp1)
            {
                block.Add(0);
                Add(block, field.Name);
                Add(block, field.Value);
            }
        }

        return [.. block];
    }

    private static void Add(List<byte> block, string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        block.Add((byte)Math.Min(bytes.Length, ShortMax));
        if (bytes.Length - ShortMax is var rest and >= 0)
        {
            for (; rest > ShortMax; rest >>= 7)
            {
                block.Add((byte)(rest | 0x80));
            }

            block.Add((byte)rest);
        }

        block.AddRange(bytes);
    }
}
