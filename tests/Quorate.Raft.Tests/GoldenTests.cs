using System.Runtime.CompilerServices;

namespace Quorate.Raft.Tests;

/// <summary>
/// Each file under scenarios/ is one test. Set <c>QUORATE_REWRITE=1</c> to regenerate the expected output, and then
/// review the diff.
/// </summary>
public class GoldenTests
{
    public static TheoryData<string> Files =>
        [.. Directory.EnumerateFiles(Folder(), "*.golden", SearchOption.AllDirectories)
            .Select(path => Path.GetRelativePath(Folder(), path).Replace('\\', '/'))
            .Order(StringComparer.Ordinal)];

    [Theory]
    [MemberData(nameof(Files))]
    public void Scenario_output_matches_its_golden_file(string file)
    {
        var path = Path.Combine(Folder(), file);

        var actual = GoldenFile.Run(File.ReadAllText(path), new Scenario().Execute);

        GoldenText.Demand(path, actual);
    }

    [Fact]
    public void Every_event_type_occurs_in_a_scenario()
    {
        // These event types need not occur in a scenario. Unit tests cover MessageRejected and SnapshotIgnored.
        SortedSet<string> told = new(StringComparer.Ordinal)
        {
            nameof(RaftFact.MessageRejected), nameof(RaftFact.SnapshotIgnored),
        };
        foreach (var file in Directory.EnumerateFiles(Folder(), "*.golden", SearchOption.AllDirectories))
        {
            var scenario = new Scenario();
            GoldenFile.Run(File.ReadAllText(file), scenario.Execute);
            told.UnionWith(scenario.Marks);
        }

        var all = typeof(RaftFact).GetNestedTypes().Select(type => type.Name).Order(StringComparer.Ordinal);
        Assert.Equal(all, told);
    }

    private static string Folder([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "scenarios");
}
