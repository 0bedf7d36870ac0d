using System.Text;

namespace Quorate.Server.Transport.Http2;

/// <summary>A header name and value, stored as Latin-1: one character per byte.</summary>
internal readonly record struct HeaderField(string Name, string Value = "")
{
    /// <summary>The field's size for tables and limits (RFC 7541, 4.1).</summary>
    public int Size => Name.Length + Value.Length + 32;

    /// <summary>The value decoded as UTF-8, with U+FFFD for invalid bytes.</summary>
    public string Text => Ascii.IsValid(Value) ? Value : Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(Value));

    /// <summary>Whether this is a connection-specific header, which HTTP/2 forbids (RFC 9113, 8.2.2).</summary>
    public bool IsOfHttp1 => Name is "connection" or "keep-alive" or "proxy-connection" or "transfer-encoding"
        or "upgrade" || (Name == "te" && Value != "trailers");
}
