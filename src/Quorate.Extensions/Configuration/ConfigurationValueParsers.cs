using System.Globalization;
using System.Text;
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
    /// Reads a JSON object, array, string or null as <c>appsettings.json</c> does, and any other value as text.
    /// </summary>
    /// <exception cref="FormatException">The value is not UTF-8, or defines a setting twice.</exception>
    /// <exception cref="JsonException">The value starts like an object or array, but is invalid.</exception>
    public static IEnumerable<KeyValuePair<string, string?>> Json(string key, Bytes value)
    {
        var text = Decode(value);
        if (text.AsSpan().Trim() is not (['{' or '[' or '"', ..] or ['/', '/' or '*', ..] or "null"))
        {
            return [new(key, text)];
        }

        try
        {
            using var document = JsonDocument.Parse(text, LikeAppSettings);
            var settings = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
            Flatten(key.Length == 0 ? null : key, document.RootElement, settings);
            return settings;
        }
        catch (JsonException) when (!StartsLikeDocument(text))
        {
            // The value is plain text that only starts like JSON, such as //host/share or "Shop" <shop@example.com>.
            return [new(key, text)];
        }
    }

    private static string Decode(Bytes value) => Utf8.IsValid(value.Span)
        ? value.ToString().TrimStart('\uFEFF')
        : throw new FormatException("The value is not UTF-8 text.");

    private static bool StartsLikeDocument(string text)
    {
        var reader = new Utf8JsonReader(
            Encoding.UTF8.GetBytes(text), new JsonReaderOptions { CommentHandling = JsonCommentHandling.Skip });
        try
        {
            return reader.Read() && reader.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    // The key is null for a document that is stored at the prefix itself.
    private static void Flatten(string? key, JsonElement element, Dictionary<string, string?> settings)
    {
        List<(string Name, JsonElement Value)>? children = element.ValueKind switch
        {
            JsonValueKind.Object => [.. element.EnumerateObject().Select(static one => (one.Name, one.Value))],
            JsonValueKind.Array => [.. element.EnumerateArray()
                .Select(static (item, index) => (index.ToString(CultureInfo.InvariantCulture), item))],
            _ => null,
        };
        if (children is [] && key is not null)
        {
            settings[key] = element.ValueKind == JsonValueKind.Array ? "" : null;
        }
        else if (children is not null)
        {
            children.ForEach(child => Flatten(key is null ? child.Name : $"{key}:{child.Name}", child.Value, settings));
        }
        else if (!settings.TryAdd(key ?? "", element.ValueKind == JsonValueKind.Null ? null : element.ToString()))
        {
            throw new FormatException($"The setting '{key}' is defined twice.");
        }
    }
}
