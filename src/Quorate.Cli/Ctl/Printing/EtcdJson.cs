using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Printing;

/// <summary>
/// Writes JSON like <c>etcdctl -w json</c>: numbers are unquoted, bytes are base64, and zero or empty fields are
/// omitted.
/// </summary>
internal static class EtcdJson
{
    /// <summary>Writer options that escape neither non-ASCII text nor the "+" of base64.</summary>
    public static readonly JsonWriterOptions Form = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Writes a JSON document to a string.</summary>
    public static string Text(Action<Utf8JsonWriter> write)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer, Form))
        {
            write(json);
        }

        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }

    /// <summary>Writes a JSON object with the given properties to a string.</summary>
    public static string Object(Action<Utf8JsonWriter> properties) => Text(json =>
    {
        json.WriteStartObject();
        properties(json);
        json.WriteEndObject();
    });

    /// <summary>Writes an array of strings, unless it is empty.</summary>
    public static void WriteTexts(Utf8JsonWriter json, string name, IReadOnlyList<string> texts)
    {
        if (texts.Count == 0)
        {
            return;
        }

        json.WriteStartArray(name);
        foreach (var text in texts)
        {
            json.WriteStringValue(text);
        }

        json.WriteEndArray();
    }

    /// <summary>Writes the response header as a nested object.</summary>
    public static void WriteHeader(Utf8JsonWriter json, AnswerHeader header, string name = "header")
    {
        json.WriteStartObject(name);
        WriteHeaderFields(json, header);
        json.WriteEndObject();
    }

    /// <summary>Writes the header's fields without nesting, as in lease responses.</summary>
    public static void WriteHeaderFields(Utf8JsonWriter json, AnswerHeader header)
    {
        WriteIfSet(json, "cluster_id", header.ClusterId);
        WriteIfSet(json, "member_id", header.MemberId);
        WriteIfSet(json, "revision", header.Revision);
        WriteIfSet(json, "raft_term", header.Term);
    }

    /// <summary>Writes an array of key-values, unless it is empty.</summary>
    public static void WriteKeys(Utf8JsonWriter json, string name, IReadOnlyList<KeyValue> keys)
    {
        if (keys.Count == 0)
        {
            return;
        }

        json.WriteStartArray(name);
        foreach (var key in keys)
        {
            WriteKey(json, key);
        }

        json.WriteEndArray();
    }

    /// <summary>Writes one key with its value and metadata.</summary>
    public static void WriteKey(Utf8JsonWriter json, KeyValue key)
    {
        json.WriteStartObject();
        json.WriteBase64String("key", key.Key.Span);
        WriteIfSet(json, "create_revision", key.CreateRevision);
        WriteIfSet(json, "mod_revision", key.ModRevision);
        WriteIfSet(json, "version", key.Version);
        if (!key.Value.IsEmpty)
        {
            json.WriteBase64String("value", key.Value.Span);
        }

        WriteIfSet(json, "lease", key.Lease.Value);
        json.WriteEndObject();
    }

    /// <summary>Writes the <c>more</c> and <c>count</c> fields that follow the keys.</summary>
    public static void WriteCount(Utf8JsonWriter json, long count, bool more)
    {
        if (more)
        {
            json.WriteBoolean("more", true);
        }

        WriteIfSet(json, "count", count);
    }

    /// <summary>Writes the response to a key operation as an object, standalone or within a transaction.</summary>
    public static void WriteResponse(Utf8JsonWriter json, Answer response)
    {
        json.WriteStartObject();
        WriteHeader(json, response.Header);
        switch (response)
        {
            case GetAnswer get:
                WriteKeys(json, "kvs", get.KeyValues);
                WriteCount(json, get.Count, get.More);
                break;
            case PutAnswer { Previous: { } previous }:
                json.WritePropertyName("prev_kv");
                WriteKey(json, previous);
                break;
            case DeleteAnswer delete:
                WriteIfSet(json, "deleted", delete.Deleted);
                WriteKeys(json, "prev_kvs", delete.Previous);
                break;
            case TxnAnswer txn:
                WriteSteps(json, txn);
                break;
        }

        json.WriteEndObject();
    }

    /// <summary>Writes a number, unless it is zero.</summary>
    public static void WriteIfSet(Utf8JsonWriter json, string name, long number)
    {
        if (number != 0)
        {
            json.WriteNumber(name, number);
        }
    }

    /// <summary>Writes a string, unless it is empty.</summary>
    public static void WriteIfSet(Utf8JsonWriter json, string name, string? text)
    {
        if (!string.IsNullOrEmpty(text))
        {
            json.WriteString(name, text);
        }
    }

    /// <summary>Writes a boolean, unless it is false.</summary>
    public static void WriteIfSet(Utf8JsonWriter json, string name, bool isTrue)
    {
        if (isTrue)
        {
            json.WriteBoolean(name, true);
        }
    }

    /// <summary>Writes an unsigned number, unless it is zero.</summary>
    public static void WriteIfSet(Utf8JsonWriter json, string name, ulong number)
    {
        if (number != 0)
        {
            json.WriteNumber(name, number);
        }
    }

    private static void WriteSteps(Utf8JsonWriter json, TxnAnswer txn)
    {
        if (txn.Succeeded)
        {
            json.WriteBoolean("succeeded", true);
        }

        if (txn.Answers.Count == 0)
        {
            return;
        }

        json.WriteStartArray("responses");
        foreach (var step in txn.Answers)
        {
            json.WriteStartObject();
            json.WriteStartObject("Response");
            json.WritePropertyName(step switch
            {
                GetAnswer => "ResponseRange",
                PutAnswer => "ResponsePut",
                DeleteAnswer => "ResponseDeleteRange",
                _ => "ResponseTxn",
            });
            WriteResponse(json, step);
            json.WriteEndObject();
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }
}
