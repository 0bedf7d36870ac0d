using System.Globalization;

namespace Quorate.TestKit;

/// <summary>A node that runs as a separate process, with its data directory and log file.</summary>
public sealed class ClusterNode(
    string name, int clientPort, int peerPort, string folder, Build build, string scheme = "http")
{
    private readonly string _log = Path.Combine(folder, name + ".log");
    private readonly List<string> _earlierLines = [];
    private volatile ChildProcess? _process;

    public string Name { get; } = name;

    public int ClientPort { get; } = clientPort;

    public string Url { get; } = $"{scheme}://127.0.0.1:{clientPort}";

    public string PeerUrl { get; set; } = $"{scheme}://127.0.0.1:{peerPort}";

    /// <summary>
    /// The URL on which the node listens for peers when a test proxy listens on <see cref="PeerUrl"/> in its place.
    /// </summary>
    public string? ListenPeerUrl { get; set; }

    /// <summary>A wildcard URL on which the node listens instead of <see cref="Url"/>.</summary>
    public string? ListenClientUrl { get; set; }

    /// <summary>The client URL that the node advertises instead of <see cref="Url"/>.</summary>
    public string? AdvertisedUrl { get; set; }

    /// <summary>The node's data directory.</summary>
    public string Data { get; } = Path.Combine(folder, name);

    /// <summary>The build to run at the next start.</summary>
    public Build Build { get; set; } = build;

    public bool IsRunning => _process is { IsRunning: true };

    /// <summary>The id of the process that was started last.</summary>
    public int Pid { get; private set; }

    /// <summary>How often the running node was killed or paused.</summary>
    public int Faults { get; private set; }

    /// <summary>Starts the node with flags for its name, directory and addresses, plus the given flags.</summary>
    public ChildProcess Start(IEnumerable<string> more)
    {
        string[] arguments =
        [
            "--name", Name, "--data-dir", Data,
            "--listen-client-urls", ListenClientUrl ?? Url, "--advertise-client-urls", AdvertisedUrl ?? Url,
            "--listen-peer-urls", ListenPeerUrl ?? PeerUrl, "--initial-advertise-peer-urls", PeerUrl, .. more,
        ];

        ReleaseProcess();
        Directory.CreateDirectory(folder);
        _process = new ChildProcess([.. Build.Command, .. arguments], logFile: _log);
        Pid = _process.Pid;
        return _process;
    }

    /// <summary>Kills the node, like <c>kill -9</c>.</summary>
    public void Kill()
    {
        Faults += IsRunning ? 1 : 0;
        Terminate();
    }

    /// <summary>Kills the node and waits until it has exited.</summary>
    public Task KillAsync()
    {
        Kill();
        return WaitForEndAsync();
    }

    /// <summary>
    /// Sends SIGSTOP. The node is suspended until <see cref="Continue"/>, and its connections stay open.
    /// </summary>
    public void Pause()
    {
        Faults++;
        _process!.Signal(OperatingSystem.IsLinux() ? 19 : 17);
    }

    /// <summary>Resumes a paused node with SIGCONT.</summary>
    public void Continue() => _process!.Signal(OperatingSystem.IsLinux() ? 18 : 19);

    /// <summary>Sends SIGTERM and waits. Returns false if it had to be killed or did not exit with 0.</summary>
    public async Task<bool> StopAsync()
    {
        if (_process is not { IsRunning: true } process)
        {
            return true;
        }

        try
        {
            return await process.StopAsync(TimeSpan.FromSeconds(20)) == 0;
        }
        catch (TimeoutException)
        {
            Terminate();
            await WaitForEndAsync();
            return false;
        }
    }

    /// <summary>Waits until the node has exited and its log is complete.</summary>
    public Task WaitForEndAsync() => _process?.WaitForEndAsync() ?? Task.CompletedTask;

    /// <summary>Processor time so far, in user and kernel mode.</summary>
    /// <exception cref="InvalidOperationException">The node has exited. The message has the end of its log.</exception>
    public TimeSpan ProcessorTime
    {
        get
        {
            if (!_process!.IsRunning)
            {
                _process.Process.WaitForExit();
                throw new InvalidOperationException(
                    $"{Name} ({string.Join(' ', Build.Command)}) exited with code {_process.Process.ExitCode}:\n"
                    + string.Join('\n', _process.Lines.TakeLast(50)));
            }

            _process.Process.Refresh();
            return _process.Process.TotalProcessorTime;
        }
    }

    /// <summary>Resident memory in bytes.</summary>
    public long ResidentBytes
    {
        get
        {
            _process!.Process.Refresh();
            return _process.Process.WorkingSet64;
        }
    }

    /// <summary>The bytes that the node has written to disk so far. Only Linux counts them.</summary>
    public long WrittenBytes => ReadIoCounter("write_bytes:");

    /// <summary>The bytes that it has written with system calls, to a tmpfs too. Sockets do not count.</summary>
    public long FileWriteBytes => ReadIoCounter("wchar:");

    /// <summary>The bytes that it has read with system calls, from the page cache too; 0 except on Linux.</summary>
    public long ReadBytes => ReadIoCounter("rchar:");

    /// <summary>Anonymous memory in bytes, resident or swapped out; 0 if it is not running.</summary>
    public long AnonymousBytes => _process is null ? 0 : MemoryLimit.AnonymousBytes(_process.Process);

    /// <summary>The size of the WAL, Quorate's or etcd's.</summary>
    public long LogBytes => SizeOf(Path.Combine(Data, "wal")) + SizeOf(Path.Combine(Data, "member", "wal"));

    /// <summary>Bytes that the whole data directory takes on disk.</summary>
    public long DataBytes => SizeOf(Data);

    /// <summary>
    /// Finds the files in the data directory that match a pattern such as <c>wal*/*.wal</c>. The pattern <c>*</c>
    /// returns all files recursively.
    /// </summary>
    public IReadOnlyList<FileInfo> FindFiles(string pattern)
    {
        var data = new DirectoryInfo(Data);
        var (folder, name) = (Path.GetDirectoryName(pattern), Path.GetFileName(pattern));
        return pattern == "*" ? [.. data.EnumerateFiles("*", SearchOption.AllDirectories)]
            : string.IsNullOrEmpty(folder) ? [.. data.EnumerateFiles(name)]
            : [.. data.EnumerateDirectories(folder).SelectMany(below => below.EnumerateFiles(name))];
    }

    /// <summary>
    /// Whether a completed checkpoint includes this log index. It checks only the .snap files, because segment files
    /// exist before their checkpoint is complete.
    /// </summary>
    public bool HasCheckpoint(long index) =>
        FindFiles("snapshots*/*.snap").Any(root => Convert.ToInt64(root.Name[..16], 16) >= index);

    /// <summary>The lines that the node has logged so far, including those before any restart.</summary>
    public IReadOnlyList<string> ReadLog() => [.. _earlierLines, .. _process?.Lines ?? []];

    /// <summary>Kills the node to clean up, which does not count as a fault.</summary>
    internal void Terminate() => _process?.Kill();

    internal void ReleaseProcess()
    {
        var process = _process;
        _process = null;
        try
        {
            process?.Dispose();
        }
        finally
        {
            _earlierLines.AddRange(process?.Lines ?? []);
        }
    }

    // Sums the file sizes in a directory, skipping files that the running node deletes after they are listed.
    private static long SizeOf(string path) => new DirectoryInfo(path) is { Exists: true } directory
        ? directory.EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Exists ? file.Length : 0)
        : 0;

    private long ReadIoCounter(string name) => !OperatingSystem.IsLinux() ? 0 : long.Parse(
        File.ReadLines($"/proc/{_process!.Pid}/io").Select(line => line.Split(' ')).First(words => words[0] == name)[1],
        CultureInfo.InvariantCulture);
}
