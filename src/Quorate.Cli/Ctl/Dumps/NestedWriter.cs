using System.Text.Json;
using System.Text.RegularExpressions;
using Quorate.Cli.Ctl.Printing;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>The inverse of <see cref="NestedReader"/>.</summary>
/// <param name="isTyped">Whether booleans and numbers are written without quotes.</param>
internal sealed partial class NestedWriter(bool isTyped)
{
    private const int DepthMax = 16;
    private const int BufferBytes = 64 * 1024;

    public void WriteJson(List<ExportedSetting> settings, Stream file)
    {
        using (var json = new Utf8JsonWriter(file, EtcdJson.Form with { Indented = true, NewLine = "\n" }))
        {
            Write(json, Nest(settings, start: 0, depth: 0));
        }

        file.WriteByte((byte)'\n');
    }

    public void WriteYaml(List<ExportedSetting> settings, Stream file)
    {
        using var text = new StreamWriter(file, leaveOpen: true);
        var yaml = new Emitter(text);
        yaml.Emit(new StreamStart());
        yaml.Emit(new DocumentStart());
        Emit(yaml, Nest(settings, start: 0, depth: 0));
        yaml.Emit(new DocumentEnd(isImplicit: true));
        yaml.Emit(new StreamEnd());
    }

    // Nests keys by their slashes, so "a/b" becomes property "b" of object "a". If "a" has a value of its own, it
    // cannot be an object, so "a/b" stays one property name. So does "<</b", because "<<" is YAML's merge key. Children
    // are created as they are written, to save memory.
    private static Node Nest(IEnumerable<ExportedSetting> settings, int start, int depth)
    {
        var groups = settings.ToLookup(setting => setting.Name[start..].Split('/', 2)[0]);
        var indexes = Enumerable.Range(0, groups.Count).Select(index => $"{index}");

        // The keys arrive in byte order, so a stable sort by length puts indexes into numeric order.
        return depth > 0 && indexes.All(groups.Contains)
            && groups.All(group => Nests(group) || group.All(setting => EndsAt(group, setting)))
            ? new Node.List(groups.OrderBy(group => group.Key.Length).SelectMany(ChildrenOf).Select(one => one.Node))
            : new Node.Map(groups.SelectMany(ChildrenOf));

        bool EndsAt(IGrouping<string, ExportedSetting> group, ExportedSetting setting) =>
            setting.Name.Length == start + group.Key.Length;

        bool Nests(IGrouping<string, ExportedSetting> group) =>
            depth < DepthMax && group.Key != "<<" && !group.Any(setting => EndsAt(group, setting));

        IEnumerable<(string Name, Node Node)> ChildrenOf(IGrouping<string, ExportedSetting> group) => Nests(group)
            ? [(group.Key, Nest(group, start + group.Key.Length + 1, depth + 1))]
            : group.Select(setting => (setting.Name[start..], (Node)new Node.Value(setting.Text)));
    }

    private void Write(Utf8JsonWriter json, Node node)
    {
        switch (node)
        {
            case Node.Map map:
                json.WriteStartObject();
                foreach (var (name, child) in map.Children)
                {
                    json.WritePropertyName(name);
                    Write(json, child);
                }

                json.WriteEndObject();
                break;
            case Node.List list:
                json.WriteStartArray();
                foreach (var item in list.Items)
                {
                    Write(json, item);
                }

                json.WriteEndArray();
                break;
            case Node.Value(var text) when isTyped && Literal().IsMatch(text):
                JsonElement.Parse(text).WriteTo(json);
                break;
            case Node.Value(var text):
                json.WriteStringValue(text);
                break;
        }

        if (json.BytesPending > BufferBytes)
        {
            json.Flush();
        }
    }

    private void Emit(Emitter yaml, Node node)
    {
        switch (node)
        {
            case Node.Map map:
                yaml.Emit(new MappingStart());
                foreach (var (name, child) in map.Children)
                {
                    yaml.Emit(PlainName().IsMatch(name) ? new Scalar(name) : Quoted(name));
                    Emit(yaml, child);
                }

                yaml.Emit(new MappingEnd());
                break;
            case Node.List list:
                yaml.Emit(new SequenceStart(default, default, isImplicit: true, SequenceStyle.Block));
                foreach (var item in list.Items)
                {
                    Emit(yaml, item);
                }

                yaml.Emit(new SequenceEnd());
                break;
            case Node.Value(var text):
                var isLiteral = isTyped && (Literal().IsMatch(text) || text is "True" or "False" or "TRUE" or "FALSE");
                yaml.Emit(isLiteral ? new Scalar(text) : Quoted(text));
                break;
        }
    }

    private static Scalar Quoted(string text) =>
        new(default, default, text, ScalarStyle.DoubleQuoted, isPlainImplicit: true, isQuotedImplicit: true);

    [GeneratedRegex(@"\A(?!(null|true|false|yes|no|on|off|y|n)\z)[a-z][a-z0-9_./-]*\z", RegexOptions.IgnoreCase)]
    private static partial Regex PlainName();

    // Only numbers that keep their digits in a double: not 007, 1.10, or an id of more than 15 digits.
    [GeneratedRegex(@"\A(true|false|(?!-0\z)-?(?=.{1,15}\z)(0|[1-9][0-9]*)(\.[0-9]*[1-9])?)\z")]
    private static partial Regex Literal();

    private abstract record Node
    {
        private Node()
        {
        }

        public sealed record Value(string Text) : Node;

        public sealed record List(IEnumerable<Node> Items) : Node;

        public sealed record Map(IEnumerable<(string Name, Node Node)> Children) : Node;
    }
}
