using YamlDotNet.Core;
using YamlDotNet.Core.Events;
using Part = (string? Path, Quorate.Cli.Parsing.YamlNode Node);

namespace Quorate.Cli.Parsing;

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

    private YamlReader(TextReader text)
    {
        _scanner = new Scanner(text);
        _parser = new Parser(_scanner);
    }

    /// <summary>Reads a text that holds one document.</summary>
    /// <param name="text">The YAML.</param>
    /// <param name="fault">The line and the cause if the text is invalid; the result is null then.</param>
    public static YamlNode? Read(string text, out (long Line, string Cause) fault)
    {
        var reader = new YamlReader(new StringReader(text));
        try
        {
            fault = default;
            return reader.ReadStream();
        }
        catch (Exception e) when (e is YamlException or InvalidOperationException)
        {
            fault = reader.Locate(e, new StringReader(text));
            return null;
        }
    }

    /// <summary>Streams documents as small nodes with their paths. Only nodes with an anchor stay in memory.</summary>
    /// <param name="open">Opens the text at its start. It is called again to locate an error.</param>
    /// <param name="selects">Gets the first line of each non-empty document, and returns whether to read it.</param>
    /// <param name="join">
    /// Appends a key or a list index to a path. The path of the root is null. Without it, each document is one part.
    /// </param>
    /// <exception cref="InvalidDataException">The text is invalid, or breaks a rule of this reader.</exception>
    public static IEnumerable<Part> ReadParts(
        Func<TextReader> open, Func<long, bool> selects, Func<string?, YamlNode.Value, string>? join)
    {
        using var text = open();
        var reader = new YamlReader(text);
        using var parts = reader.StreamDocuments(selects, join).GetEnumerator();
        while (Advance())
        {
            yield return parts.Current;
        }

        bool Advance()
        {
            try
            {
                return parts.MoveNext();
            }
            catch (Exception e) when (e is YamlException or InvalidOperationException)
            {
                using var again = open();
                var (line, cause) = reader.Locate(e, again);
                throw new InvalidDataException(
                    $"line {line}{(e is RuleException ? "" : " is not valid YAML")}: {cause}");
            }
        }
    }

    // Finds the line and the cause of a parse error. YamlDotNet gives some errors no position, and does not point out
    // stray characters that an editor or pasting has introduced.
    private (long Line, string Cause) Locate(Exception fault, TextReader text)
    {
        var stoppedAt = _scanner.CurrentPosition.Line;
        var startsAt = fault is YamlException { End.Index: > 0 } at ? at.Start.Line : stoppedAt;
        var found = (startsAt, fault.Message);

        // Include the previous line, because the parser may notice a broken line only on the next one.
        for (var line = 1L; fault is not RuleException && line <= stoppedAt && text.ReadLine() is { } content; line++)
        {
            if (line >= startsAt - 1 && StrayCharacterIn(content.TrimStart(' ')) is { } cause)
            {
                found = (line, cause);
            }
        }

        return found;
    }

    private static bool IsNull(ParsingEvent? next) =>
        next is Scalar { Style: ScalarStyle.Plain, Value: "" or "~" or "null" or "Null" or "NULL" };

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

    private IEnumerable<Part> StreamDocuments(Func<long, bool> selects, Func<string?, YamlNode.Value, string>? join)
    {
        _parser.Consume<StreamStart>();
        while (_parser.TryConsume<DocumentStart>(out _))
        {
            if (IsNull(_parser.Current) || !selects(_parser.Current!.Start.Line))
            {
                _parser.SkipThisAndNestedEvents();
            }
            else
            {
                foreach (var part in join is null ? [(null, ReadNode(depth: 0))] : StreamNode(null, depth: 0, join))
                {
                    yield return part;
                }
            }

            _parser.Consume<DocumentEnd>();
        }
    }

    private IEnumerable<Part> StreamNode(string? path, int depth, Func<string?, YamlNode.Value, string> join)
    {
        if (_parser.Current is not (NodeEvent { Anchor.IsEmpty: true, Tag.IsEmpty: true } and not Scalar)
            || depth >= DepthMax || (path is null && _parser.Current is SequenceStart))
        {
            yield return (path, ReadNode(depth));
            yield break;
        }

        var start = _parser.Consume<NodeEvent>();
        if (_parser.Current is MappingEnd or SequenceEnd)
        {
            yield return (path, new YamlNode.Map(start.Start.Line, []));
        }

        foreach (var (key, node) in start is MappingStart ? ReadKeys(depth + 1) : ReadIndexes())
        {
            var inner = join(path, key);
            foreach (var part in node is null ? StreamNode(inner, depth + 1, join) : [(inner, node)])
            {
                yield return part;
            }
        }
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
        return new YamlNode.Value(scalar.Start.Line, IsNull(scalar) ? null : scalar.Value)
        {
            IsPlain = scalar.Style == ScalarStyle.Plain,
        };
    }

    private YamlNode.List ReadList(NodeEvent start, int depth) =>
        new(start.Start.Line, [.. ReadIndexes().Select(_ => ReadNode(depth))]);

    private YamlNode.Map ReadMap(NodeEvent start, int depth) =>
        new(start.Start.Line, [.. ReadKeys(depth).Select(entry => (entry.Key, entry.Node ?? ReadNode(depth)))]);

    // Like ReadKeys, for a list.
    private IEnumerable<(YamlNode.Value Key, YamlNode? Node)> ReadIndexes()
    {
        for (var index = 0; !_parser.TryConsume<SequenceEnd>(out _); index++)
        {
            yield return (new YamlNode.Value(_parser.Current!.Start.Line, $"{index}") { IsIndex = true }, null);
        }
    }

    // Where the node is null, the caller reads it from the parser before it asks for the next key. A mapping's own keys
    // override merged ones, and an earlier merge overrides a later one.
    private IEnumerable<(YamlNode.Value Key, YamlNode? Node)> ReadKeys(int depth)
    {
        var (own, merged) = (new List<string?>(), new List<(YamlNode.Value Key, YamlNode Node)>());
        while (!_parser.TryConsume<MappingEnd>(out _))
        {
            var at = _parser.Current!;
            var key = ReadNode(depth) as YamlNode.Value
                ?? throw new RuleException(at, "the name of a setting must be a plain string");
            var node = key.Text == "<<" ? ReadNode(depth) : null;
            if (node is not null && (node is not YamlNode.Value || key.IsPlain))
            {
                merged.AddRange(((node as YamlNode.List)?.Items ?? [node]).SelectMany(source =>
                    (source as YamlNode.Map)?.Entries
                    ?? throw new RuleException(at, "'<<' needs a mapping or a list of mappings, as in '<<: *shared'")));
            }
            else
            {
                own.Add(key.Text);
                yield return (key, node);
            }
        }

        foreach (var entry in merged.Count == 0 ? [] : merged.ExceptBy(own, static entry => entry.Key.Text))
        {
            yield return entry;
        }
    }

    // The syntax is valid, but the document breaks a rule of this reader.
    private sealed class RuleException(ParsingEvent at, string message) : YamlException(at.Start, at.End, message);
}
