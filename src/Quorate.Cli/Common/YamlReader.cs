using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Quorate.Cli.Common;

/// <summary>
/// Turns the events of YamlDotNet's parser into nodes. Unlike the library's own model, it bounds nesting and alias
/// expansion, resolves merge keys, and keeps duplicate keys so that they can be reported with their line.
/// </summary>
internal sealed class YamlReader
{
    public const string SecondDocument = "found a second document; only one is allowed";

    private const int DepthMax = 32;
    private const long ExpansionMax = 1024 * 1024;

    private readonly Dictionary<AnchorName, (YamlNode Node, long Size)> _anchors = [];
    private readonly Scanner _scanner;
    private readonly Parser _parser;
    private long _size;
    private long _expanded;
    private int _anchorsSeen;

    private YamlReader(string text)
    {
        _scanner = new Scanner(new StringReader(text));
        _parser = new Parser(_scanner);
    }

    /// <summary>Reads a text that holds one document.</summary>
    /// <param name="text">The YAML.</param>
    /// <param name="fault">The line and the cause if the text is invalid; the result is null then.</param>
    public static YamlNode? Read(string text, out (long Line, string Cause) fault)
    {
        var reader = new YamlReader(text);
        try
        {
            fault = default;
            return reader.ReadStream();
        }
        catch (Exception e) when (e is YamlException or InvalidOperationException)
        {
            fault = reader.Locate(e, text);
            return null;
        }
    }

    // Finds the line and the cause of a parse error. YamlDotNet gives some errors no position, and does not point out
    // stray characters that an editor or pasting has introduced.
    private (long Line, string Cause) Locate(Exception fault, string text)
    {
        var stoppedAt = _scanner.CurrentPosition.Line;
        var startsAt = fault is YamlException { End.Index: > 0 } at ? at.Start.Line : stoppedAt;
        var lines = text.ReplaceLineEndings("\n").Split('\n');

        // Search back to the previous line, because the parser may notice a broken line only on the next one.
        for (var line = Math.Min(stoppedAt, lines.Length); line >= Math.Max(startsAt - 1, 1); line--)
        {
            if (fault is not RuleException && StrayCharacterIn(lines[line - 1].TrimStart(' ')) is { } cause)
            {
                return (line, cause);
            }
        }

        return (startsAt, fault.Message);
    }

    private static string? StrayCharacterIn(string line) => line switch
    {
        ['\t', ..] => "a tab cannot indent a line; use spaces",
        ['`', '`', '`', ..] => "this is a Markdown code fence; remove it",
        not ['#', ..] when line.Contains('\u00A0', StringComparison.Ordinal) =>
            "this line has a non-breaking space; replace it with a plain one",
        _ => null,
    };

    private YamlNode ReadStream()
    {
        _parser.Consume<StreamStart>();
        YamlNode root = new YamlNode.Value(1, null);
        while (_parser.TryConsume<DocumentStart>(out var start))
        {
            // Only one document is allowed, but empty ones are ignored, such as the one after a trailing "---".
            var node = ReadNode(depth: 0);
            _parser.Consume<DocumentEnd>();
            if (node is not YamlNode.Value { Text: null })
            {
                root = root is YamlNode.Value { Text: null }
                    ? node
                    : throw new RuleException(start, SecondDocument);
            }
        }

        return root;
    }

    private YamlNode ReadNode(int depth)
    {
        if (_parser.TryConsume<AnchorAlias>(out var alias))
        {
            return Resolve(alias);
        }

        var (sizeBefore, anchorsBefore) = (_size++, _anchorsSeen);
        var start = _parser.Consume<NodeEvent>();
        YamlNode node = start switch
        {
            Scalar scalar => ReadValue(scalar),
            _ when depth >= DepthMax => throw new RuleException(start, $"nested more than {DepthMax} deep"),
            SequenceStart => ReadList(start, depth + 1),
            _ => ReadMap(start, depth + 1),
        };
        node = start.Tag.IsEmpty ? node : node with { Tag = start.Tag.Value.Replace("tag:yaml.org,2002:", "!!") };
        if (!start.Anchor.IsEmpty)
        {
            _anchors[start.Anchor] = (node, _size - sizeBefore);
            _anchorsSeen++;
        }

        return node with { HasAnchor = _anchorsSeen > anchorsBefore };
    }

    private YamlNode Resolve(AnchorAlias alias)
    {
        if (!_anchors.TryGetValue(alias.Value, out var anchor))
        {
            throw new RuleException(alias, $"the alias *{alias.Value} has no anchor &{alias.Value} before it");
        }

        _size += anchor.Size;
        _expanded += anchor.Size;
        return _expanded <= ExpansionMax
            ? anchor.Node
            : throw new RuleException(alias, $"aliases expand to more than {ExpansionMax} characters");
    }

    private YamlNode.Value ReadValue(Scalar scalar)
    {
        _size += scalar.Value.Length;
        var isNull = scalar is { Style: ScalarStyle.Plain, Value: "" or "~" or "null" or "Null" or "NULL" };
        return new YamlNode.Value(scalar.Start.Line, isNull ? null : scalar.Value)
        {
            IsPlain = scalar.Style == ScalarStyle.Plain,
        };
    }

    private YamlNode.List ReadList(NodeEvent start, int depth)
    {
        var items = new List<YamlNode>();
        while (!_parser.TryConsume<SequenceEnd>(out _))
        {
            items.Add(ReadNode(depth));
        }

        return new YamlNode.List(start.Start.Line, items);
    }

    // A mapping's own keys override merged ones, and an earlier merge overrides a later one.
    private YamlNode.Map ReadMap(NodeEvent start, int depth)
    {
        List<(YamlNode.Value Key, YamlNode Node)> own = [], merged = [];
        while (!_parser.TryConsume<MappingEnd>(out _))
        {
            var at = _parser.Current!;
            var key = ReadNode(depth) as YamlNode.Value
                ?? throw new RuleException(at, "the name of a setting must be a plain string");
            var node = ReadNode(depth);
            if (key.Text == "<<" && (node is not YamlNode.Value || key.IsPlain))
            {
                merged.AddRange(((node as YamlNode.List)?.Items ?? [node]).SelectMany(source =>
                    (source as YamlNode.Map)?.Entries
                    ?? throw new RuleException(at, "'<<' needs a mapping or a list of mappings, as in '<<: *shared'")));
            }
            else
            {
                own.Add((key, node));
            }
        }

        var names = own.Select(static entry => entry.Key.Text).ToHashSet();
        return new YamlNode.Map(start.Start.Line, [.. own, .. merged.Where(entry => names.Add(entry.Key.Text))]);
    }

    // The syntax is valid, but the document breaks a rule of this reader.
    private sealed class RuleException(ParsingEvent at, string message) : YamlException(at.Start, at.End, message);
}
