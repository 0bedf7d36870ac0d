using System.Text.Json;
using Quorate.Cli.Ctl.Dumps.Azure;
using Quorate.Cli.Text;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>
/// Detects whether a JSON file to import holds key-value records or nested settings, from its first JSON value.
/// </summary>
internal static class JsonShape
{
    /// <exception cref="InvalidDataException">The format is ambiguous, or the file is an error response.</exception>
    public static DumpFormat Detect(Stream file, long bytesMax, DumpOptions options)
    {
        using (var start = TextEncoding.Open(file))
        {
            if (AzureShape.Matches(new JsonTokens(start, bytesMax)))
            {
                return DumpFormat.Azure;
            }
        }

        using var text = TextEncoding.Open(file);
        return Detect(new JsonTokens(text, bytesMax), options);
    }

    private static DumpFormat Detect(JsonTokens json, DumpOptions options)
    {
        if (json.Read() != JsonTokenType.StartObject)
        {
            return DumpFormat.Jsonl;
        }

        var (line, fields) = (json.Line, new List<JsonField>());
        while (JsonField.Read(json) is { } field)
        {
            fields.Add(field);
            if (fields.Count > JsonRecord.FieldsMax)
            {
                return DumpFormat.Nested;
            }

            if (SkipAndFindHeader(json, field))
            {
                return DumpFormat.Jsonl;
            }
        }

        return json.Read() == JsonTokenType.None ? OfSingleObject(fields, line, options) : DumpFormat.Jsonl;
    }

    private static DumpFormat OfSingleObject(List<JsonField> fields, long line, DumpOptions options)
    {
        var names = fields.Select(field => field.Name).ToHashSet();
        if (fields.Exists(field => field is { Name: "kvs", Type: JsonTokenType.StartArray }))
        {
            return names.IsSubsetOf(["header", "revision", "count", "deleted", "kvs", "more", "cursor", "error"])
                ? DumpFormat.Jsonl
                : throw Ambiguous("it has \"kvs\" like a range response, but also other fields");
        }

        if (IsResponseWithoutKeys(names))
        {
            throw new InvalidDataException(
                "it looks like an error or another response without keys; if it holds settings, use --format nested");
        }

        if (!fields.Exists(field => field is { Name: "key", Type: not JsonTokenType.StartObject }))
        {
            return DumpFormat.Nested;
        }

        var record = new JsonRecord(fields, line);
        var isRecord = options.IsLenient || options.Encoding is not null || RecordEncodings.LooksEncoded(record);
        return (record.Value, record.Unknown) switch
        {
            (null, not null) => RecordEncodings.LooksEncoded(record) ? DumpFormat.Jsonl : DumpFormat.Nested,
            (_, { } other) => throw Ambiguous($"it has \"key\" and \"value\" like a record, but also {other}"),
            _ when isRecord || fields.Count > 2 => DumpFormat.Jsonl,
            _ => throw Ambiguous("it could be one record, or settings named \"key\" and \"value\""),
        };
    }

    private static bool IsResponseWithoutKeys(HashSet<string> names) =>
        names.IsSupersetOf(["clusterid", "memberid", "raftterm"]) || names.SetEquals(["error"])
        || names.SetEquals(["revision", "count"]) || names.IsSupersetOf(["code", "message", "retryable"])
        || (names.IsSupersetOf(["code", "message"]) && names.IsSubsetOf(["code", "message", "error", "details"]));

    // Skips a field, and returns whether it holds an etcd response header. Also looks inside "result", because the gRPC
    // gateway wraps each message of a stream in that field.
    private static bool SkipAndFindHeader(JsonTokens json, JsonField field)
    {
        if (field is not { Name: "header" or "result", Type: JsonTokenType.StartObject })
        {
            json.Skip();
            return false;
        }

        var isFound = false;
        while (JsonField.Read(json) is { } inner)
        {
            isFound |= SkipAndFindHeader(json, inner)
                || (field.Name == "header" && inner is { Name: "clusterid" or "revision", Integer: not null });
        }

        return isFound;
    }

    private static InvalidDataException Ambiguous(string cause) => new(
        $"{cause}; use --format nested to store every field as a key, or --format jsonl to read only records");
}
