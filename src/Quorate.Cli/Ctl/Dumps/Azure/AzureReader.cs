using System.Text;
using System.Text.Json;

namespace Quorate.Cli.Ctl.Dumps.Azure;

/// <summary>
/// Converts an export of Azure App Configuration to keys, from which Quorate's configuration provider gives an
/// application the settings that it had. The items are held in memory, because labels override each other.
/// </summary>
internal sealed class AzureReader(DumpOptions options, DumpNotes notes)
{
    // Microsoft.FeatureManagement reads Azure's own schema from the children of this section, whatever their names.
    private const string FlagsFolder = "feature_management/feature_flags/";

    /// <exception cref="InvalidDataException">The file is invalid, or its labels need a choice.</exception>
    public IEnumerable<DumpPair> Read(JsonTokens json)
    {
        var items = ReadItems(json);
        var labels = AzureLabels.Choose(items, options.Labels, notes);
        var ranked = items.Select(item => (Value: item, Rank: labels.LastIndexOf(item.Label)))
            .Where(static item => item.Rank >= 0);

        // A label replaces a whole item, and then also a setting that a JSON value of another item has.
        var pairs = KeepHighest(ranked, static item => item.Key)
            .SelectMany(item => Convert(item.Value).Select(pair => (pair, item.Rank)));
        return KeepHighest(pairs, static pair => Encoding.UTF8.GetString(pair.Key)).Select(static pair => pair.Value);
    }

    // Duplicates of equal rank stay, so that the import reports them.
    private static IEnumerable<(T Value, int Rank)> KeepHighest<T>(
        IEnumerable<(T Value, int Rank)> all, Func<T, string> keyOf) =>
        from same in all.GroupBy(one => keyOf(one.Value))
        let highest = same.Max(static one => one.Rank)
        from one in same
        where one.Rank == highest
        select one;

    private static void ReadList(JsonTokens json, List<AzureItem> items)
    {
        while (json.Read() != JsonTokenType.EndArray)
        {
            items.Add(AzureItem.Read(json) ?? throw NotAzure(json.Line));
        }
    }

    private static InvalidDataException NotAzure(long line) =>
        new($$"""line {{line}}: expected {"items":[...]} with items such as {"key":...,"value":...}""");

    private static DumpPair PairOf(string name, string value, AzureItem item) =>
        new(Encoding.UTF8.GetBytes(name), Encoding.UTF8.GetBytes(value), item.Line);

    // Returns null if the value is not JSON. Nulls and empty lists, which every flag has, need no warning here.
    private static List<DumpPair>? Flatten(string name, AzureItem item)
    {
        if (string.IsNullOrWhiteSpace(item.Value))
        {
            return null;
        }

        try
        {
            var json = new JsonTokens(new StringReader(item.Value), bytesMax: long.MaxValue);
            return
            [
                .. from pair in NestedReader.ReadJson(json, new DumpNotes(), name)
                   let key = Encoding.UTF8.GetString(pair.Key).Replace(':', '/')
                   select new DumpPair(Encoding.UTF8.GetBytes(key), pair.Value, item.Line),
            ];
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }

    private static List<DumpPair> ConvertFlag(string flag, AzureItem item)
    {
        var folder = FlagsFolder + flag.Replace('/', '_').Replace(':', '_');
        if (item.Value?.TrimStart() is not ['{', ..] || Flatten(folder, item) is not { } pairs)
        {
            throw new InvalidDataException(
                $"line {item.Line}: the value of the feature flag {ExportNotes.Quote(flag)} is not a JSON object");
        }

        var id = PairOf($"{folder}/id", flag, item);
        return pairs.Exists(pair => pair.Key.AsSpan().SequenceEqual(id.Key)) ? pairs : [id, .. pairs];
    }

    // The REST API returns its items in pages, which may be concatenated. Only the last has no link to another.
    private List<AzureItem> ReadItems(JsonTokens json)
    {
        var items = new List<AzureItem>();
        var hasMore = false;
        while (json.Read() != JsonTokenType.None)
        {
            hasMore = ReadPage(json, items);
        }

        if (hasMore)
        {
            notes.Incomplete = "the export is truncated, as its field \"@nextLink\" shows";
            notes.Warn(json.Line, notes.Incomplete);
        }

        return items;
    }

    // Returns whether the page links to another.
    private static bool ReadPage(JsonTokens json, List<AzureItem> items)
    {
        if (json.Type == JsonTokenType.StartArray)
        {
            ReadList(json, items);
            return false;
        }

        var (line, isObject, hasItems, hasMore) = (json.Line, json.Type == JsonTokenType.StartObject, false, false);
        while (isObject && JsonField.Read(json) is { } field)
        {
            hasMore |= field is { Name: "@nextlink", Type: JsonTokenType.String, Value.Length: > 0 };
            if (field is { Name: "items", Type: JsonTokenType.StartArray })
            {
                hasItems = true;
                ReadList(json, items);
            }

            json.Skip();
        }

        return hasItems ? hasMore : throw NotAzure(line);
    }

    private List<DumpPair> Convert(AzureItem item)
    {
        if (item.FlagName is { } flag)
        {
            return ConvertFlag(flag, item);
        }

        if (item.IsSnapshotReference)
        {
            notes.Incomplete = "it refers to a snapshot, whose settings are not in the file";
            notes.Warn(item.Line, $"skipped the snapshot reference {ExportNotes.Quote(item.Key)}");
            return [];
        }

        var name = NameOf(item);
        if (item.IsSecretReference)
        {
            notes.Withheld.Add(name);
            notes.Warn(
                item.Line,
                $"skipped the Key Vault reference {ExportNotes.Quote(name)}, whose secret is not in the file");
            return [];
        }

        if (item.Value is not { } value)
        {
            notes.Warn(item.Line, "items without a value are not stored", name);
            return [];
        }

        // As in Azure's provider, a value that only claims to be JSON is text.
        return (item.IsJson ? Flatten(name, item) : null) ?? [PairOf(name, value, item)];
    }

    private string NameOf(AzureItem item)
    {
        var name = item.Key.Replace(':', '/');
        var prefix = options.AzurePrefix.Replace(':', '/');
        return name.StartsWith(prefix, StringComparison.Ordinal)
            ? name[prefix.Length..]
            : throw new InvalidDataException(ImportSource.LacksPrefix(item.Line, Encoding.UTF8.GetBytes(item.Key)));
    }
}
