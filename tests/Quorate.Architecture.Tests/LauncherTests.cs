namespace Quorate.Architecture.Tests;

/// <summary>The <c>./quorate</c> launcher, run with a fake dotnet that counts builds.</summary>
[Trait("Tier", "System")]
public sealed class LauncherTests : IDisposable
{
    private readonly LauncherRoom _room = new();

    [FactNeeding(Needs.Unix)]
    public async Task Launcher_builds_only_once_and_passes_its_arguments_to_the_program()
    {
        var first = await _room.StartAsync("dev", "two words");
        var second = await _room.StartAsync("status");

        Assert.Equal((0, "ran dev|two words|"), (first.ExitCode, first.Output));
        Assert.Equal((0, "ran status|"), (second.ExitCode, second.Output));
        Assert.Equal(1, _room.Builds);
    }

    [FactNeeding(Needs.Unix)]
    public async Task Launcher_reports_progress_without_a_terminal_and_only_while_it_builds()
    {
        var first = await _room.StartAsync();
        var second = await _room.StartAsync();

        Assert.Contains("quorate: built Quorate.Raft\n", first.Errors);
        Assert.Empty(second.Errors);
    }

    [FactNeeding(Needs.Unix)]
    public async Task Launcher_rebuilds_after_source_changes_unless_a_cached_build_matches()
    {
        await _room.StartAsync();
        _room.Write("src/Quorate.Cli/Program.cs", "// other");
        await _room.StartAsync();
        _room.Write("src/Quorate.Raft/New.cs", "// new");
        await _room.StartAsync();
        File.Delete(Path.Combine(_room.Folder, "src/Quorate.Raft/New.cs"));
        await _room.StartAsync();

        // Deleting New.cs restored the sources of the second build, so the fourth launch reused that build.
        Assert.Equal(3, _room.Builds);
    }

    [FactNeeding(Needs.Unix)]
    public async Task Build_output_does_not_trigger_a_rebuild()
    {
        await _room.StartAsync();
        _room.Write("src/Quorate.Cli/obj/made.cs", "// made");
        await _room.StartAsync();

        Assert.Equal(1, _room.Builds);
    }

    [FactNeeding(Needs.Unix)]
    public async Task Concurrent_launches_share_one_build()
    {
        var runs = await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => _room.StartAsync("x")));

        Assert.All(runs, run => Assert.Equal((0, "ran x|"), (run.ExitCode, run.Output)));
        Assert.Equal(1, _room.Builds);
    }

    [FactNeeding(Needs.Unix)]
    public async Task A_failed_build_prints_its_errors_and_is_retried_at_the_next_launch()
    {
        _room.Write("fail", "error CS1002: ; expected");
        var failed = await _room.StartAsync();
        File.Delete(Path.Combine(_room.Folder, "fail"));
        var worked = await _room.StartAsync();

        Assert.Equal(1, failed.ExitCode);
        Assert.Contains("error CS1002: ; expected", failed.Errors);
        Assert.Contains("quorate: the build failed", failed.Errors);
        Assert.Equal(0, worked.ExitCode);
    }

    [FactNeeding(Needs.Unix)]
    public async Task Error_names_the_required_sdk_if_the_installed_one_is_too_old()
    {
        _room.Write("old", "A compatible .NET SDK was not found.");
        var run = await _room.StartAsync();

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("needs the .NET SDK 10.0 or newer", run.Errors);
        Assert.Contains("A compatible .NET SDK was not found.", run.Errors);
    }

    [FactNeeding(Needs.Unix)]
    public async Task Launcher_reports_an_error_if_dotnet_is_not_in_the_path()
    {
        _room.RemoveDotnet();
        var run = await _room.StartAsync();

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("no 'dotnet' in PATH", run.Errors);
    }

    [TheoryNeeding(Needs.Unix)]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("/nowhere")]
    public async Task Launcher_uses_a_home_directory_in_the_checkout_if_the_user_has_none(string? home)
    {
        _room.Home = home;
        var run = await _room.StartAsync();

        Assert.Equal(0, run.ExitCode);
        Assert.Equal(Path.Combine(_room.Folder, "artifacts/home"), _room.Read("home").Trim());
    }

    [FactNeeding(Needs.Unix)]
    public async Task Launcher_works_through_a_symbolic_link_from_another_directory()
    {
        var link = Path.Combine(_room.Folder, "somewhere");
        File.CreateSymbolicLink(link, "./quorate");
        var run = await _room.StartThroughAsync(link, Path.GetTempPath(), "x");

        Assert.Equal((0, "ran x|"), (run.ExitCode, run.Output));
    }

    public void Dispose() => _room.Dispose();
}
