using System.Text;
using System.Text.Json;
using Quorate.Cli.Common;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>
/// Flattens JSON or YAML into keys that Quorate's .NET configuration provider can read. Nested names and array indexes
/// are joined with slashes. Numbers and booleans are stored exactly as written.
/// </summary>
internal static class NestedReader
{
    // A null is not stored, because .NET configuration reads a missing key as null anyway. Storing an empty value
    // instead would make binding fail for numeric settings.
    private const string Skipped = "nulls, empty objects and empty arrays are not stored";

    public static IEnumerable<DumpPair> ReadJson(JsonTokens json, DumpNotes notes)
    {
        if (json.Read() is not (JsonTokenType.StartObject or JsonTokenType.StartArray))
        {
            throw new InvalidDataException($"line {json.Line}: expected a JSON object");
        }

        foreach (var pair in Flatten(json, path: null, notes))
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
        var parts = YamlReader.ReadParts(
            () => new SettingsText(TextEncoding.Open(file), bytesMax: long.MaxValue), choice.Enter,
            (path, key) => Join(path, NameOf(key)));
        foreach (var pair in parts.SelectMany(part => part is (null, not YamlNode.Map)
            ? throw new InvalidDataException($"line {part.Node.Line}: expected a mapping, as in 'name: value'")
            : Flatten(part.Node, part.Path, notes)))
        {
            yield return pair;
        }

        choice.Validate();
    }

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
                name = Encoding.UTF8.GetString(json.Value);
                json.Read();
            }

            foreach (var pair in Flatten(json, Join(path, name), notes))
            {
                yield return pair;
            }
        }

        if (count == 0)
        {
            notes.Warn(json.Line, Skipped);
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
                return entries.SelectMany(entry => Flatten(entry.Node, Join(path, NameOf(entry.Key)), notes));
            default:
                notes.Warn(node.Line, Skipped);
                return [];
        }
    }

    // Text pasted from a web page may be indented with non-breaking spaces, which YAML reads as part of the name.
    private static string NameOf(YamlNode.Value key) => key.Text switch
    {
        null => throw new InvalidDataException($"line {key.Line}: the name is null; put quotes around it"),
        ['\u00A0' or '\u200B' or TextEncoding.ByteOrderMark, ..] when key.IsPlain => throw new InvalidDataException(
            $"line {key.Line}: the name starts with a non-breaking or invisible space; use plain spaces"),
        var name => name,
    };

    private static string Join(string? path, string name) => path is null ? name : $"{path}/{name}";
}
