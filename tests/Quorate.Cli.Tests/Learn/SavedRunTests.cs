using Quorate.Cli.Learn;
using Shared;

namespace Quorate.Cli.Tests.Learn;

/// <summary>
/// The files in the folder "saved" come from the first version of the lab, with every message and event of their runs.
/// Users have such files, so never regenerate them.
/// </summary>
public sealed class SavedRunTests
{
    [Theory]
    [InlineData("lesson")]
    [InlineData("lying-disk")]
    [InlineData("no-seed")]
    [InlineData("reads-and-timeout")]
    public void Saved_run_replays_as_it_was_recorded(string name)
    {
        var saved = File.ReadAllText(Path.Combine(Checkout.Root, $"tests/Quorate.Cli.Tests/Learn/saved/{name}.golden"));

        var opened = ScenarioFile.Parse(saved);

        // To continue a run, the page sends only its commands.
        var continued = ScenarioFile.Parse(string.Join('\n', Recorder.Record(opened).Commands));
        Assert.Equal(OutputOf(saved), OutputOf(opened.ToGolden()));
        Assert.Equal(OutputOf(saved), OutputOf(continued.ToGolden()));
    }

    private static string OutputOf(string file) =>
        file.ReplaceLineEndings("\n").Split($"\n{GoldenFile.Separator}\n")[1];
}
