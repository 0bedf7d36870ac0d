using System.Text.RegularExpressions;

namespace Quorate.Architecture.Tests;

/// <summary>
/// A page of docs/walks. Each table row is a step: its number, its thread, a source file and a description. Every code
/// name between backticks in the description occurs in that file.
/// </summary>
internal sealed partial class WalkPage
{
    private readonly string _file;
    private readonly string[] _lines;
    private readonly Func<string, string> _sourceOf;

    /// <param name="file">The page's path, which is shown with each problem found.</param>
    /// <param name="lines">The page's Markdown text.</param>
    /// <param name="sourceOf">Returns a source file's text, or an empty string if the file does not exist.</param>
    public WalkPage(string file, string[] lines, Func<string, string> sourceOf)
    {
        (_file, _lines, _sourceOf) = (file, lines, sourceOf);
        Rows =
        [
            .. from line in lines.Index()
               let row = Row().Match(line.Item)
               where row.Success
               select new Step(
                   line.Index + 1, int.Parse(row.Groups["number"].Value), row.Groups["thread"].Value,
                   row.Groups["file"].Value, row.Groups["text"].Value),
        ];
    }

    /// <summary>The steps, in page order.</summary>
    public IReadOnlyList<Step> Rows { get; }

    /// <summary>Finds code names that do not occur in the source file of their step.</summary>
    public IEnumerable<Finding> FindStrayNames() =>
        from row in Rows
        let source = WithoutComments(_sourceOf(row.File))
        from name in NamesIn(row.Text)
        where !Holds(source, name)
        select new Finding(_file, row.Line, $"`{name}` is not in {row.File}");

    /// <summary>Finds code names in the page's prose that occur in no source file.</summary>
    public IEnumerable<Finding> FindUnknownNames(string allSources)
    {
        var inRows = Rows.Select(static row => row.Line).ToHashSet();
        return from line in _lines.Index()
               where !inRows.Contains(line.Index + 1)
               from name in NamesIn(line.Item)
               where !Holds(allSources, name)
               select new Finding(_file, line.Index + 1, $"`{name}` is in no source file");
    }

    /// <summary>Finds misnumbered steps, and rows that would go unchecked because they do not parse.</summary>
    public IEnumerable<Finding> FindMalformedSteps() =>
        from row in _lines.Index().Where(static line => NumberedRow().IsMatch(line.Item)).Index()
        let line = row.Item.Index + 1
        where !Rows.Any(step => step.Line == line && step.Number == row.Index + 1)
        select new Finding(_file, line, $"is not a well-formed step {row.Index + 1}");

    /// <summary>Finds steps whose thread is not "I/O", "pool" or a thread name in the sources.</summary>
    public IEnumerable<Finding> FindUnknownThreads(string allSources) =>
        from row in Rows
        where row.Thread is not ("I/O" or "pool")
            && !(row.Thread is ['`', .. var name, '`'] && allSources.Contains($"\"{name}\"", StringComparison.Ordinal))
        select new Finding(_file, row.Line, $"unknown thread {row.Thread}");

    /// <summary>Strips <c>//</c> comments, so that a name that occurs only in a comment counts as missing.</summary>
    public static string WithoutComments(string source) => Comment().Replace(source, "");

    private static IEnumerable<string> NamesIn(string text) =>
        from Match code in Name().Matches(text)
        select code.Groups["name"].Value;

    private static bool Holds(string source, string name) =>
        name.Split('.').All(part => Regex.IsMatch(source, $@"\b{part}\b"));

    [GeneratedRegex(@"^\| (?<number>\d+) \| (?<thread>[^|]+) \| `(?<file>src/[^`]+\.cs)` \|(?<text>.*)\|$")]
    private static partial Regex Row();

    [GeneratedRegex(@"^\| *\d")]
    private static partial Regex NumberedRow();

    [GeneratedRegex(@"`(?<name>[A-Z]\w*(\.[A-Z]\w*)*)`")]
    private static partial Regex Name();

    [GeneratedRegex(@"//.*")]
    private static partial Regex Comment();

    /// <summary>One table row of a walkthrough page.</summary>
    public sealed record Step(int Line, int Number, string Thread, string File, string Text);
}
