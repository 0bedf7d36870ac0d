using Grpc.Core;
using Quorate.Server.Transport.Http2;

namespace Quorate.Server.Api.Grpc;

/// <summary>
/// Encodes a gRPC status as HTTP/2 headers: as trailers, or as a "Trailers-Only" response without a body.
/// </summary>
internal static class GrpcStatusHeaders
{
    /// <summary>
    /// Encodes a "Trailers-Only" response: one header block with both the response headers and the status.
    /// </summary>
    public static byte[] Encode(Status status, Metadata trailers) => HeaderEncoder.Encode(
        [new(":status", "200"), new("content-type", "application/grpc"), .. FieldsOf(status, trailers)]);

    /// <summary>The trailers that end a call whose response headers were already sent.</summary>
    public static byte[] EncodeTrailers(Status status, Metadata trailers) =>
        HeaderEncoder.Encode(FieldsOf(status, trailers));

    /// <summary>
    /// Truncates a percent-encoded <c>grpc-message</c> header, which can be long if it quotes the request. Other
    /// headers are returned unchanged.
    /// </summary>
    public static HeaderField Bound(HeaderField header) =>
        header.Name == "grpc-message" ? new HeaderField(header.Name, Shorten(header.Value)) : header;

    private static HeaderField[] FieldsOf(Status status, Metadata trailers) =>
    [
        new("grpc-status", $"{(int)status.StatusCode}"), new("grpc-message", Shorten(Escape(status.Detail))),
        .. trailers.Select(static trailer => new HeaderField(
            trailer.Key, trailer.IsBinary ? Convert.ToBase64String(trailer.ValueBytes) : trailer.Value)),
    ];

    private static string Shorten(string escaped) => escaped.Length <= 3 * GrpcErrors.MessageBytesMax
        ? escaped
        : Escape(GrpcErrors.Shorten(Uri.UnescapeDataString(escaped)));

    private static string Escape(string words) => string.Concat(words.EnumerateRunes().Select(
        static rune => rune.Value is >= ' ' and <= '~' and not '%' ? $"{rune}" : Uri.EscapeDataString($"{rune}")));
}
