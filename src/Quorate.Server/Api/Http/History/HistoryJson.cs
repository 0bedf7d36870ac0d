using System.Buffers.Text;
using System.Text.Json;
using System.Text.Unicode;
using Quorate.Mvcc;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http;

/// <summary>
/// Writes the fields of history responses. As in watch responses, an item is base64-encoded if its key or value is not
/// valid UTF-8.
/// </summary>
internal sealed class HistoryJson(Utf8JsonWriter json, bool isAllBase64)
{
    public static void WriteStamp(Utf8JsonWriter json, RevisionStamp stamp)
    {
        json.WriteString("time", stamp.IsKnown ? HistoryFailures.FormatTime(stamp.UnixMs) : null);
        json.WriteString("author", stamp.Author is "" ? null : stamp.Author);
        json.WriteString("authorKind", stamp.Kind.ToString().ToLowerInvariant());
    }

    public void WriteChanges(TransitionPage page)
    {
        json.WriteNumber("revision", page.At.Revision.Value);
        json.WriteNumber("oldestRevision", page.From);
        json.WriteString("oldestTime", page.FromMs > 0 ? HistoryFailures.FormatTime(page.FromMs) : null);
        WriteArray("changes", page.Items, change =>
        {
            json.WriteNumber("revision", change.Revision);
            WriteStamp(json, change.Stamp);
            WriteTransition(change);
            json.WriteNumber("omitted", change.Omitted);
        });
        WriteCursor(page.Cursor);
    }

    public void WriteDiff(TransitionPage page)
    {
        json.WriteNumber("from", page.From);
        json.WriteNumber("to", page.To);
        WriteArray("diffs", page.Items, WriteTransition);
        WriteCursor(page.Cursor);
    }

    public void WriteEdit(EditResult edit)
    {
        json.WriteNumber("revision", edit.Revision);
        json.WriteString("preview", Base64Url.EncodeToString(edit.Preview));
        WriteSummary(edit);
        WriteArray("warnings", edit.Warnings, warning =>
        {
            json.WriteString("code", warning.Code);
            json.WriteString("message", warning.Message);
        });
        WriteArray("diffs", edit.Changes, change =>
        {
            WriteTransition(change);
            if (!change.HasValues)
            {
                json.WriteBoolean("valuesOmitted", true);
            }
        });
        WriteArray("skipped", edit.Skipped, skip =>
        {
            WriteKey(skip.Key.Span, hasBinaryValue: false);
            json.WriteString("lease", skip.Lease == 0 ? null : $"{skip.Lease:x}");
            json.WriteString("reason", skip.Text.Code);
            json.WriteString("message", skip.Text.Message);
        });
    }

    private static bool IsBinary(KeyValue? version) => version is { } kv && !Utf8.IsValid(kv.Value.Span);

    private void WriteSummary(EditResult edit)
    {
        var (revision, unixMs) = edit.Resolved;
        json.WriteStartObject("summary");
        json.WriteNumber("deleted", edit.Changes.Count(static one => one.After is null));
        json.WriteNumber("changed", edit.Changes.Count(static one => one is { Before: not null, After: not null }));
        json.WriteNumber("added", edit.Changes.Count(static one => one.Before is null));
        json.WriteNumber("skipped", edit.SkippedCount);
        json.WriteNumber("resolvedRevision", revision);
        json.WriteString("resolvedTime", unixMs > 0 ? HistoryFailures.FormatTime(unixMs) : null);
        json.WriteEndObject();
    }

    private void WriteArray<T>(string name, IEnumerable<T> items, Action<T> writeFields)
    {
        json.WriteStartArray(name);
        foreach (var item in items)
        {
            json.WriteStartObject();
            writeFields(item);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private void WriteCursor(byte[] cursor)
    {
        json.WriteBoolean("more", cursor.Length > 0);
        if (cursor.Length > 0)
        {
            json.WriteString("cursor", Base64Url.EncodeToString(cursor));
        }
    }

    private void WriteTransition(KeyTransition item)
    {
        json.WriteString("op", item.After is null ? "remove" : "put");
        var isBase64 = WriteKey(item.Key.Span, IsBinary(item.Before) || IsBinary(item.After));
        WriteVersion("before", item.Before, item.Sizes.Before, item.HasValues, isBase64);
        WriteVersion("after", item.After, item.Sizes.After, item.HasValues, isBase64);
    }

    // Writes an item's key, and returns whether the item is base64-encoded.
    private bool WriteKey(ReadOnlySpan<byte> key, bool hasBinaryValue)
    {
        var isBase64 = isAllBase64 || hasBinaryValue || !Utf8.IsValid(key);
        if (isBase64 && !isAllBase64)
        {
            json.WriteString("encoding", "base64");
        }

        WriteBytes("key", key, isBase64);
        return isBase64;
    }

    private void WriteVersion(string name, KeyValue? version, int size, bool hasValue, bool isBase64)
    {
        if (version is not { } kv)
        {
            json.WriteNull(name);
            return;
        }

        json.WriteStartObject(name);
        if (hasValue)
        {
            WriteBytes("value", kv.Value.Span, isBase64);
        }

        json.WriteNumber("size", size);
        json.WriteNumber("createRevision", kv.CreateRevision.Value);
        json.WriteNumber("modRevision", kv.ModRevision.Value);
        json.WriteNumber("version", kv.Version);
        json.WriteString("lease", kv.Lease == 0 ? null : $"{kv.Lease:x}");
        json.WriteEndObject();
    }

    private void WriteBytes(string name, ReadOnlySpan<byte> bytes, bool isBase64)
    {
        if (isBase64)
        {
            json.WriteBase64String(name, bytes);
        }
        else
        {
            json.WriteString(name, bytes);
        }
    }
}
