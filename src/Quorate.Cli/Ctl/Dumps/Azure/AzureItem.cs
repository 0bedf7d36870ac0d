using System.Text;
using System.Text.Json;

namespace Quorate.Cli.Ctl.Dumps.Azure;

/// <summary>One key-value of an Azure App Configuration export.</summary>
internal sealed class AzureItem(List<JsonField> fields, long line)
{
    private const string FlagPrefix = ".appconfig.featureflag/";

    public long Line => line;

    public IReadOnlyList<JsonField> Fields => fields;

    public string Key => TextOf("key") is [_, ..] key
        ? key
        : throw new InvalidDataException($"line {line}: the item has no \"key\"");

    /// <summary>The value; null if it has none.</summary>
    public string? Value => TextOf("value");

    /// <summary>The label; empty if it has none.</summary>
    public string Label => TextOf("label") is { } label and not "\0" ? label : "";

    /// <summary>The name of the feature flag; null for any other item.</summary>
    public string? FlagName => Key.StartsWith(FlagPrefix, StringComparison.Ordinal) ? Key[FlagPrefix.Length..] : null;

    public bool IsSecretReference => MediaType == "application/vnd.microsoft.appconfig.keyvaultref+json";

    public bool IsSnapshotReference => ContentType.Contains("/mime-profiles/snapshot-ref", StringComparison.Ordinal);

    /// <summary>Whether Azure's configuration provider splits the value into settings.</summary>
    public bool IsJson => MediaType == "application/json"
        || (MediaType.StartsWith("application/", StringComparison.Ordinal)
            && MediaType.EndsWith("+json", StringComparison.Ordinal));

    private string ContentType => TextOf("contenttype")?.ToLowerInvariant() ?? "";

    private string MediaType => ContentType.Split(';')[0].Trim();

    /// <summary>Reads the current value of a list; null if it is not an object of a plausible size.</summary>
    public static AzureItem? Read(JsonTokens json)
    {
        if (json.Type != JsonTokenType.StartObject)
        {
            return null;
        }

        var (line, fields) = (json.Line, new List<JsonField>());
        while (JsonField.Read(json) is { } field)
        {
            if (fields.Count == JsonRecord.FieldsMax)
            {
                return null;
            }

            fields.Add(field);
            json.Skip();
        }

        return new(fields, line);
    }

    public bool Has(string name) => fields.Exists(field => field.Name == name);

    private string? TextOf(string name) =>
        fields.Find(field => field.Name == name) is { Type: not JsonTokenType.Null } found
            ? Encoding.UTF8.GetString(found.AsText())
            : null;
}
