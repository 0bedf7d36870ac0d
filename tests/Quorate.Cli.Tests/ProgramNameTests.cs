using Quorate.Cli.Common;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests;

/// <summary>Suggested commands use the program name that the user typed, never the build output path.</summary>
public sealed class ProgramNameTests : IDisposable
{
    private readonly string _clone = Directory.CreateTempSubdirectory("quorate-clone-").FullName;

    public ProgramNameTests()
    {
        File.WriteAllText(Path.Combine(_clone, "Quorate.slnx"), "");
        File.WriteAllText(Path.Combine(_clone, Script), "");
    }

    private static string Script => OperatingSystem.IsWindows() ? "quorate.cmd" : "quorate";

    private string Build => Path.Combine(_clone, "src", "bin", "Debug", "net10.0") + Path.DirectorySeparatorChar;

    [Theory]
    [InlineData("quorate")]
    [InlineData("./quorate")]
    [InlineData("/opt/quorate-0.1/quorate")]
    public void Program_name_is_the_one_that_was_typed(string typed) =>
        Assert.Equal(typed, ProgramName.Of(typed, "/tmp/.net/", _clone));

    [Fact]
    public void Installed_assembly_is_named_with_its_dotnet_host() => Assert.Equal(
        $"dotnet {ShellLine.Quoted(Path.Combine("/opt/quorate", "quorate.dll"))}",
        ProgramName.Of("dotnet", "/opt/quorate", _clone));

    [Fact]
    public void Build_in_a_clone_is_named_by_its_launcher_script()
    {
        var here = Path.Combine(".", Script);
        var above = Path.Combine("..", Script);
        var far = Path.GetTempPath() + string.Concat(Enumerable.Repeat("a/", 50));

        Assert.Equal(here, ProgramName.Of("dotnet", Build, _clone));
        Assert.Equal(here, ProgramName.Of(Path.Combine(Build, "quorate"), Build, _clone));
        Assert.Equal(above, ProgramName.Of("dotnet", Build, Path.Combine(_clone, "src")));
        Assert.Equal(ShellLine.Quoted(Path.Combine(_clone, Script)), ProgramName.Of("dotnet", Build, far));
    }

    [Fact]
    public void Build_outside_a_clone_uses_the_default_name()
    {
        File.Delete(Path.Combine(_clone, Script));

        Assert.Equal("quorate", ProgramName.Of("dotnet", Build, _clone));
    }

    [Fact]
    public async Task Advice_names_the_program_as_it_was_called()
    {
        var nobody = FreePorts.TakeAddress();

        var run = await TestRun.OfAsync(["get", "a", "--endpoints", nobody], called: "./quorate");
        var wrong = await TestRun.OfAsync(["get"], called: "./quorate");

        Assert.Contains("start a node with `./quorate serve`", run.Error);
        Assert.Contains("(see ./quorate get --help)", wrong.Error);
    }

    public void Dispose() => Directory.Delete(_clone, recursive: true);
}
