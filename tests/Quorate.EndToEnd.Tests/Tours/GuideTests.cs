using System.Runtime.Versioning;

namespace Quorate.EndToEnd.Tests.Tours;

/// <summary>The commands in the manual's <c>console</c> blocks print what those blocks show.</summary>
[SupportedOSPlatform("linux")]
public sealed class GuideTests
{
    private static readonly string Folder = Path.Combine(Checkout.Root, "docs");

    public static TheoryData<string> Guides =>
    [
        .. Directory.EnumerateFiles(Folder, "*.md", SearchOption.AllDirectories)
            .Where(file => File.ReadAllText(file).Contains(GuidePage.Opening, StringComparison.Ordinal))
            .Select(file => Path.GetRelativePath(Folder, file))
            .Order(StringComparer.Ordinal),
    ];

    [TheoryNeeding(Needs.Namespaces, "ip", "curl", "script")]
    [MemberData(nameof(Guides))]
    public async Task Guide_shows_the_real_output_of_its_commands(string name)
    {
        var page = GuidePage.Parse(await File.ReadAllLinesAsync(Path.Combine(Folder, name)));
        using var run = new TourRun();

        var code = await run.RunAsync(page);

        Assert.True(code == 0, $"{name}:\n{run.Output}");
        Assert.Equal([.. page.Commands.Select(command => $"{command.Line}"), TourScript.Done], run.Reached);
    }

    [TheoryNeeding(Needs.Namespaces, "ip", "script")]
    [InlineData(true, "$ echo 'a   (b)' 7", "a (b) 9")]
    [InlineData(true, "$ seq 4", "1", "...", "4")]
    [InlineData(true, "$ echo error: no; false", "error: no")]
    [InlineData(false, "$ echo ab", "a.")]
    [InlineData(false, "$ seq 2", "1")]
    [InlineData(false, "$ echo unexpected")]
    [InlineData(false, "$ echo yes; false", "yes")]
    [InlineData(false, "$ echo error: no", "error: no")]
    public async Task A_block_passes_only_with_the_output_and_result_that_it_shows(bool passes, params string[] block)
    {
        string[] ownNode = ["```console in=node", "$ echo quorate dev", "quorate dev", "```"];
        using var run = new TourRun();

        var code = await run.RunAsync(GuidePage.Parse([.. ownNode, "```console varies=9", .. block, "```"]));

        Assert.True(passes == (code == 0), run.Output);
        Assert.Contains("6", run.Reached);
    }
}
