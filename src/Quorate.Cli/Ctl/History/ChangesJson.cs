using System.Text.Json;
using Quorate.Cli.Ctl.Printing;
using Quorate.Client;

namespace Quorate.Cli.Ctl.History;

/// <summary>Writes the JSON of the history commands: one object, whose <c>changes</c> are streamed.</summary>
internal static class ChangesJson
{
    private const int BufferBytes = 64 * 1024;

    public static async Task PrintAsync<T>(
        ClientCall call, AnswerHeader header, IAsyncEnumerable<T> changes, Action<Utf8JsonWriter, T> writeChange,
        Action<Utf8JsonWriter> writeRest)
    {
        using var json = new Utf8JsonWriter(call.Context.RawOut, EtcdJson.Form);
        json.WriteStartObject();
        EtcdJson.WriteHeader(json, header);
        json.WriteStartArray("changes");
        await foreach (var change in changes)
        {
            json.WriteStartObject();
            writeChange(json, change);
            json.WriteEndObject();
            if (json.BytesPending > BufferBytes)
            {
                json.Flush();
            }
        }

        json.WriteEndArray();
        writeRest(json);
        json.WriteEndObject();
        json.Flush();
        call.Context.RawOut.WriteByte((byte)'\n');
    }

    public static void Write(Utf8JsonWriter json, KeyChange change)
    {
        json.WriteNumber("revision", change.Revision);
        WriteStamp(json, change);
        WriteSides(json, new(change.Key, change.Before, change.After), ChangeKinds.Of(change));
    }

    /// <summary>Writes the time and the author of a change, which are unknown if it is null.</summary>
    public static void WriteStamp(Utf8JsonWriter json, KeyChange? change)
    {
        json.WriteString("time", change?.Time is { } time ? $"{HistoryPoint.AtTime(time)}" : null);
        json.WriteString("author", change?.Author);
        json.WriteString("author_kind", (change?.AuthorKind ?? ChangeAuthorKind.Unknown).ToString().ToLowerInvariant());
    }

    public static void Write(Utf8JsonWriter json, KeyDifference difference)
    {
        WriteSides(json, difference, ChangeKinds.Of(difference));
        if (difference.ValuesOmitted)
        {
            json.WriteBoolean("values_omitted", true);
        }
    }

    private static void WriteSides(Utf8JsonWriter json, KeyDifference difference, ChangeKind kind)
    {
        json.WriteString("op", kind.ToString().ToLowerInvariant());
        json.WriteBase64String("key", difference.Key.Span);
        WriteSide(json, "before", difference.Before);
        WriteSide(json, "after", difference.After);
    }

    private static void WriteSide(Utf8JsonWriter json, string name, KeyValue? side)
    {
        if (side is not null)
        {
            json.WritePropertyName(name);
            EtcdJson.WriteKey(json, side);
        }
    }
}
