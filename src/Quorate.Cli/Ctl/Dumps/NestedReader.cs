using System.Text;
using System.Text.Json;
using Quorate.Cli.Parsing;
using Quorate.Cli.Text;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>
/// Flattens JSON or YAML into keys that Quorate's .NET configuration provider can read. Nested names and array indexes
/// are joined with slashes. Numbers and booleans are stored exactly as written.
/// </summary>
internal static class NestedReader
{
    private const string SlashWarning =
        "names with a slash are stored like nested names, so .NET configuration reads them as several levels; "
        + "`export --like` restores them. To keep such names for an application, store the whole document as JSON in "
        + "one key with `put KEY < FILE`, and read it with ConfigurationValueParsers.Json";

    /// <param name="json">The document.</param>
    /// <param name="notes">Receives the warnings.</param>
    /// <param name="path">The name of the setting whose value the document is; null for a whole file.</param>
    public static IEnumerable<DumpPair> ReadJson(JsonTokens json, DumpNotes notes, string? path = null)
    {
        if (json.Read() is not (JsonTokenType.StartObject or JsonTokenType.StartArray) && path is null)
        {
            throw new InvalidDataException($"line {json.Line}: expected a JSON object");
        }

        foreach (var pair in Flatten(json, path, notes))
        {
            yield return pair;
        }

        if (json.Read() != JsonTokenType.None)
        {
            throw new InvalidDataException($"line {json.Line}: found a second document; only one is allowed");
        }
    }

    public static IEnumerable<DumpPair> ReadYaml(Stream file, long? document, DumpNotes notes)
    {
        var choice = new DocumentChoice(document);
        var parts = ReadParts(file, choice, (path, key) => Join(path, key.IsIndex ? key.Text! : NameOf(key, notes)));
        foreach (var pair in parts.SelectMany(part => part is (null, not YamlNode.Map)
            ? throw new InvalidDataException($"line {part.Node.Line}: expected a mapping, as in 'name: value'")
            : Flatten(part.Node, part.Path, notes)))
        {
            yield return pair;
        }

        choice.Validate();
    }

    /// <summary>Reads a whole document that <see cref="ReadYaml"/> has accepted.</summary>
    public static YamlNode ReadYamlTree(Stream file, long? document) =>
        ReadParts(file, new DocumentChoice(document), join: null).FirstOrDefault().Node ?? new YamlNode.Map(1, []);

    /// <summary>Reads a whole document that <see cref="ReadJson"/> has accepted.</summary>
    public static YamlNode ReadJsonTree(JsonTokens json)
    {
        var (entries, items) = (new List<(YamlNode.Value, YamlNode)>(), new List<YamlNode>());
        switch (json.Type is JsonTokenType.None or JsonTokenType.PropertyName ? json.Read() : json.Type)
        {
            case JsonTokenType.StartObject:
                while (json.Read() != JsonTokenType.EndObject)
                {
                    entries.Add((new(json.Line, Encoding.UTF8.GetString(json.Value)), ReadJsonTree(json)));
                }

                return new YamlNode.Map(json.Line, entries);
            case JsonTokenType.StartArray:
                while (json.Read() != JsonTokenType.EndArray)
                {
                    items.Add(ReadJsonTree(json));
                }

                return new YamlNode.List(json.Line, items);
            case var type:
                var text = type == JsonTokenType.Null ? null : Encoding.UTF8.GetString(json.Value);
                return new YamlNode.Value(json.Line, text) { IsPlain = type != JsonTokenType.String };
        }
    }

    private static IEnumerable<(string? Path, YamlNode Node)> ReadParts(
        Stream file, DocumentChoice choice, Func<string?, YamlNode.Value, string>? join) =>
        YamlReader.ReadParts(() => new SettingsText(TextEncoding.Open(file), long.MaxValue), choice.Enter, join);

    private static IEnumerable<DumpPair> Flatten(JsonTokens json, string? path, DumpNotes notes)
    {
        if (json.Type is not (JsonTokenType.StartObject or JsonTokenType.StartArray or JsonTokenType.Null))
        {
            yield return new DumpPair(Encoding.UTF8.GetBytes(path!), json.Value, json.Line);
            yield break;
        }

        var (count, isNull) = (0, json.Type == JsonTokenType.Null);
        for (; !isNull && json.Read() is not (JsonTokenType.EndObject or JsonTokenType.EndArray); count++)
        {
            var name = $"{count}";
            if (json.Type == JsonTokenType.PropertyName)
            {
                name = NoteName(Encoding.UTF8.GetString(json.Value), json.Line, notes);
                json.Read();
            }

            foreach (var pair in Flatten(json, Join(path, name), notes))
            {
                yield return pair;
            }
        }

        if (count == 0)
        {
            NoteEmpty(path, json.Line, notes);
        }
    }

    private static IEnumerable<DumpPair> Flatten(YamlNode node, string? path, DumpNotes notes)
    {
        switch (node)
        {
            case { Tag: not (null or "!!str" or "!!int" or "!!float" or "!!bool" or "!!null" or "!!map" or "!!seq") }:
                throw new InvalidDataException($"line {node.Line}: the tag {node.Tag} is not supported");
            case YamlNode.Value { Text: { } text }:
                return [new DumpPair(Encoding.UTF8.GetBytes(path!), Encoding.UTF8.GetBytes(text), node.Line)];
            case YamlNode.List { Items: [_, ..] items }:
                return items.SelectMany((item, index) => Flatten(item, Join(path, $"{index}"), notes));
            case YamlNode.Map { Entries: [_, ..] entries }:
                return entries.SelectMany(entry => Flatten(entry.Node, Join(path, NameOf(entry.Key, notes)), notes));
            default:
                NoteEmpty(path, node.Line, notes);
                return [];
        }
    }

    // Text pasted from a web page may be indented with non-breaking spaces, which YAML reads as part of the name.
    private static string NameOf(YamlNode.Value key, DumpNotes notes) => key.Text switch
    {
        null => throw new InvalidDataException($"line {key.Line}: the name is null; put quotes around it"),
        ['\u00A0' or '\u200B' or TextEncoding.ByteOrderMark, ..] when key.IsPlain => throw new InvalidDataException(
            $"line {key.Line}: the name starts with a non-breaking or invisible space; use plain spaces"),
        var name => NoteName(name, key.Line, notes),
    };

    // The keys do not show these names for what they are, so only the import can warn about them reliably.
    private static string NoteName(string name, long line, DumpNotes notes)
    {
        if (name.Contains('/'))
        {
            notes.Warn(line, SlashWarning, name);
        }
        else if (name is "0")
        {
            notes.Warn(line, "numbered names are stored like list items; `export --like` restores them");
        }

        return name;
    }

    // A null is not stored, because .NET configuration reads a missing key as null anyway. Storing an empty value
    // instead would make binding fail for numeric settings.
    private static void NoteEmpty(string? path, long line, DumpNotes notes)
    {
        notes.Warn(line, "nulls, empty objects and empty arrays are not stored; `export --like` restores them");
        if (path is not null)
        {
            notes.Empty.TryAdd(path, line);
        }
    }

    private static string Join(string? path, string name) => path is null ? name : $"{path}/{name}";
}
