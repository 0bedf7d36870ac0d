using System.Text;
using System.Text.Json;
using Quorate.Mvcc;

namespace Quorate.Server.Api.Http;

/// <summary>Parses the optional body of an edit, which selects keys.</summary>
internal static class EditBody
{
    public const int BytesMax = 4 << 20;

    public const string Expected = "the body must be a JSON object with lists of keys in excludeKeys, excludePrefixes "
        + "or only (not empty), and optionally \"encoding\":\"base64\"; put the other parameters in the query";

    private static readonly string[] Fields = ["excludeKeys", "excludePrefixes", "only", "encoding"];

    /// <summary>Returns null if the body is invalid. Ignoring a field could cause an unintended write.</summary>
    public static EditRules? Read(ReadOnlyMemory<byte> body, bool includesLeased)
    {
        if (body.IsEmpty)
        {
            return new([], includesLeased);
        }

        try
        {
            using var document = JsonDocument.Parse(body, new() { AllowDuplicateProperties = false });
            return Read(document.RootElement, includesLeased);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or FormatException)
        {
            return null;
        }
    }

    private static EditRules? Read(JsonElement root, bool includesLeased)
    {
        var isBase64 = root.TryGetProperty("encoding", out var encoding);
        var only = List("only");
        var prefixes = List("excludePrefixes")?.Select(
            static span => span with { RangeEnd = KeyRange.PrefixEnd(span.Key.Span) });
        return only is [] || (isBase64 && !encoding.ValueEquals("base64"))
            || !root.EnumerateObject().All(static field => Fields.Contains(field.Name))
                ? null
                : new([.. List("excludeKeys") ?? [], .. prefixes ?? []], includesLeased, only);

        // One key beyond the limit is enough for the service layer to reject the edit.
        KeySpan[]? List(string name) => !root.TryGetProperty(name, out var list) ? null :
        [
            .. from key in list.EnumerateArray().Take(EditPlan.KeysMax + 1)
               select new KeySpan(isBase64 ? key.GetBytesFromBase64() : Encoding.UTF8.GetBytes(key.GetString() ?? "")),
        ];
    }
}
