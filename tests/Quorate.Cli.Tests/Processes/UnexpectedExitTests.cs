using Quorate.Cli.Platform;

namespace Quorate.Cli.Tests.Processes;

/// <summary>The test kit must not lose the exit of a node.</summary>
[Trait("Tier", "System")]
public sealed class UnexpectedExitTests : IDisposable
{
    private const int Sigabrt = 6;
    private readonly TempFolder _folder = new();

    [TheoryNeeding(Needs.Linux)]
    [InlineData(Sigabrt, 134, false)]
    [InlineData(Posix.Sigkill, 137, true)]
    [InlineData(Posix.Sigterm, 0, false)]
    public async Task Exit_of_a_node_fails_its_restart_or_disposal_and_keeps_the_evidence(
        int signal, int status, bool restarts)
    {
        await using var cluster = new TestKit.Cluster(_folder, Ports.TakeRow(10), nodes: 1, Build.UnderTest);
        var node = cluster.Nodes[0];
        cluster.Start(node).AwaitLine("ready to serve");

        await Checkout.RunAsync("sh", "-c", $"kill -{signal} {node.Pid}");
        await node.WaitForEndAsync();
        await node.KillAsync();

        var evidence = TakeEvidence(await Assert.ThrowsAsync<UnexpectedExitException>(
            () => restarts ? cluster.StartAllAsync() : cluster.DisposeAsync().AsTask()));
        Assert.Contains($"with status {status}: ", evidence);
        Assert.Contains($"serve --name n1 --data-dir {node.Data}", evidence);
        Assert.Contains("ready to serve", evidence);
    }

    [TheoryNeeding(Needs.Linux)]
    [InlineData("kill -SEGV $$", "with status 139")]
    [InlineData("sh -c 'kill -SEGV $$'; true", "Segmentation fault")]
    public async Task Crash_in_a_script_fails_the_test_even_if_the_script_was_expected_to_exit(
        string script, string expected)
    {
        var shell = new ChildProcess(["bash", "-c", $"ulimit -c 0; {script}"], [("LC_ALL", "C")]);

        await shell.AwaitExitAsync();

        Assert.Contains(expected, TakeEvidence(Assert.Throws<UnexpectedExitException>(shell.Dispose)));
    }

    public void Dispose() => _folder.Dispose();

    private static string TakeEvidence(UnexpectedExitException exit)
    {
        var evidence = File.ReadAllText(exit.LogFile);
        File.Delete(exit.LogFile);
        return evidence;
    }
}
