using System.Text.RegularExpressions;

namespace Quorate.Architecture.Tests;

/// <summary>What docs/etcd-conformance.md claims is tested where it says.</summary>
public sealed partial class ConformanceTests
{
    private const string Page = "docs/etcd-conformance.md";

    private static readonly Lazy<HashSet<string>> Tests = new(FindTests);

    [Fact]
    public void Tests_that_are_named_exist()
    {
        Finding.AssertNone(
            from line in Repository.Lines(Page).Index()
            from Match named in TestName().Matches(line.Item)
            where !Tests.Value.Contains(named.Groups["test"].Value)
            select new Finding(Page, line.Index + 1, $"names {named.Value}, which is no test"));
    }

    // A row has two cells: what holds, and its proof or the reason why it does not hold.
    [Fact]
    public void Every_row_has_a_test_or_says_why_not()
    {
        Finding.AssertNone(
            from line in Repository.Lines(Page).Index()
            where line.Item.StartsWith("| ", StringComparison.Ordinal)
                && !line.Item.StartsWith("| What holds |", StringComparison.Ordinal)
            let proof = line.Item.TrimEnd('|', ' ').Split(" | ")[^1]
            where !TestName().IsMatch(proof) && !proof.StartsWith("Not ", StringComparison.Ordinal)
            select new Finding(Page, line.Index + 1, "names no test, and does not say why not"));
    }

    private static HashSet<string> FindTests() =>
    [
        .. from file in Repository.FilesUnder(".cs", "tests")
           let text = Repository.Read(file)
           let classes = TestClass().Matches(text).Select(found => found.Groups["name"].Value).ToList()
           from Match method in TestMethod().Matches(text)
           from name in classes
           select $"{name}.{method.Groups["name"].Value}",
    ];

    [GeneratedRegex(@"`(?<test>\w+Tests\.\w+)`")]
    private static partial Regex TestName();

    [GeneratedRegex(@"^public .*class (?<name>\w+Tests)\b", RegexOptions.Multiline)]
    private static partial Regex TestClass();

    [GeneratedRegex(@"\[(Fact|Theory)(Needing\(.*\))?\](\s*\[[^\n]*\])*\s*public [\w<>]+( \w+)? (?<name>\w+)\(")]
    private static partial Regex TestMethod();
}
