using System.Runtime.Versioning;
using System.Text.Json;
using Quorate.Cli.Platform;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Processes;

/// <summary>Real processes whose system calls fail. The faults are injected by strace, which needs no root.</summary>
[SupportedOSPlatform("linux")]
[Trait("Tier", "System")]
public sealed class DiskFaultProcessTests : IDisposable
{
    private readonly TempFolder _directory = new();
    private readonly int _clients = Ports.Take();
    private readonly int _peers = Ports.Take();

    [TheoryNeeding(Needs.Linux, "strace")]
    [InlineData("snapshot save", false)]
    [InlineData("snapshot save", true)]
    [InlineData("kvsave", false)]
    [InlineData("kvsave", true)]
    public async Task Save_with_a_failed_fsync_fails_and_keeps_the_existing_file(string command, bool ofDirectory)
    {
        var path = Path.Combine(_directory, "saved");
        await File.WriteAllTextAsync(path, "earlier");
        var node = new RealNode();
        await node.InitializeAsync();
        try
        {
            await node.RunAsync("put", "a", "1");
            string[] line = command == "kvsave" ? ["shell", "-c", $"kvsave {path}"] : ["snapshot", "save", path];
            string[] only = ofDirectory ? ["-P", _directory] : [];

            using var save = QuorateProcess.StartTraced(
                [.. Inject("fsync", "EIO"), "-y", .. only], [.. line, "--endpoints", node.Endpoint]);

            Assert.NotEqual(0, await save.AwaitExitAsync());
            var injected = Assert.Single(save.Output.Split('\n'), text => text.Contains("fsync("));
            Assert.Contains(ofDirectory ? $"{_directory}>" : ".part>", injected);
            Assert.Matches("(was not saved|cannot be written): Input/output error", save.Output);
            Assert.Equal([path], Directory.GetFiles(_directory));
            Assert.Equal("earlier", await File.ReadAllTextAsync(path));
        }
        finally
        {
            await node.DisposeAsync();
        }
    }

    [FactNeeding(Needs.Linux)]
    public async Task Directory_is_locked_even_if_dotnet_file_locking_is_disabled()
    {
        (string, string)[] disabled = [("DOTNET_SYSTEM_IO_DISABLEFILELOCKING", "1")];
        using var node = QuorateProcess.StartWith(disabled, ServeLine(_clients, _peers));
        node.AwaitLine("became leader");

        using var second = QuorateProcess.StartWith(disabled, ServeLine(Ports.Take(), Ports.Take()));
        second.AwaitLine($"{_directory} is in use by process {node.Pid} ");
        Assert.Equal(1, await second.AwaitExitAsync());

        using var reset = QuorateProcess.StartWith(disabled, "reset", "--data-dir", _directory, "--yes");
        Assert.Equal(1, await reset.AwaitExitAsync());
        Assert.Contains("stop the node first", reset.Output);
    }

    [FactNeeding(Needs.Linux, "strace")]
    public async Task Startup_fails_if_the_data_directory_cannot_be_locked()
    {
        using var node = QuorateProcess.StartTraced(Inject("flock", "ENOLCK"), ServeLine(_clients, _peers));

        node.AwaitLine($"Cannot lock {_directory}/lock: No locks available. ");
        Assert.Equal(1, await node.AwaitExitAsync());
        Assert.Equal(["lock"], Directory.GetFileSystemEntries(_directory).Select(Path.GetFileName));
    }

    [FactNeeding(Needs.Linux, "strace")]
    public async Task Data_stays_readable_after_a_direct_io_failure_and_a_restart_on_a_full_disk()
    {
        using var calls = new NodeCalls();

        // Fail the log thread's third write to the WAL. Startup also writes to the WAL twice, but on another thread,
        // and strace counts each thread's calls separately.
        string[] rejectDirectWrite =
            [.. Inject("pwrite64", "EINVAL:when=3"), "-P", $"{_directory}/wal/0000000000000001.wal"];
        using (var node = QuorateProcess.StartTraced(rejectDirectWrite, ServeLine(_clients, _peers)))
        {
            Assert.Equal("OK\n", (await CallAsync("put", "first", "1", "--wait", "20s")).Out);
            Assert.Contains("O_DIRECT failed: Invalid argument", node.AwaitLine("Direct I/O is unavailable"));
            Assert.Equal("OK\n", (await CallAsync("put", "last", "2")).Out);
            using var status = JsonDocument.Parse(await calls.GetAsync(_clients, "/status"));
            Posix.Signal(status.RootElement.GetProperty("pid").GetInt32(), Posix.Sigkill);
            await node.AwaitExitAsync();
        }

        using var full = QuorateProcess.StartTraced(Inject("pwrite64,pwritev", "ENOSPC"), ServeLine(_clients, _peers));

        full.AwaitLine("No space left on the disk");
        await calls.GetAsync(_clients, "/key/last");
        Assert.Equal("first\n1\nlast\n2\n", (await CallAsync("get", "first", "z")).Out);
        Assert.Contains("is full", (await CallAsync("put", "more", "3")).Error);
    }

    public void Dispose() => _directory.Dispose();

    private static string[] Inject(string calls, string error) =>
        [$"--trace={calls}", $"--inject={calls}:error={error}"];

    private string[] ServeLine(int clients, int peers) =>
    [
        "serve", "--data-dir", _directory,
        "--listen-client-urls", $"http://127.0.0.1:{clients}", "--listen-peer-urls", $"http://127.0.0.1:{peers}",
    ];

    private Task<TestRun> CallAsync(params string[] words) =>
        TestRun.AgainstAsync($"127.0.0.1:{_clients}", words);
}
