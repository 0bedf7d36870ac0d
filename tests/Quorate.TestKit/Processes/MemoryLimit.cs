using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Quorate.TestKit;

/// <summary>
/// A memory cgroup for the processes that a script starts, as a child of the script's own cgroup. The parent's settings
/// are never changed, so cgroup v2 works only where the parent already enables the memory controller for its children.
/// </summary>
public sealed class MemoryLimit : IDisposable
{
    private readonly string _path;
    private readonly bool _isV1;

    private MemoryLimit(string path, bool isV1) => (_path, _isV1) = (path, isV1);

    /// <summary>How many of its processes the kernel has killed for lack of memory.</summary>
    public long OomKills => Sum(Path.Combine(_path, _isV1 ? "memory.oom_control" : "memory.events"), "oom_kill");

    /// <summary>Creates the cgroup, or returns null if this system does not allow it.</summary>
    public static MemoryLimit? TryCreate(string name, long bytes)
    {
        var own = File.ReadLines("/proc/self/cgroup").Select(line => line.Split(':', 3)).ToList();
        var v1 = own.Find(fields => fields[1] == "memory");
        var parent = v1 is not null ? "/sys/fs/cgroup/memory" + v1[2]
            : "/sys/fs/cgroup" + own.Find(fields => fields[0] == "0")?[2];
        if (!File.Exists(Path.Combine(parent, "cgroup.procs")))
        {
            return null;
        }

        var limit = new MemoryLimit(Path.Combine(parent, $"quorate-{Environment.ProcessId}-{name}"), v1 is not null);
        try
        {
            Directory.CreateDirectory(limit._path);
            var memory = Path.Combine(limit._path, limit._isV1 ? "memory.limit_in_bytes" : "memory.max");
            File.WriteAllText(memory, $"{bytes}");
            var swap = Path.Combine(limit._path, limit._isV1 ? "memory.memsw.limit_in_bytes" : "memory.swap.max");
            if (File.Exists(swap))
            {
                File.WriteAllText(swap, limit._isV1 ? $"{bytes}" : "0");
            }

            return limit;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            limit.Dispose();
            return null;
        }
    }

    /// <summary>A process's anonymous memory in bytes, resident or swapped out; 0 once it has exited.</summary>
    public static long AnonymousBytes(Process process) => process.HasExited ? 0 : AnonymousBytes(process.Id);

    /// <inheritdoc cref="AnonymousBytes(Process)"/>
    public static long AnonymousBytes(int pid)
    {
        try
        {
            return 1024 * Sum($"/proc/{pid}/status", "RssAnon:", "VmSwap:");
        }
        catch (IOException)
        {
            return 0;
        }
    }

    /// <summary>Evicts the clean pages of a directory's files from the page cache.</summary>
    public static void EvictFromPageCache(string directory)
    {
        const int dontNeed = 4;
        foreach (var path in Directory.EnumerateFiles(directory, "*", SearchOption.AllDirectories))
        {
            // Call open(2) directly. File.OpenHandle takes an advisory lock, which would conflict with the node's
            // locks.
            using var file = new SafeFileHandle(Open(path, flags: 0), ownsHandle: true);
            if (File.Exists(path) && Advise(file, offset: 0, length: 0, dontNeed) is not 0 and var error)
            {
                throw new IOException($"posix_fadvise failed for {path} with error {error}.");
            }
        }
    }

    /// <summary>Wraps a build's command line so that its process starts inside this cgroup.</summary>
    public Build Apply(Build build) =>
        new(["sh", "-c", """echo $$ >"$0" && exec "$@" """, Path.Combine(_path, "cgroup.procs"), .. build.Command]);

    /// <summary>Removes the cgroup. Its processes must have exited.</summary>
    public void Dispose()
    {
        if (Directory.Exists(_path))
        {
            Directory.Delete(_path);
        }
    }

    private static long Sum(string file, params string[] names) => File.ReadLines(file)
        .Select(line => line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries))
        .Where(words => names.Contains(words[0]))
        .Sum(words => long.Parse(words[1], CultureInfo.InvariantCulture));

    [DllImport("libc", EntryPoint = "open")]
    private static extern int Open(string path, int flags);

    [DllImport("libc", EntryPoint = "posix_fadvise")]
    private static extern int Advise(SafeFileHandle file, long offset, long length, int advice);
}
