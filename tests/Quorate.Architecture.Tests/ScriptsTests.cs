namespace Quorate.Architecture.Tests;

/// <summary>
/// Building the solution does not compile the scripts in <c>eng</c>, so errors in them would go unnoticed. Each script
/// must therefore only call into the Quorate.Checks project.
/// </summary>
public sealed class ScriptsTests
{
    // This script has its own code, because it must run without building the solution. CI runs it.
    private static readonly string[] Standalone = ["eng/package.cs"];

    [Fact]
    public void Each_eng_script_only_runs_the_Checks_command_of_the_same_name()
    {
        var commands = Repository.Read("eng/Quorate.Checks/Commands.cs");
        var scripts = Repository.FilesUnder(".cs", "eng").Where(file => file.Split('/').Length == 2);

        Assert.All(scripts.Except(Standalone), script =>
        {
            var name = Path.GetFileNameWithoutExtension(script);
            string[] expected =
            [
                "#:project Quorate.Checks/Quorate.Checks.csproj",
                "#:property PublishAot=false",
                $"""return await Quorate.Checks.Commands.RunAsync(["{name}", .. args]);""",
            ];
            Assert.Equal(expected, Repository.Lines(script));
            Assert.Contains($"new(\"{name}\", ", commands);
        });
    }
}
