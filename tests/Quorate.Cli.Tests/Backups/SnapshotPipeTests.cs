using Quorate.Cli.Tests.Fakes;
using Quorate.Cli.Tests.Processes;

namespace Quorate.Cli.Tests.Backups;

/// <summary>Snapshots through the pipes, links and redirections of a real shell.</summary>
[Trait("Tier", "System")]
public sealed class SnapshotPipeTests : IAsyncLifetime
{
    private readonly TempFolder _folder = new();
    private readonly RealNode _node = new();

    public async Task InitializeAsync()
    {
        await _node.InitializeAsync();
        await _node.RunAsync("put", "larger-than-a-pipe", new string('v', 1_200_000));
    }

    public async Task DisposeAsync()
    {
        await _node.DisposeAsync();
        _folder.Dispose();
    }

    [TheoryNeeding(Needs.Linux, "bash", "gzip")]
    [InlineData("snapshot save - --json | snapshot restore -")]
    [InlineData("ln -s /dev/stdout out; snapshot restore <(snapshot save out | gzip); test -L out")]
    [InlineData("mkfifo pipe; snapshot save pipe & snapshot restore pipe; wait $!; test -p pipe")]
    [InlineData("snapshot save >(cat >x); wait $!; snapshot restore - <x")]
    [InlineData("touch x; ln -s x link.gz; snapshot save link.gz; gzip -t <x; snapshot restore link.gz")]
    public async Task Snapshot_sent_through_a_pipe_can_be_restored(string script)
    {
        var (exitCode, output) = await RunAsync(script);

        Assert.Contains("Restored 1 key", output);
        Assert.Equal(0, exitCode);
        Assert.Empty(Directory.GetFiles(_folder, ".*"));
    }

    [TheoryNeeding(Needs.Linux, "bash", "gzip")]
    [InlineData("snapshot save - | head -c 1 >x", 5, "the reader closed the pipe")]
    [InlineData("snapshot save - >/dev/full", 5, "No space left")]
    [InlineData("snapshot save x.gz; head -c -100 x.gz | snapshot restore -", 1, "not a valid snapshot")]
    [InlineData("true | snapshot restore -", 1, "standard input is not a valid snapshot")]
    public async Task Incomplete_transfer_fails(string script, int expected, string message)
    {
        var (exitCode, output) = await RunAsync(script);

        Assert.Contains(message, output);
        Assert.Equal(expected, exitCode);
        Assert.Empty(Directory.GetDirectories(_folder));
    }

    [Fact]
    public async Task Snapshot_is_not_written_to_a_terminal()
    {
        var run = await TestRun.OfAsync(["snapshot", "save", "-", "--endpoints", _node.Endpoint], terminal: true);

        Assert.Equal((2, ""), (run.ExitCode, run.Out));
    }

    private async Task<(int ExitCode, string Output)> RunAsync(string script)
    {
        const string setup = """cd "$0"; program=("$@"); snapshot() { "${program[@]}" snapshot "$@"; }""";
        using var shell = new ChildProcess(
            ["bash", "-eo", "pipefail", "-c", $"{setup}\n{script}", _folder, .. QuorateProcess.Command],
            [("ETCDCTL_ENDPOINTS", _node.Endpoint), ("ETCDCTL_DIAL_TIMEOUT", "1m")]);
        return (await shell.AwaitExitAsync(TimeSpan.FromMinutes(2)), shell.Output);
    }
}
