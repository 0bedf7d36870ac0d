using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;

namespace Quorate.Server.Api.Grpc.Gateway;

/// <summary>Formats responses and errors like etcd's gateway. In a stream, each ends with a line feed.</summary>
internal static class JsonResponses
{
    private const int BufferChars = 256;

    private static readonly JsonFormatter Formatter =
        new(JsonFormatter.Settings.Default.WithPreserveProtoFieldNames(true));

    private static readonly JsonWriterOptions Form = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Formats a response.</summary>
    public static ReadOnlyMemory<byte> Of(IMessage response, bool isStream)
    {
        using var bytes = new MemoryStream();
        using var text = new StreamWriter(bytes, bufferSize: BufferChars);
        text.Write(isStream ? "{\"result\":" : "");
        Formatter.Format(response, text);
        text.Write(isStream ? "}\n" : "");
        text.Flush();
        return bytes.GetBuffer().AsMemory(0, DropSpaces(bytes.GetBuffer().AsSpan(0, (int)bytes.Length)));
    }

    /// <summary>Formats an error with the fields of both etcd 3.6 and earlier versions.</summary>
    public static ReadOnlyMemory<byte> OfError(Status status, bool isStream)
    {
        var bytes = new ArrayBufferWriter<byte>();
        bytes.Write(isStream ? "{\"error\":"u8 : []);
        using (var json = new Utf8JsonWriter(bytes, Form))
        {
            json.WriteStartObject();
            if (isStream)
            {
                json.WriteNumber("grpc_code"u8, (int)status.StatusCode);
                json.WriteNumber("http_code"u8, HttpStatusOf(status.StatusCode));
                json.WriteString("http_status"u8, ReasonPhrases.GetReasonPhrase(HttpStatusOf(status.StatusCode)));
            }
            else
            {
                json.WriteString("error"u8, status.Detail);
            }

            json.WriteNumber("code"u8, (int)status.StatusCode);
            json.WriteString("message"u8, status.Detail);
            json.WriteStartArray("details"u8);
            json.WriteEndArray();
            json.WriteEndObject();
        }

        bytes.Write(isStream ? "}\n"u8 : []);
        return bytes.WrittenMemory;
    }

    /// <summary>Maps a gRPC status code to an HTTP status, as google.rpc.Code specifies.</summary>
    public static int HttpStatusOf(StatusCode code) => code switch
    {
        StatusCode.OK => StatusCodes.Status200OK,
        StatusCode.InvalidArgument or StatusCode.OutOfRange or StatusCode.FailedPrecondition =>
            StatusCodes.Status400BadRequest,
        StatusCode.Unauthenticated => StatusCodes.Status401Unauthorized,
        StatusCode.PermissionDenied => StatusCodes.Status403Forbidden,
        StatusCode.NotFound => StatusCodes.Status404NotFound,
        StatusCode.AlreadyExists or StatusCode.Aborted => StatusCodes.Status409Conflict,
        StatusCode.ResourceExhausted => StatusCodes.Status429TooManyRequests,
        StatusCode.Cancelled => StatusCodes.Status499ClientClosedRequest,
        StatusCode.Unimplemented => StatusCodes.Status501NotImplemented,
        StatusCode.Unavailable => StatusCodes.Status503ServiceUnavailable,
        StatusCode.DeadlineExceeded => StatusCodes.Status504GatewayTimeout,
        _ => StatusCodes.Status500InternalServerError,
    };

    // Removes the spaces that protobuf's formatter puts between tokens. etcd writes none, and scripts search for exact
    // text such as "deleted":"1".
    private static int DropSpaces(Span<byte> json)
    {
        var (kept, isInString, isEscaped) = (0, false, false);
        foreach (var next in json)
        {
            isInString ^= next == '"' && !isEscaped;
            isEscaped = next == '\\' && !isEscaped;
            if (isInString || next != ' ')
            {
                json[kept++] = next;
            }
        }

        return kept;
    }
}
