using System.Globalization;
using System.Text.Json;
using System.Text.Unicode;
using Quorate.Client;

namespace Quorate.Extensions.Configuration;

/// <summary>The built-in values for <see cref="QuorateConfigurationSource.Parser"/>.</summary>
public static class ConfigurationValueParsers
{
    private static readonly JsonDocumentOptions LikeAppSettings =
        new() { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true };

    /// <summary>Makes one setting from a UTF-8 value. A byte order mark is ignored.</summary>
    /// <exception cref="FormatException">The value is not UTF-8.</exception>
    public static IEnumerable<KeyValuePair<string, string?>> Text(string key, Bytes value) => [new(key, Decode(value))];

    /// <summary>
    /// Flattens a value that starts with <c>{</c> or <c>[</c> like <c>appsettings.json</c>, and reads others as text.
    /// </summary>
    /// <exception cref="FormatException">The value is not UTF-8.</exception>
    /// <exception cref="JsonException">The value starts like JSON, but is invalid.</exception>
    public static IEnumerable<KeyValuePair<string, string?>> Json(string key, Bytes value)
    {
        var text = Decode(value);
        if (text.AsSpan().TrimStart() is not (['{' or '[', ..] or ['/', '/' or '*', ..]))
        {
            return [new(key, text)];
        }

        try
        {
            using var document = JsonDocument.Parse(text, LikeAppSettings);
            return [.. Flatten(key, document.RootElement)];
        }
        catch (JsonException) when (text.AsSpan().TrimStart()[0] == '/')
        {
            // It is a path such as //host/share, not a comment before a document.
            return [new(key, text)];
        }
    }

    private static string Decode(Bytes value) => Utf8.IsValid(value.Span)
        ? value.ToString().TrimStart('\uFEFF')
        : throw new FormatException("The value is not UTF-8 text.");

    private static IEnumerable<KeyValuePair<string, string?>> Flatten(string key, JsonElement element)
    {
        var parent = key.Length == 0 ? "" : $"{key}:";
        return element.ValueKind switch
        {
            JsonValueKind.Object => element.EnumerateObject().SelectMany(one => Flatten(parent + one.Name, one.Value)),
            JsonValueKind.Array => element.EnumerateArray()
                .SelectMany((item, index) => Flatten(parent + index.ToString(CultureInfo.InvariantCulture), item)),
            JsonValueKind.Null => [new(key, null)],
            _ => [new(key, element.ToString())],
        };
    }
}
