using System.Text.RegularExpressions;

namespace Quorate.Architecture.Tests;

/// <summary>The code walkthroughs match the source. <see cref="WalkPage"/> describes their format.</summary>
public sealed partial class WalksTests
{
    private static readonly IReadOnlyList<WalkPage> Walks =
    [
        .. Repository.FilesUnder(".md", "docs/walks")
            .Select(file => new WalkPage(
                file, Repository.Lines(file), source => Repository.Exists(source) ? Repository.Read(source) : "")),
    ];

    private static readonly string AllSources = string.Join(
        '\n',
        Repository.FilesUnder(".cs", "src", "tests/Quorate.Simulator")
            .Select(file => WalkPage.WithoutComments(Repository.Read(file))));

    [Fact]
    public void Identifiers_in_a_walkthrough_step_exist_in_the_file_that_the_step_cites()
    {
        Finding.AssertNone(Walks.SelectMany(walk => walk.FindStrayNames()));
    }

    [Fact]
    public void Identifiers_in_walkthrough_prose_exist_in_the_source_code()
    {
        Finding.AssertNone(Walks.SelectMany(walk => walk.FindUnknownNames(AllSources)));
    }

    [Fact]
    public void Walkthrough_steps_are_numbered_consecutively()
    {
        Assert.Equal(4, Walks.Count(walk => walk.Rows.Count > 0));
        Finding.AssertNone(Walks.SelectMany(walk => walk.FindMalformedSteps()));
    }

    [Fact]
    public void Every_walkthrough_step_names_a_thread_that_exists()
    {
        Finding.AssertNone(Walks.SelectMany(walk => walk.FindUnknownThreads(AllSources)));
    }

    [Fact]
    public void Names_in_the_glossary_are_in_the_sources()
    {
        // A glossary name that ends with an ellipsis only has to match the start of an identifier.
        Finding.AssertNone(
            from line in Repository.Lines("docs/internals/glossary.md").Index()
            let cells = line.Item.Split('|')
            where cells.Length > 2
            from Match code in Name().Matches(cells[2])
            let name = code.Groups["name"].Value
            where !name.TrimEnd('…').Split('.')
                .All(part => Regex.IsMatch(AllSources, name.EndsWith('…') ? $@"\b{part}" : $@"\b{part}\b"))
            select new Finding("docs/internals/glossary.md", line.Index + 1, $"`{name}` is in no source file"));
    }

    [Fact]
    public void Walkthrough_check_reports_an_identifier_that_was_renamed_in_the_code()
    {
        var walk = Walk("| 1 | pool | `src/A.cs` | `Turn` calls `Loop.Pump` and answers `404` |");

        Assert.Empty(walk("class Loop { void Turn() => Pump(); }").FindStrayNames());
        var stray = Assert.Single(walk("class Loop { void Turn() => Run(); } // once Pump").FindStrayNames());
        Assert.Equal("page.md:1: `Loop.Pump` is not in src/A.cs", stray.ToString());
    }

    [Fact]
    public void Walkthrough_check_reports_a_step_with_no_thread_name_or_a_wrong_number()
    {
        var walk = Walk("| 1 | pool | `src/A.cs` | in |", "| 2 | `src/B.cs` | on |", "| 4 | I/O | `src/A.cs` | out |");

        Assert.Equal(
            ["page.md:2: is not a well-formed step 2", "page.md:3: is not a well-formed step 3"],
            walk("").FindMalformedSteps().Select(found => $"{found}"));
    }

    [Fact]
    public void Walkthrough_check_reports_a_thread_that_was_renamed_in_the_code()
    {
        var walk = Walk("| 1 | `quorate-log` | `src/A.cs` | writes |")("");

        Assert.Empty(walk.FindUnknownThreads("Name = \"quorate-log\""));
        var unknown = Assert.Single(walk.FindUnknownThreads("Name = \"quorate-wal\""));
        Assert.Equal("page.md:1: unknown thread `quorate-log`", unknown.ToString());
    }

    private static Func<string, WalkPage> Walk(params string[] lines) =>
        source => new WalkPage("page.md", lines, _ => source);

    [GeneratedRegex("`(?<name>[A-Z]\\w*(\\.[A-Z]\\w*)*…?)`")]
    private static partial Regex Name();
}
