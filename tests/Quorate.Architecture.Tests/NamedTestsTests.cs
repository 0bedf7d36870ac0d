using System.Text.RegularExpressions;

namespace Quorate.Architecture.Tests;

/// <summary>Checks that every test that the documentation cites as evidence exists.</summary>
public sealed partial class NamedTestsTests
{
    private static readonly Lazy<HashSet<string>> Tests = new(FindTests);

    [Fact]
    public void Tests_cited_in_documents_exist()
    {
        Finding.AssertNone(
            from page in Repository.FilesUnder(".md", "docs")
            from line in Repository.Lines(page).Index()
            from Match named in TestName().Matches(line.Item)
            where !Tests.Value.Contains(named.Groups["test"].Value)
            select new Finding(page, line.Index + 1, $"names {named.Value}, which is not a test"));
    }

    private static HashSet<string> FindTests() =>
    [
        .. from file in Repository.FilesUnder(".cs", "tests")
           let text = Repository.Read(file)
           let classes = TestClass().Matches(text).Select(found => found.Groups["name"].Value).ToList()
           from Match method in TestMethod().Matches(text)
           from name in classes
           from test in new[] { name, $"{name}.{method.Groups["name"].Value}" }
           select test,
    ];

    [GeneratedRegex(@"`(?<test>\w+Tests(\.[A-Z]\w+)?)`")]
    private static partial Regex TestName();

    [GeneratedRegex(@"^public .*class (?<name>\w+Tests)\b", RegexOptions.Multiline)]
    private static partial Regex TestClass();

    [GeneratedRegex(@"\[(Fact|Theory)(Needing\(.*\))?\](\s*\[[^\n]*\])*\s*public [\w<>]+( \w+)? (?<name>\w+)\(")]
    private static partial Regex TestMethod();
}
