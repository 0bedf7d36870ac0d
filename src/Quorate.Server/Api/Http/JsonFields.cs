using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;

namespace Quorate.Server.Api.Http;

/// <summary>
/// The fields of a small JSON request body. Only the first error is kept. A field that is never read is an error too,
/// since it may be a misspelling.
/// </summary>
internal sealed class JsonFields
{
    private const int BodyBytesMax = 64 * 1024;
    private readonly Dictionary<string, JsonElement> _fields = new(StringComparer.Ordinal);
    private readonly List<string> _asked = [];
    private string? _fault;

    private JsonFields(string? fault) => _fault = fault;

    /// <summary>Whether there is no field at all, as in an empty body.</summary>
    public bool IsEmpty => _fields.Count == 0 && _fault is null;

    /// <summary>The first error message, or null. Check it only after reading all fields.</summary>
    public string? Fault => _fault
        ?? (_fields.Keys.FirstOrDefault(name => !_asked.Contains(name)) is { } unknown
            ? $"unknown field \"{unknown}\"; valid fields: {string.Join(", ", _asked)}"
            : null);

    /// <summary>
    /// Reads the body, and saves the fields that identify the request's target for the audit log. An empty body is
    /// treated as an empty object.
    /// </summary>
    public static async ValueTask<JsonFields> ReadAsync(HttpContext http)
    {
        using var body = await RequestBody.RequireAsync(http.Request, BodyBytesMax, http.RequestAborted);
        var fields = Parse(body.Text);
        var named = HttpAudit.TargetNames.Where(fields._fields.ContainsKey)
            .Select(name => $"{name}={Encoding.UTF8.GetString(JsonMarshal.GetRawUtf8Value(fields._fields[name]))}");
        HttpAudit.SetTarget(http, AuditKeys.Join(named));
        return fields;
    }

    /// <summary>Parses a body that is already in memory.</summary>
    public static JsonFields Parse(ReadOnlyMemory<byte> body)
    {
        if (body.IsEmpty)
        {
            return new JsonFields(fault: null);
        }

        try
        {
            using var document = JsonDocument.Parse(body);
            return Of(document.RootElement);
        }
        catch (JsonException fault)
        {
            return new JsonFields(JsonFault.Explain(body.Span, fault));
        }
        catch (InvalidOperationException)
        {
            // Invalid UTF-8, or an escaped unpaired surrogate.
            return new JsonFields("a string in the body is not valid UTF-8 or contains an unpaired surrogate");
        }
    }

    /// <summary>Reads a string field; null if it is absent.</summary>
    public string? Text(string name) => Find(name, JsonValueKind.String, "a string")?.GetString();

    /// <summary>Reads a string field that must be present and not empty.</summary>
    public string Required(string name)
    {
        var text = Text(name);
        if (string.IsNullOrEmpty(text))
        {
            _fault ??= $"the field \"{name}\" is missing";
        }

        return text ?? "";
    }

    /// <summary>Reads an array of strings; null if it is absent.</summary>
    public IReadOnlyList<string>? Texts(string name)
    {
        if (Find(name, JsonValueKind.Array, "an array of strings") is not { } list)
        {
            return null;
        }

        if (list.EnumerateArray().Any(item => item.ValueKind != JsonValueKind.String))
        {
            _fault ??= $"the field \"{name}\" must be an array of strings";
            return null;
        }

        return [.. list.EnumerateArray().Select(item => item.GetString()!)];
    }

    /// <summary>Reads an integer field; null if it is absent.</summary>
    public long? Number(string name)
    {
        if (Find(name, JsonValueKind.Number, "an integer") is not { } value)
        {
            return null;
        }

        if (!value.TryGetInt64(out var number))
        {
            Reject($"the field \"{name}\" must be a 64-bit integer");
        }

        return number;
    }

    /// <summary>Reads an array of objects; empty if it is absent.</summary>
    public IReadOnlyList<T> Objects<T>(string name, Func<JsonFields, T> read)
    {
        List<T> items = [];
        if (Find(name, JsonValueKind.Array, "an array of objects") is not { } list)
        {
            return items;
        }

        foreach (var item in list.EnumerateArray().TakeWhile(_ => _fault is null))
        {
            var fields = item.ValueKind == JsonValueKind.Object ? Of(item) : new JsonFields("it must be an object");
            items.Add(read(fields));
            if (fields.Fault is { } fault)
            {
                Reject($"{name}[{items.Count - 1}]: {fault}");
            }
        }

        return items;
    }

    /// <summary>Records an error, unless there is an earlier one.</summary>
    public void Reject(string fault) => _fault ??= fault;

    /// <summary>Reads a boolean field; false if it is absent.</summary>
    public bool Flag(string name)
    {
        _asked.Add(name);
        if (!_fields.TryGetValue(name, out var value))
        {
            return false;
        }

        if (value.ValueKind is not (JsonValueKind.True or JsonValueKind.False))
        {
            _fault ??= $"the field \"{name}\" must be true or false";
        }

        return value.ValueKind == JsonValueKind.True;
    }

    private static JsonFields Of(JsonElement root)
    {
        if (root.ValueKind != JsonValueKind.Object)
        {
            return new JsonFields("the body must be a JSON object");
        }

        var read = new JsonFields(fault: null);
        foreach (var field in root.EnumerateObject())
        {
            DemandLetters(field.Value);
            if (!read._fields.TryAdd(field.Name, field.Value.Clone()))
            {
                read._fault ??= $"duplicate field \"{field.Name}\"";
            }
        }

        return read;
    }

    // Strings are decoded lazily, so decode them all now, while invalid ones can still be rejected.
    private static void DemandLetters(JsonElement value)
    {
        if (value.ValueKind == JsonValueKind.String)
        {
            _ = value.GetString();
        }
        else if (value.ValueKind == JsonValueKind.Array)
        {
            foreach (var item in value.EnumerateArray())
            {
                DemandLetters(item);
            }
        }
        else if (value.ValueKind == JsonValueKind.Object)
        {
            foreach (var field in value.EnumerateObject())
            {
                _ = field.Name;
                DemandLetters(field.Value);
            }
        }
    }

    private JsonElement? Find(string name, JsonValueKind kind, string what)
    {
        _asked.Add(name);
        if (!_fields.TryGetValue(name, out var value) || value.ValueKind == JsonValueKind.Null)
        {
            return null;
        }

        if (value.ValueKind == kind)
        {
            return value;
        }

        _fault ??= $"the field \"{name}\" must be {what}";
        return null;
    }
}
