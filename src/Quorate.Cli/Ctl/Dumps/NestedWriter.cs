using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Quorate.Cli.Ctl.Printing;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;
using Setting = (string Name, string Value);

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>The inverse of <see cref="NestedReader"/>. All values are written as strings.</summary>
internal static partial class NestedWriter
{
    private const int DepthMax = 16;

    public static void WriteJson(IEnumerable<Setting> settings, Stream file)
    {
        using (var json = new Utf8JsonWriter(file, EtcdJson.Form with { Indented = true, NewLine = "\n" }))
        {
            Nest(settings, depth: 0).WriteTo(json);
        }

        file.WriteByte((byte)'\n');
    }

    public static void WriteYaml(IEnumerable<Setting> settings, Stream file)
    {
        using var text = new StreamWriter(file, leaveOpen: true);
        var yaml = new Emitter(text);
        yaml.Emit(new StreamStart());
        yaml.Emit(new DocumentStart());
        Emit(yaml, Nest(settings, depth: 0));
        yaml.Emit(new DocumentEnd(isImplicit: true));
        yaml.Emit(new StreamEnd());
    }

    // Nests keys by their slashes, so "a/b" becomes property "b" of object "a". If "a" has a value of its own, it
    // cannot be an object, so "a/b" stays one property name. So does "<</b", because "<<" is YAML's merge key.
    private static JsonNode Nest(IEnumerable<Setting> settings, int depth)
    {
        var children = new OrderedDictionary<string, JsonNode?>();
        foreach (var group in settings.GroupBy(setting => setting.Name.Split('/', 2)[0]))
        {
            if (depth < DepthMax && group.Key != "<<" && group.All(setting => setting.Name != group.Key))
            {
                var start = group.Key.Length + 1;
                children[group.Key] = Nest(group.Select(setting => (setting.Name[start..], setting.Value)), depth + 1);
                continue;
            }

            foreach (var (name, value) in group)
            {
                children[name] = value;
            }
        }

        var indexes = Enumerable.Range(0, children.Count).Select(index => $"{index}").ToList();
        return depth > 0 && indexes.TrueForAll(children.ContainsKey)
            ? new JsonArray(indexes.Select(index => children[index]).ToArray())
            : new JsonObject(children);
    }

    private static void Emit(Emitter yaml, JsonNode node)
    {
        switch (node)
        {
            case JsonObject map:
                yaml.Emit(new MappingStart());
                foreach (var (name, child) in map)
                {
                    yaml.Emit(PlainName().IsMatch(name) ? new Scalar(name) : Quoted(name));
                    Emit(yaml, child!);
                }

                yaml.Emit(new MappingEnd());
                break;
            case JsonArray list:
                yaml.Emit(new SequenceStart(default, default, isImplicit: true, SequenceStyle.Block));
                foreach (var item in list)
                {
                    Emit(yaml, item!);
                }

                yaml.Emit(new SequenceEnd());
                break;
            default:
                yaml.Emit(Quoted(node.GetValue<string>()));
                break;
        }
    }

    private static Scalar Quoted(string text) =>
        new(default, default, text, ScalarStyle.DoubleQuoted, isPlainImplicit: true, isQuotedImplicit: true);

    [GeneratedRegex(@"\A(?!(null|true|false|yes|no|on|off|y|n)\z)[a-z][a-z0-9_./-]*\z", RegexOptions.IgnoreCase)]
    private static partial Regex PlainName();
}
