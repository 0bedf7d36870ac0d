using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Quorate.Storage;

namespace Quorate.Cli.Offline;

/// <summary>A reset as one JSON object, for scripts.</summary>
internal static class ResetJson
{
    private static readonly JsonWriterOptions Readable = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    /// <summary>Formats the directory's identity before and after the reset.</summary>
    public static string Of(string path, DirectoryIdentity before, DirectoryIdentity now)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer, Readable))
        {
            json.WriteStartObject();
            json.WriteString("dataDir", path);
            json.WriteString("name", now.Name);
            json.WriteString("memberId", $"{now.Member}");
            json.WriteString("fromClusterId", before.IsUnconfigured ? null : $"{before.Cluster:x32}");
            json.WriteString("fromMemberId", $"{before.Member}");
            json.WriteEndObject();
        }

        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }
}
