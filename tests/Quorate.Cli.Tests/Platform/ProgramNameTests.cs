using Quorate.Cli.Platform;
using Quorate.Cli.Tests.Fakes;
using Quorate.Cli.Text;

namespace Quorate.Cli.Tests.Platform;

/// <summary>Suggested commands use the program name that the user typed, never the build output path.</summary>
public sealed class ProgramNameTests : IDisposable
{
    private readonly TempFolder _clone = new();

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
    public void Program_name_of_an_installed_dll_is_dotnet_followed_by_the_dll_path() => Assert.Equal(
        $"dotnet {ShellLine.Quoted(Path.Combine("/opt/quorate", "quorate.dll"))}",
        ProgramName.Of("dotnet", "/opt/quorate", _clone));

    [Fact]
    public void Program_name_in_a_git_clone_is_the_path_of_the_launcher_script()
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
    public void Program_name_defaults_to_quorate_if_there_is_no_launcher_script()
    {
        File.Delete(Path.Combine(_clone, Script));

        Assert.Equal("quorate", ProgramName.Of("dotnet", Build, _clone));
    }

    [Fact]
    public async Task Suggested_commands_use_the_program_name_that_the_user_typed()
    {
        var nobody = Ports.TakeAddress();

        var run = await TestRun.OfAsync(["get", "a", "--endpoints", nobody], called: "./quorate");
        var wrong = await TestRun.OfAsync(["get"], called: "./quorate");

        Assert.Contains("see `./quorate dev --help`", run.Error);
        Assert.Contains("(see ./quorate get --help)", wrong.Error);
    }

    public void Dispose() => _clone.Dispose();
}
