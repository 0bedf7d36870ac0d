using System.Globalization;
using System.Text;
using System.Text.Json;
using Quorate.Mvcc;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http;

/// <summary>Parses the body of an edit, which lists keys.</summary>
internal static class EditBody
{
    public const int BytesMax = 4 << 20;

    public const string Expected = "the body must be a JSON object with lists of keys in excludeKeys, excludePrefixes "
        + "or only (not empty), and optionally \"encoding\":\"base64\"; put the other parameters in the query";

    private static readonly string[] Fields = ["excludeKeys", "excludePrefixes", "only", "encoding"];

    /// <summary>Returns null if the body is invalid. Ignoring a field could cause an unintended write.</summary>
    public static EditRules? Read(ReadOnlyMemory<byte> body, bool includesLeased) =>
        body.IsEmpty ? new([], includesLeased) : Parse(body, root => Read(root, includesLeased));

    /// <summary>Parses <c>[{"key":BASE64,"lease":HEX}]</c>. Returns null if the body is invalid.</summary>
    public static PlannedKey[]? ReadPlanned(ReadOnlyMemory<byte> body) => Parse<PlannedKey[]>(body, static root =>
    [
        .. from item in root.EnumerateArray().Take(EditPlan.KeysMax + 1)
           let lease = item.TryGetProperty("lease", out var id) ? id.GetString() : null
           select new PlannedKey(
               item.TryGetProperty("key", out var key) ? key.GetBytesFromBase64() : [],
               long.Parse(lease ?? "0", NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture)),
    ]);

    private static T? Parse<T>(ReadOnlyMemory<byte> body, Func<JsonElement, T?> read)
        where T : class
    {
        try
        {
            using var document = JsonDocument.Parse(body, new() { AllowDuplicateProperties = false });
            return read(document.RootElement);
        }
        catch (Exception e) when (
            e is JsonException or InvalidOperationException or FormatException or OverflowException)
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
