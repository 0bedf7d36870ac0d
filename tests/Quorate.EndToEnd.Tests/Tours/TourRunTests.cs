using System.Runtime.Versioning;

namespace Quorate.EndToEnd.Tests.Tours;

/// <summary>
/// Tests the tour runner, which runs the shell commands on a documentation page and checks their output.
/// </summary>
[SupportedOSPlatform("linux")]
public sealed class TourRunTests
{
    [FactNeeding(Needs.Namespaces, "ip")]
    public async Task Wrong_output_is_reported_with_its_line()
    {
        var (code, run) = await RunAsync("# Title", "", "```sh", "true", "echo no  # yes", "echo never", "```");

        Assert.Equal(1, code);
        Assert.Contains("line 5: printed 'no'", run.Output, StringComparison.Ordinal);
        Assert.Equal(["4", "5"], run.Reached);
    }

    [FactNeeding(Needs.Namespaces, "ip")]
    public async Task Failing_command_fails_the_page_and_later_commands_are_not_run()
    {
        var (code, run) = await RunAsync("```sh", "false", "echo never", "```");

        Assert.Equal(1, code);
        Assert.Contains("line 2: ended with 1", run.Output, StringComparison.Ordinal);
        Assert.Equal(["2"], run.Reached);
    }

    [FactNeeding(Needs.Namespaces, "ip")]
    public async Task Code_blocks_share_shell_state_and_resolve_the_host_names_that_the_page_declares()
    {
        var (code, run) = await RunAsync(
            "```hosts", "127.0.0.3 third", "```", "text", "```sh", "a=1", "cat >file <<'END'", "x  # y", "END", "```",
            "```sh", "echo $a \\", "  $(cat file)  # 1 x # y", "getent hosts third | tr -s ' '  # 127.0.0.3 third",
            "```");

        Assert.True(code == 0, run.Output);
        Assert.Equal(["6", "7", "12", "14", TourScript.Done], run.Reached);
    }

    [FactNeeding(Needs.Namespaces, "ip", "flock", "setsid")]
    public async Task Process_in_another_session_ends_with_the_page()
    {
        using var folder = new TempFolder();
        var (lockFile, started) = (Path.Combine(folder, "lock"), Path.Combine(folder, "started"));

        var (code, run) = await RunAsync(
            "```sh", $"mkfifo '{started}'",
            $"setsid --fork flock '{lockFile}' sh -c 'echo >\"$0\"; exec sleep 60' '{started}'", $"cat '{started}'",
            $"! flock --nonblock '{lockFile}' true", "```");

        Assert.True(code == 0, run.Output);
        using var next = new ChildProcess(["flock", "--nonblock", lockFile, "true"]);
        Assert.Equal(0, await next.AwaitExitAsync(TimeSpan.FromMinutes(1)));
    }

    [Theory]
    [InlineData("no command", "text")]
    [InlineData("line 1: a block is marked", "```", "echo", "```")]
    [InlineData("line 2: a block is marked", "", "```bash", "echo", "```")]
    [InlineData("line 1: the block does not end", "```sh", "echo")]
    [InlineData("line 2: the command does not end", "```sh", "echo \\", "```")]
    [InlineData("line 2: the command does not end", "```sh", "cat <<'END'", "x", "```")]
    public void Page_with_missing_or_malformed_code_blocks_is_rejected(string words, params string[] lines)
    {
        var fault = Assert.Throws<FormatException>(() => TourPage.Parse(lines));

        Assert.Contains(words, fault.Message, StringComparison.Ordinal);
    }

    private static async Task<(int Code, TourRun Run)> RunAsync(params string[] lines)
    {
        using var run = new TourRun();
        return (await run.RunAsync(TourPage.Parse(lines)), run);
    }
}
