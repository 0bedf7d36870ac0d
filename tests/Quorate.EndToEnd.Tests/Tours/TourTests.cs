using System.Runtime.Versioning;

namespace Quorate.EndToEnd.Tests.Tours;

/// <summary>Every page of docs/tours does what it says, command by command, on real processes.</summary>
[SupportedOSPlatform("linux")]
public sealed class TourTests
{
    private static readonly string Folder = Path.Combine(Checkout.Root, "docs", "tours");

    private static readonly IReadOnlyList<string> Names = [.. Directory.EnumerateFiles(Folder, "*.md")
        .Select(file => Path.GetFileName(file))
        .Where(name => name != "README.md")
        .Order(StringComparer.Ordinal)];

    public static TheoryData<string> Pages => [.. Names];

    [TheoryNeeding(Needs.Namespaces, "ip", "curl", "script")]
    [MemberData(nameof(Pages))]
    public Task Tour_gives_its_documented_output(string name) => RunAsync(name, hasTerminals: true);

    [FactNeeding(Needs.Namespaces, "ip", "curl", "script")]
    public Task Interactive_tutorial_also_works_without_a_terminal() => RunAsync("permazen.md", hasTerminals: false);

    [FactNeeding(Needs.Namespaces, "ip", "curl", "script")]
    public Task The_guide_to_securing_a_cluster_works() => RunAsync("../operations/secure.md", hasTerminals: false);

    private static async Task RunAsync(string name, bool hasTerminals)
    {
        var page = TourPage.Parse(await File.ReadAllLinesAsync(Path.Combine(Folder, name)));
        using var run = new TourRun();

        var code = await run.RunAsync(page, hasTerminals);

        Assert.True(code == 0, $"{name}:\n{run.Output}");
        Assert.Equal([.. page.Commands.Select(command => $"{command.Line}"), TourScript.Done], run.Reached);
    }

    [Fact]
    public void A_tutorial_page_exists_for_each_of_balsa_EASC_Permazen_and_raftdb()
    {
        string[] expected = ["balsa.md", "easc.md", "permazen.md", "raftdb.md"];

        Assert.Equal(expected, expected.Intersect(Names));
    }
}
