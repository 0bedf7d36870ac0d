using System.Text.Json;

namespace Quorate.Cli.Ctl.Dumps.Azure;

/// <summary>
/// Recognizes the JSON of Azure App Configuration: the <c>items</c> of a KVSet file or of its REST API, or the array of
/// <c>az appconfig kv list</c>. It stops reading as soon as the file is anything else.
/// </summary>
internal static class AzureShape
{
    /// <exception cref="InvalidDataException">The file could as well be settings with a list named items.</exception>
    public static bool Matches(JsonTokens json) => json.Read() switch
    {
        JsonTokenType.StartArray => json.Read() == JsonTokenType.StartObject && IsTyped(AzureItem.Read(json)),
        JsonTokenType.StartObject => IsEnvelope(json),
        _ => false,
    };

    private static bool IsEnvelope(JsonTokens json)
    {
        var (count, hasMetadata) = (0L, false);
        while (JsonField.Read(json) is { } field)
        {
            if (field is { Name: "items", Type: JsonTokenType.StartArray })
            {
                for (; json.Read() != JsonTokenType.EndArray; count++)
                {
                    if (AzureItem.Read(json) is not { } item || !(IsTyped(item) || IsPlain(item)))
                    {
                        return false;
                    }

                    hasMetadata |= item.Fields.Any(static one => one.Name is not ("key" or "value"));
                }
            }
            else if (field is not { Name: "@nextlink" or "etag" or "$schema", Type: JsonTokenType.String }
                and not { Name: "@nextlink", Type: JsonTokenType.Null })
            {
                return false;
            }
        }

        if (count > 0 && !hasMetadata)
        {
            throw new InvalidDataException(
                "its \"items\" could be an export of Azure App Configuration, or a list among other settings; use "
                + "--format azure to store each value under its key, or --format nested to store every field as a key");
        }

        return count > 0;
    }

    // Azure's tools write these fields even if they are null, and may add others.
    private static bool IsTyped(AzureItem? item) =>
        item is not null && item.Has("key") && item.Has("contenttype") && (item.Has("label") || item.Has("tags"));

    // A file that is kept in Git may leave out the fields that it does not need.
    private static bool IsPlain(AzureItem item) => item.Has("key") && item.Has("value")
        && item.Fields.All(static one => one.Name is "key" or "value" or "label" or "contenttype" or "tags");
}
