using System.Text;
using System.Text.Json;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>
/// Extracts key-value records from a sequence of JSON values. A record may stand alone, or be in an array or in a
/// response to get, txn, watch, put or del. Records are streamed, except watch events: those are held until the end,
/// because a later event for a key replaces an earlier one.
/// </summary>
internal sealed class JsonRecords(JsonTokens json, DumpOptions options, DumpNotes notes)
{
    private readonly Dictionary<string, JsonRecord> _watched = [];
    private bool _hasHeader;

    private bool IsFormatGiven => options.Format is DumpFormat.Jsonl or DumpFormat.Consul;

    /// <exception cref="InvalidDataException">The input does not consist of valid key-value records.</exception>
    public IEnumerable<JsonRecord> Read()
    {
        while (json.Read() != JsonTokenType.None)
        {
            _hasHeader = false;
            foreach (var record in ReadValue(isInResponse: false))
            {
                yield return record;
            }
        }

        foreach (var record in _watched.Values)
        {
            yield return record;
        }
    }

    private IEnumerable<JsonRecord> ReadValue(bool isInResponse) => json.Type switch
    {
        JsonTokenType.StartArray => Items().SelectMany(_ => ReadValue(isInResponse)),
        JsonTokenType.StartObject => ReadObject(isInResponse),
        _ => throw JsonRecord.Invalid(json.Line),
    };

    private IEnumerable<JsonTokenType> Items()
    {
        while (json.Read() != JsonTokenType.EndArray)
        {
            yield return json.Type;
        }
    }

    private IEnumerable<JsonRecord> ReadObject(bool isInResponse)
    {
        var (line, fields, isResponse, found) = (json.Line, new List<JsonField>(), false, 0L);
        while (JsonField.Read(json) is { } field)
        {
            fields.Add(fields.Count < JsonRecord.FieldsMax ? field : throw JsonRecord.Invalid(line));
            var part = ReadResponsePart(field);
            isResponse |= part is not null;
            foreach (var record in part ?? [])
            {
                found++;
                yield return record;
            }

            json.Skip();
        }

        if (fields.Exists(field => field.Name == "key") || !(isResponse || (isInResponse && fields.Count == 0)))
        {
            yield return Validate(new(fields, line) { IsInResponse = isInResponse, HasHeader = _hasHeader });
        }
        else if (fields.Find(field => field is { Name: "more", Type: JsonTokenType.True }
            || (field.Name == "count" && field.Integer > found)) is { } sign)
        {
            notes.Incomplete = $"the export is truncated, as its field {sign} shows";
            notes.Warn(sign.Line, notes.Incomplete);
        }
    }

    // Reads the records in one field of an API response. Returns null if the field is not a known response field.
    private IEnumerable<JsonRecord>? ReadResponsePart(JsonField field)
    {
        switch (field.Type is JsonTokenType.StartArray or JsonTokenType.StartObject ? field.Name : null)
        {
            case "header":
                _hasHeader = true;
                return [];
            case "kvs":
                return ReadRange(field.Line);
            case "prevkv" or "prevkvs":
                notes.Incomplete = "it holds only the previous values of changed keys";
                return ReadValue(isInResponse: true);
            case "events" when field.Type == JsonTokenType.StartArray:
                notes.Incomplete = "it holds only the changes that a watch has seen";
                ReadEvents();
                return [];
            case "result" or "responses" or "response" or "responserange" or "responseput" or "responsedeleterange"
                or "responsetxn":
                return ReadValue(isInResponse: true);
            default:
                return null;
        }
    }

    // Reads the records of a range response. If no key has a value, it throws unless --format was given. Such a
    // response may come from --keys-only, and importing it would erase all values. Empty values look the same, because
    // etcd omits them.
    private IEnumerable<JsonRecord> ReadRange(long line)
    {
        var (hasKeys, hasValues) = (false, false);
        foreach (var record in ReadValue(isInResponse: true))
        {
            (hasKeys, hasValues) = (true, hasValues || record.Value is not null);
            yield return record;
        }

        if (hasKeys && !hasValues && !IsFormatGiven)
        {
            throw new InvalidDataException(
                $"line {line}: no key has a value, as in the output of --keys-only; if all values really are empty, "
                + "use --format jsonl");
        }
    }

    private void ReadEvents()
    {
        _hasHeader = true;
        foreach (var type in Items())
        {
            var (record, isDelete) = ((JsonRecord?)null, false);
            while (type == JsonTokenType.StartObject && JsonField.Read(json) is { } field)
            {
                isDelete |= field.Name == "type" && (field.Integer == 1 || Ascii.Equals(field.Value, "DELETE"));
                record = field.Name == "kv" ? ReadValue(isInResponse: true).LastOrDefault() : record;
                json.Skip();
            }

            var key = Encoding.UTF8.GetString((record ?? throw JsonRecord.Invalid(json.Line)).Key.Value);
            _watched[key] = record;
            if (isDelete)
            {
                _watched.Remove(key);
                notes.Warn(record.Line, "keys whose last event is a delete are skipped, not deleted");
            }
        }
    }

    private JsonRecord Validate(JsonRecord record)
    {
        _ = record.Key;
        if (record.Unknown is { } unknown)
        {
            // Even in lenient mode, reject a record that has an unknown field and no value: the field may be a
            // misspelled "value".
            if (record.Value is null || !(options.IsLenient || IsFormatGiven))
            {
                throw record.Value is null ? JsonRecord.Invalid(record.Line) : new InvalidDataException(
                    $"line {unknown.Line}: the field {unknown} would be lost; use --format jsonl to ignore it, or "
                    + "--format nested to store every field as a key");
            }

            notes.Warn(unknown.Line, "fields other than the key and the value are ignored");
        }

        if (record.Flags > 0)
        {
            notes.Warn(record.Line, "Consul's flags are not stored");
        }

        if (record.Lease != 0 && !options.SkipsLeased)
        {
            notes.Warn(record.Line, "keys are stored without their leases, and will not expire");
        }

        return record;
    }
}
