using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Processes;

/// <summary>Commands that depend on the directory, signals and redirections that a real shell gives them.</summary>
[Trait("Tier", "System")]
public sealed class ShellScriptProcessTests(RealNode node) : IClassFixture<RealNode>
{
    [TheoryNeeding(Needs.Linux, "bash")]
    [InlineData("echo 'echo wrong' >date; chmod +x date; q lock a -- date +right", 0, "^right$")]
    [InlineData("echo 'echo ran $1' >job; chmod +x job; q lock a -- ./job it", 0, "^ran it$")]
    [InlineData("echo true >job; chmod +x job; q lock a -- job", 1, "not found in PATH; put ./ before")]
    [InlineData("q lock a -- sh -c 'kill -PIPE $$'", 141, "^$")]
    [InlineData("q lock a -- sh -c 'sleep 600 & echo $!' >pid 2>&1; kill $(cat pid)", 0, "^$")]
    [InlineData("q put k v >/dev/full", 1, "^error: cannot write to standard output: No space.*$")]
    [InlineData("q --help >/dev/full", 1, "^error: cannot write to standard output: No space.*$")]
    public async Task Script_has_the_expected_result(string script, int exitCode, string output)
    {
        const string setup = """cd "$0"; program=("$@"); q() { "${program[@]}" "$@"; }""";
        using var folder = new TempFolder();

        using var shell = new ChildProcess(
            ["bash", "-ec", $"{setup}\n{script}", folder, .. QuorateProcess.Command],
            [("ETCDCTL_ENDPOINTS", node.Endpoint), ("ETCDCTL_DIAL_TIMEOUT", "1m"), ("ETCDCTL_COMMAND_TIMEOUT", "1m")]);
        var actual = await shell.AwaitExitAsync(TimeSpan.FromMinutes(2));

        Assert.Matches(output, shell.Output);
        Assert.Equal(exitCode, actual);
    }
}
