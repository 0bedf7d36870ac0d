using System.Buffers.Text;
using System.Globalization;
using System.Text.Json;
using Quorate.Mvcc;
using Quorate.Server.Api.Http;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Dashboard;

/// <summary>Writes the pages of <see cref="BrowseCalls"/> as JSON. Keys and values are always base64.</summary>
internal static class BrowseJson
{
    public static void Write(Utf8JsonWriter json, KeyPage page)
    {
        Begin(json, page.At);
        WriteCount(json, page.Count);
        if (page.WriteAccess is { } access)
        {
            json.WriteString("writeAccess", access.ToString().ToLowerInvariant());
        }

        WriteArray(json, "folders", page.Folders, static (json, folder) =>
        {
            WriteExcerpt(json, "key", folder.Prefix);
            WriteCount(json, folder.Count);
        });
        WriteArray(json, "keys", page.Keys, WriteKey);
        WriteCursor(json, page.Cursor);
        json.WriteEndObject();
    }

    public static void Write(Utf8JsonWriter json, HistoryPage page)
    {
        Begin(json, page.At);
        json.WriteNumber("compactRevision", page.CompactRevision.Value);
        json.WriteNumber("oldestRevision", page.OldestRevision);
        json.WriteBoolean("writable", page.IsWritable);
        WriteTime(json, page.Lease);
        WriteArray(json, "versions", page.Versions, WriteKey);
        json.WriteBoolean("more", page.More);
        json.WriteEndObject();
    }

    public static void Write(Utf8JsonWriter json, ChangePage page)
    {
        Begin(json, page.At);
        WriteArray(json, "changes", page.Changes, WriteKey);
        json.WriteBoolean("complete", page.IsComplete);
        json.WriteEndObject();
    }

    public static void Write(Utf8JsonWriter json, LeasePage page)
    {
        Begin(json, page.At);
        json.WriteNumber("count", page.Count);
        WriteArray(json, "leases", page.Leases, static (json, lease) =>
        {
            json.WriteString("id", IdOf(lease.Time.Lease.Id));
            WriteTime(json, lease.Time);
            json.WriteNumber("count", lease.KeyCount);
            WriteArray(json, "keys", lease.Keys, static (json, key) => WriteExcerpt(json, "key", key));
            WriteCursor(json, lease.Cursor);
        });
        json.WriteString("cursor", page.Next is { } next ? IdOf(next) : null);
        json.WriteEndObject();
    }

    public static void Write(Utf8JsonWriter json, LockPage page)
    {
        Begin(json, page.At);
        json.WriteNumber("count", page.Count);
        json.WriteBoolean("complete", page.IsComplete);
        WriteArray(json, "locks", page.Locks, static (json, found) =>
        {
            WriteExcerpt(json, "name", found.Name);
            WriteCount(json, found.Count);
            WriteArray(json, "queue", found.Queue, static (json, contender) =>
            {
                WriteKey(json, contender.Key);
                WriteTime(json, contender.Lease);
            });
        });
        WriteCursor(json, page.Cursor);
        json.WriteEndObject();
    }

    private static void Begin(Utf8JsonWriter json, Revision at)
    {
        json.WriteStartObject();
        json.WriteNumber("revision", at.Value);
    }

    private static void WriteArray<T>(
        Utf8JsonWriter json, string name, IEnumerable<T> items, Action<Utf8JsonWriter, T> writeFields)
    {
        json.WriteStartArray(name);
        foreach (var item in items)
        {
            json.WriteStartObject();
            writeFields(json, item);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static void WriteKey(Utf8JsonWriter json, KeySummary key)
    {
        WriteExcerpt(json, "key", key.Key);
        WriteExcerpt(json, "value", key.Value);
        json.WriteNumber("createRevision", key.CreateRevision);
        json.WriteNumber("modRevision", key.ModRevision);
        json.WriteNumber("version", key.Version);
        json.WriteString("lease", key.Lease == 0 ? null : IdOf(key.Lease));
        json.WriteBoolean("deleted", key.IsDelete);
        if (key.IsWritable is { } isWritable)
        {
            json.WriteBoolean("writable", isWritable);
        }

        if (key.Stamp is { } stamp)
        {
            HistoryJson.WriteStamp(json, stamp);
        }
    }

    private static void WriteExcerpt(Utf8JsonWriter json, string name, Excerpt excerpt)
    {
        json.WriteBase64String(name, excerpt.Bytes);
        json.WriteNumber($"{name}Size", excerpt.Length);
    }

    private static void WriteCount(Utf8JsonWriter json, KeyCount count)
    {
        json.WriteNumber("count", count.Keys);
        json.WriteBoolean("exact", count.IsExact);
    }

    private static void WriteTime(Utf8JsonWriter json, LeaseFound? lease)
    {
        if (lease is { } found)
        {
            json.WriteNumber("ttl", found.Lease.TimeToLive);
            json.WriteNumber("remaining", found.SecondsLeft);
        }
    }

    private static void WriteCursor(Utf8JsonWriter json, byte[]? cursor) =>
        json.WriteString("cursor", cursor is null ? null : Base64Url.EncodeToString(cursor));

    // Lease ids are written as strings, because a JavaScript number cannot hold 64 bits.
    private static string IdOf(long lease) => lease.ToString("x", CultureInfo.InvariantCulture);
}
