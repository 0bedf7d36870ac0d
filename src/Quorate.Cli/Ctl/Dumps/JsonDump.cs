using System.Buffers;
using System.Text.Json;
using Quorate.Cli.Ctl.Printing;
using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>
/// Writes a dump with one record per line, as JSON Lines or as a JSON array. <see cref="JsonRecords"/> reads the dump.
/// </summary>
internal static class JsonDump
{
    public static async Task WriteAsync(IAsyncEnumerable<KeyValue> pairs, Stream file, DumpWriter options)
    {
        var (line, isArray, isFirst) = (new ArrayBufferWriter<byte>(), options.Format != DumpFormat.Jsonl, true);
        await using var json = new Utf8JsonWriter(line, EtcdJson.Form);
        file.Write(isArray ? "["u8 : []);
        await foreach (var pair in pairs)
        {
            json.WriteStartObject();
            WriteFields(json, pair, options);
            json.WriteEndObject();
            json.Flush();
            json.Reset();
            file.Write(!isArray ? [] : isFirst ? "\n"u8 : ",\n"u8);
            file.Write(line.WrittenSpan);
            file.Write(isArray ? [] : "\n"u8);
            line.ResetWrittenCount();
            isFirst = false;
        }

        file.Write(isArray ? "\n]\n"u8 : []);
    }

    private static void WriteFields(Utf8JsonWriter json, KeyValue pair, DumpWriter options)
    {
        if (options.Format == DumpFormat.Consul)
        {
            json.WriteString("key", PlainText.Of(pair.Key.Span) ?? throw DumpWriter.NotText(pair));
            json.WriteNumber("flags", 0);
            json.WriteBase64String("value", pair.Value.Span);
        }
        else if (options.AsText && PlainText.Of(pair.Key.Span) is { } key && PlainText.Of(pair.Value.Span) is { } value)
        {
            json.WriteString("key", key);
            json.WriteString("value", value);
            EtcdJson.WriteIfSet(json, "encoding", options.StatesEncoding ? "text" : null);
        }
        else
        {
            json.WriteBase64String("key", pair.Key.Span);
            json.WriteBase64String("value", pair.Value.Span);
            EtcdJson.WriteIfSet(json, "encoding", options.StatesEncoding || options.AsText ? "base64" : null);
        }

        // The revision shows a reader that "lease" is metadata, rather than a field of the user's that would be lost.
        if (options.MarksLeases && pair.Lease.Value != 0)
        {
            json.WriteNumber("mod_revision", pair.ModRevision);
            json.WriteNumber("lease", pair.Lease.Value);
        }
    }
}
