using System.Diagnostics;
using System.Globalization;
using Quorate.TestKit;

namespace Quorate.Instructions;

/// <summary>Runs nodes under callgrind and controls their counters. It keeps its files in the given folder.</summary>
internal sealed class Callgrind(string folder)
{
    /// <summary>Without it, the runtime would reserve more address space than valgrind allows.</summary>
    public const string HeapLimit = "DOTNET_GCHeapHardLimit=80000000";

    private static readonly string[] Variables =
    [
        // The number of threads must not depend on the machine, and waiting threads must not spin.
        "DOTNET_PROCESSOR_COUNT=2", "DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0", "DOTNET_Lock_SpinCount=0",

        // Collections are rare with 256 MiB for generation 0, and run on the allocating thread.
        "DOTNET_GCgen0size=10000000", "DOTNET_GCGen0MaxBudget=10000000", "DOTNET_gcConcurrent=0", HeapLimit,

        // Callgrind counts each byte of "rep movsb" and "rep stosb" as an instruction, so glibc must not use them.
        "GLIBC_TUNABLES=glibc.cpu.x86_rep_movsb_threshold=0x40000000:glibc.cpu.x86_rep_stosb_threshold=0x40000000",
    ];

    // The offsets in the executable of the runtime's two counters of allocated bytes, for small and large objects.
    private long[] _allocationCounters = [];

    private string Executable => Path.Combine(folder, "quorate");

    private string ClockFile => Path.Combine(folder, "clock");

    private string VgdbPrefix => $"--vgdb-prefix={folder}/vgdb";

    /// <summary>
    /// Copies an executable, links the copy to a file that has only its symbols, and returns that file. Valgrind 3.19
    /// fails on the compiler's debug sections.
    /// </summary>
    public static async Task<string> CopyWithSymbolsAsync(string executable, string copy)
    {
        var symbolFile = $"{copy}.symbols";
        await Checkout.RunAsync("objcopy", "--remove-section=.gnu_debuglink", executable, copy);
        await Checkout.RunAsync("objcopy", "--strip-debug", $"{executable}.dbg", symbolFile);
        await Checkout.RunAsync("objcopy", $"--add-gnu-debuglink={symbolFile}", copy);
        return symbolFile;
    }

    /// <summary>Returns a build that runs a native executable under callgrind, at first without counting.</summary>
    public async Task<Build> PrepareAsync(string executable)
    {
        var library = Path.Combine(folder, "slow-clock.so");
        var symbolFile = await CopyWithSymbolsAsync(executable, Executable);
        var symbols = (await Checkout.RunAsync("nm", symbolFile)).Split('\n');
        _allocationCounters = [FindCounter("total_alloc_bytes_soh"), FindCounter("total_alloc_bytes_uoh")];
        await Checkout.RunAsync(
            "gcc", "-O2", "-Wall", "-shared", "-fPIC", "-o", library, "bench/Quorate.Instructions/slow-clock.c");
        return new Build(
        [
            "env", .. Variables, $"LD_PRELOAD={library}", $"SLOW_CLOCK_FILE={ClockFile}",
            "valgrind", "--tool=callgrind", "--instr-atstart=no", VgdbPrefix,
            $"--callgrind-out-file={folder}/profile.%p",

            // Leave out the allocator's slow path, which clears memory and collects garbage. The order matters.
            "--toggle-collect=WKS::GCHeap::Alloc(*", "--collect-atstart=yes", Executable, "serve",
        ]);

        long FindCounter(string name) =>
            symbols.FirstOrDefault(line => line.Contains($"WKS7gc_heap21{name}")) is { } line
                ? Convert.ToInt64(line.Split(' ')[0], 16)
                : throw new InvalidDataException($"{executable}.dbg has no symbol for {name}.");
    }

    /// <summary>Gives a normal clock to the nodes that start next.</summary>
    public void ResetClock() => SlowClockFrom(long.MaxValue);

    /// <summary>Slows down the clock for the rest of the nodes' lives, and starts counting.</summary>
    public async Task StartAsync(IEnumerable<ClusterNode> nodes)
    {
        // On Linux a timestamp is the monotonic clock in nanoseconds. The margin keeps the clock from going back.
        SlowClockFrom(Stopwatch.GetTimestamp() + Stopwatch.Frequency);
        await Task.Delay(TimeSpan.FromSeconds(1));
        await Task.WhenAll(nodes.Select(node => SendAsync(node, "instrumentation", "on")));
    }

    public Task ZeroAsync(ClusterNode node) => SendAsync(node, "zero");

    /// <summary>Saves the profile since <see cref="ZeroAsync"/>, and returns its number of instructions.</summary>
    public async Task<long> DumpAsync(ClusterNode node, string profile)
    {
        const string totals = "totals:";
        await SendAsync(node, "dump");
        var dump = Directory.GetFiles(folder, $"profile.{node.Pid}.*").Single(IsDump);
        var lines = await File.ReadAllLinesAsync(dump);
        File.Delete(dump);

        // A call that began before the counters were zeroed is listed with a count of 0. That would make
        // callgrind_annotate add its cost to the caller's own.
        await File.WriteAllLinesAsync(profile, lines.Select(line => line.Replace("calls=0 ", "calls=1 ")));
        var line = lines.LastOrDefault(line => line.StartsWith(totals, StringComparison.Ordinal));
        return long.TryParse(line?[totals.Length..], CultureInfo.InvariantCulture, out var count) && count > 0
            ? count
            : throw new InvalidDataException($"{profile} has no instruction count.");

        // Callgrind also creates an empty file for the profile that it writes at exit.
        static bool IsDump(string file) => new FileInfo(file).Length > 0;
    }

    /// <summary>Reads the total from the node's memory, because a request for its metrics would allocate too.</summary>
    public long ReadAllocatedBytes(ClusterNode node)
    {
        var mapping = File.ReadLines($"/proc/{node.Pid}/maps")
            .First(line => line.EndsWith(Executable, StringComparison.Ordinal));
        var start = Convert.ToInt64(mapping.Split('-')[0], 16);
        using var memory = File.OpenHandle($"/proc/{node.Pid}/mem");
        var bytes = new byte[sizeof(long)];
        return _allocationCounters.Sum(offset => RandomAccess.Read(memory, bytes, start + offset) == bytes.Length
            ? BitConverter.ToInt64(bytes)
            : throw new IOException($"Failed to read the memory of {node.Name}."));
    }

    private async Task SendAsync(ClusterNode node, params string[] command)
    {
        using var vgdb = new ChildProcess(["vgdb", VgdbPrefix, $"--pid={node.Pid}", .. command]);
        if (await vgdb.AwaitExitAsync(CountedCluster.Timeout) != 0)
        {
            throw new InvalidOperationException($"vgdb {command[0]} failed for {node.Name}: {vgdb.Output}");
        }
    }

    // The nodes map this file, so it must not be truncated.
    private void SlowClockFrom(long timestamp)
    {
        using var file = File.OpenWrite(ClockFile);
        file.Write(BitConverter.GetBytes(timestamp));
    }
}
