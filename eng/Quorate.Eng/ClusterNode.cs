using System.Diagnostics;
using System.Globalization;

namespace Quorate.Eng;

/// <summary>One real node: a process, its directory, and its log beside it.</summary>
public sealed class ClusterNode(
    string name, int clientPort, int peerPort, string folder, Build build, string scheme = "http")
{
    private readonly string _log = Path.Combine(folder, name + ".log");
    private Process? _process;

    public string Name { get; } = name;

    public int ClientPort { get; } = clientPort;

    public string Url { get; } = $"{scheme}://127.0.0.1:{clientPort}";

    public string PeerUrl { get; } = $"{scheme}://127.0.0.1:{peerPort}";

    /// <summary>Where it listens for members, if a relay stands at <see cref="PeerUrl"/>.</summary>
    public string? ListenPeerUrl { get; set; }

    /// <summary>The node's data directory.</summary>
    public string Data { get; } = Path.Combine(folder, name);

    /// <summary>What it runs from its next start on.</summary>
    public Build Build { get; set; } = build;

    public bool IsRunning => _process is { HasExited: false };

    /// <summary>Starts it with its own name, directory and addresses, and more flags.</summary>
    public void Start(IEnumerable<string> more)
    {
        string[] arguments =
        [
            "--name", Name, "--data-dir", Data,
            "--listen-client-urls", Url, "--advertise-client-urls", Url,
            "--listen-peer-urls", ListenPeerUrl ?? PeerUrl, "--initial-advertise-peer-urls", PeerUrl, .. more,
        ];

        // The shell only opens the log and then becomes the build's command, which becomes the node: one process id.
        const string script = """log=$1; shift; exec "$@" </dev/null >>"$log" 2>&1""";
        _process = Process.Start("sh", ["-c", script, "sh", _log, .. Build.Command, .. arguments]);
    }

    /// <summary>kill -9.</summary>
    public void Kill() => _process?.Kill();

    /// <summary>SIGSTOP: it does nothing until <see cref="ContinueAsync"/>, and its connections stay.</summary>
    public Task PauseAsync() => SignalAsync("-STOP");

    /// <summary>SIGCONT.</summary>
    public Task ContinueAsync() => SignalAsync("-CONT");

    /// <summary>SIGTERM, then waits; false if it had to be killed or did not end with 0.</summary>
    public async Task<bool> StopAsync()
    {
        if (_process is null || _process.HasExited)
        {
            return true;
        }

        await SignalAsync("-TERM");
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        await _process.WaitForExitAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!_process.HasExited)
        {
            _process.Kill();
            return false;
        }

        return _process.ExitCode == 0;
    }

    private Task SignalAsync(string signal) =>
        Checkout.RunAsync("kill", signal, _process!.Id.ToString(CultureInfo.InvariantCulture));

    public Task WaitForEndAsync() => _process?.WaitForExitAsync() ?? Task.CompletedTask;

    /// <summary>Processor time so far, in user and kernel mode.</summary>
    public TimeSpan ProcessorTime
    {
        get
        {
            _process!.Refresh();
            return _process.TotalProcessorTime;
        }
    }

    /// <summary>Resident memory in bytes.</summary>
    public long ResidentBytes
    {
        get
        {
            _process!.Refresh();
            return _process.WorkingSet64;
        }
    }

    /// <summary>Bytes that it has handed to the system to be written to a disk so far, as Linux counts them.</summary>
    public long WrittenBytes => long.Parse(
        File.ReadLines($"/proc/{_process!.Id}/io").Select(line => line.Split(' '))
            .First(words => words[0] == "write_bytes:")[1],
        CultureInfo.InvariantCulture);

    /// <summary>Anonymous memory in bytes, resident or swapped out; 0 if it is not running.</summary>
    public long AnonymousBytes => _process is null ? 0 : MemoryLimit.AnonymousBytes(_process);

    /// <summary>The size of the WAL, Quorate's or etcd's.</summary>
    public long LogBytes => SizeOf(Path.Combine(Data, "wal")) + SizeOf(Path.Combine(Data, "member", "wal"));

    /// <summary>Bytes that the whole data directory takes on disk.</summary>
    public long DataBytes => SizeOf(Data);

    /// <summary>Files of the data directory, as in <c>wal*/*.wal</c>; <c>*</c> for all, also in folders.</summary>
    public IReadOnlyList<FileInfo> FindFiles(string pattern)
    {
        var data = new DirectoryInfo(Data);
        var (folder, name) = (Path.GetDirectoryName(pattern), Path.GetFileName(pattern));
        return pattern == "*" ? [.. data.EnumerateFiles("*", SearchOption.AllDirectories)]
            : string.IsNullOrEmpty(folder) ? [.. data.EnumerateFiles(name)]
            : [.. data.EnumerateDirectories(folder).SelectMany(below => below.EnumerateFiles(name))];
    }

    /// <summary>The lines that it has logged so far, over all its starts.</summary>
    public IReadOnlyList<string> ReadLog() => File.ReadAllLines(_log);

    // A running node may delete a file after it was listed.
    private static long SizeOf(string path) => new DirectoryInfo(path) is { Exists: true } directory
        ? directory.EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Exists ? file.Length : 0)
        : 0;
}
