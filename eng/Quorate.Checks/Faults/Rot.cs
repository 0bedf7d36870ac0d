using System.Diagnostics;
using System.Globalization;
using System.Text;

namespace Quorate.Checks;

/// <summary>
/// Damages each kind of data file, once while the node runs and once while it is stopped. In a cluster under load, the
/// node must recover all data. If it was running, it is killed after the damage, because many files are read only at
/// startup. A single-node cluster must repair the files whose content it still has in memory, report any other damage,
/// and never return a wrong value.
/// </summary>
internal sealed class Rot(CheckContext context) : ICheck
{
    private const string Segments = "snapshots*/*.seg";
    private const string MarkedKey = "marked";
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    // The kinds of damage to inject. A negative offset counts back from the end of the written data. A node need not
    // report damage to files that startup does not need, such as the log before the newest snapshot.
    private static readonly Kind[] Kinds =
    [
        new("log, oldest segment", "wal*/*.wal", (path, _) => Flip(path, 4096 + 200))
        {
            IsOldest = true, BytesMin = 4297,
        },
        new("log, newest entries", "wal*/*.wal", (path, _) => Flip(path, -50_000)) { BytesMin = 50_000 },
        new("log, slots", "wal*/slots", (path, _) => Flip(path, 20)),
        new("identity", "identity", (path, _) => Flip(path, 20)),
        new("peers", "peers*", (path, _) => Flip(path, 20)),
        new("snapshot root", "snapshots*/*.snap", (path, _) => Flip(path, -100)) { IsInMemory = true },
        new("segment index", Segments, (path, _) => Flip(path, -1)) { IsInMemory = true, IsCorrected = true },
        new("segment value", Segments, (path, value) => Flip(path, Find(path, value))) { IsValue = true },
        new("segment truncated", Segments, (path, _) => Truncate(path)),
        new("segment missing", Segments, (path, _) => File.Delete(path)) { IsInMemory = true },
    ];

    private readonly List<(Kind Kind, bool IsRunning)> _cases = SelectCases(context.Text("--only", ""));
    private readonly int _connections = context.Number("--connections", 8);
    private readonly int _snapshotCount = context.Size(2000, whenShort: 400);
    private readonly bool _skipsLone = context.Switch("--cluster");
    private readonly bool _skipsCluster = context.Switch("--lone");

    public Task<string?> FindSkipReasonAsync() => Prerequisites.UnixAsync();

    public async Task<bool> RunAsync() =>
        (_skipsCluster || await RunClusterAsync()) & (_skipsLone || await RunLoneAsync());

    private static List<(Kind Kind, bool IsRunning)> SelectCases(string only) =>
        Array.FindAll(Kinds, kind => kind.Name.Contains(only, StringComparison.Ordinal)) is { Length: > 0 } kinds
            ? [.. from kind in kinds from isRunning in (bool[])[true, false] select (kind, isRunning)]
            : throw new ArgumentException($"--only accepts {string.Join("; ", Kinds.Select(kind => kind.Name))}.");

    private async Task<bool> RunClusterAsync()
    {
        await using var cluster = context.NewCluster(nodes: 3);
        cluster.Flags = ["--snapshot-count", $"{_snapshotCount}", "--scrub-interval", "10s"];
        await cluster.StartAllAsync();
        var writers = new Writers(cluster, _connections, "write");
        return await context.RunStepsAsync(
            cluster, [writers, new Registers(cluster)],
            [
                new("write several snapshots", () => writers.WaitForMoreAsync(5 * _snapshotCount)),
                .. _cases.Select(one => new Step(
                    $"{one.Kind.Name}, on a {(one.IsRunning ? "running" : "stopped")} member",
                    () => DamageMemberAsync(cluster, writers, one.Kind, one.IsRunning))),
            ]);
    }

    private async Task DamageMemberAsync(Cluster cluster, Writers writers, Kind kind, bool isRunning)
    {
        var leader = await cluster.WaitForLeaderAsync(Patience);
        var hurt = cluster.Nodes.First(node => node != leader);
        var value = await MarkAsync(cluster, leader);
        if (kind.Pattern == Segments)
        {
            // Wait until a finished checkpoint contains the value to damage. A segment file of an unfinished checkpoint
            // is useless for this check, because the node deletes it on shutdown.
            var marked = (await cluster.WaitForStatusAsync(leader)).Commit;
            await Cluster.WaitAsync("checkpoint", Patience, () => hurt.HasCheckpoint(marked));
        }

        await Cluster.WaitAsync(kind.Name, Patience, () => Choose(hurt, kind, value) is not null);
        var (logged, moment) = (hurt.ReadLog().Count, Stopwatch.GetTimestamp());
        if (!isRunning)
        {
            await hurt.StopAsync();
        }

        await DamageAsync(hurt, kind, value);
        if (isRunning)
        {
            await writers.WaitForMoreAsync(3 * _snapshotCount / 2);
            await ReadAsync(cluster, hurt, value);
            await hurt.KillAsync();
        }

        var clock = Stopwatch.StartNew();
        cluster.Start(hurt);
        await cluster.WaitForCaughtUpAsync(hurt, leader, Patience);
        await Cluster.WaitAsync("repair", Patience, () => ReadAsync(cluster, hurt, value));
        var after = clock.Elapsed;
        await writers.WaitForMoreAsync(_snapshotCount / 2);
        var status = await cluster.Client.StatusAsync(hurt.Url);
        Console.WriteLine($"{status?.Damaged} damaged files; caught up in {after.TotalSeconds:F1} s; "
            + $"gap of {writers.LongestGapSince(moment).TotalMilliseconds:F0} ms; "
            + $"logged {FindReport(hurt, logged) ?? "nothing"}");
        writers.ForgetTimes();
    }

    // Runs the single-node cases, each on its own copy of a data directory with several segments. The cases run in
    // parallel, because each waits half a minute for the background scrubber to verify the files.
    private async Task<bool> RunLoneAsync()
    {
        await using var origin = NewLone(0);
        var node = await origin.StartAllAsync();
        var value = await MarkAsync(origin, node);
        var marked = (await origin.WaitForStatusAsync(node)).Applied;
        var writers = new Writers(origin, _connections, "write");
        writers.Start();
        await origin.WriteUntilTrimmedAsync(node, marked, Patience);

        // Wait until the first WAL segment is deleted. Until then, the node could recover from the damage by replaying
        // the whole log.
        await Cluster.WaitAsync("removal of the first WAL segment", Patience, () =>
            node.FindFiles("wal/0000000000000001.wal").Count == 0);
        await writers.StopAsync();
        await StopAfterCheckpointAsync(origin);

        var rows = await Task.WhenAll(_cases
            .Where(static one => one.Kind.Pattern.StartsWith("snapshots", StringComparison.Ordinal))
            .Select(async (one, number) =>
            {
                await using var lone = NewLone(number + 1);
                Directory.GetParent(lone.Nodes[0].Data)!.Create();
                await Checkout.RunAsync("cp", "-a", node.Data, lone.Nodes[0].Data);
                var (result, isGood) = await DamageLoneAsync(lone, one.Kind, one.IsRunning, value, writers);
                return (IsGood: isGood, Text: $"| {one.Kind.Name} | {(one.IsRunning ? "running" : "stopped")} "
                    + $"| {(isGood ? "" : "WRONG: ")}{result} | {FindReport(lone.Nodes[0], 0) ?? "nothing"} |");
            }));
        Console.WriteLine("| file | lone node was | after a restart it | its log |\n|---|---|---|---|");
        Console.WriteLine(string.Join('\n', rows.Select(static row => row.Text)));
        return rows.All(static row => row.IsGood);

        Cluster NewLone(int number)
        {
            var lone = context.NewCluster(nodes: 1, $"lone-{number}", portOffset: 30 + (2 * number));
            lone.Flags = ["--snapshot-count", "2000", "--scrub-interval", "10s"];
            return lone;
        }
    }

    // Stops the node once a checkpoint covers all applied entries. Otherwise the node might write a checkpoint after
    // its next startup, which would replace the file that the check has damaged.
    private static async Task StopAfterCheckpointAsync(Cluster lone)
    {
        var node = lone.Nodes[0];
        var applied = (await lone.WaitForStatusAsync(node)).Applied;
        await lone.StopAllAsync();
        lone.Flags = ["--snapshot-count", "1"];
        await lone.StartAllAsync();
        await Cluster.WaitAsync("checkpoint", Patience, () => node.HasCheckpoint(applied));
        await lone.StopAllAsync();
    }

    private async Task<(string Result, bool IsGood)> DamageLoneAsync(
        Cluster lone, Kind kind, bool isRunning, string value, Writers writers)
    {
        var node = lone.Nodes[0];
        if (isRunning)
        {
            await lone.StartAllAsync();
        }

        var damaged = await DamageAsync(node, kind, value);
        if (isRunning)
        {
            if (!await EndsInTimeAsync(WaitForReportAsync(node, kind, value, damaged)))
            {
                return ("had not noticed", false);
            }

            await Cluster.WaitAsync($"repair of {kind.Name}", Patience, () => !kind.IsInMemory || HasRepaired(node));
            await node.StopAsync();
        }

        var logged = isRunning ? node.ReadLog().Count : 0;
        var process = lone.Start(node);
        await Cluster.WaitAsync("startup or exit", Patience, async () =>
            !node.IsRunning || await lone.Client.StatusAsync(node.Url) is { IsLeader: true });
        if (!node.IsRunning)
        {
            await process.AwaitExitAsync();
            var mustStart = kind.IsValue || kind.IsCorrected || (isRunning && kind.IsInMemory);
            return ("exits", FindReport(node, logged) is not null && !mustStart);
        }

        var lost = (await Checker.FindLostAsync(lone, writers.List.TakeLast(500))).Count;
        if (await ReadAsync(lone, node, value))
        {
            return (lost == 0 ? "has everything" : $"has lost {lost} keys", lost == 0 && !kind.IsValue);
        }

        value = await MarkAsync(lone, node);
        await lone.Client.CompactAsync(node.Url);
        return ("serves the other keys; the damaged one can be overwritten",
            lost == 0 && kind.IsValue && await ReadAsync(lone, node, value));
    }

    // Waits until the node logs the damage. A new checkpoint may replace a damaged .snap file before the background
    // scrubber reads it. In that case, this method damages the new file too. The new file has the same name if no entry
    // was applied in between, so it is also detected by its write time.
    private static Task WaitForReportAsync(ClusterNode node, Kind kind, string value, string damaged)
    {
        var damagedAt = File.GetLastWriteTimeUtc(damaged);
        return Cluster.WaitAsync("report", Patience, async () =>
        {
            var isReplaced = kind.Pattern != Segments
                && (string.CompareOrdinal(Choose(node, kind, value), damaged) > 0
                    || (new FileInfo(damaged) is { Exists: true } file && file.LastWriteTimeUtc != damagedAt));
            var isReported = FindReport(node, 0) is not null;
            if (isReplaced && !isReported)
            {
                damaged = await DamageAsync(node, kind, value);
                damagedAt = File.GetLastWriteTimeUtc(damaged);
            }

            return isReported;
        });
    }

    // Puts a unique value and returns it, so that the check can search the data files for it.
    private async Task<string> MarkAsync(Cluster cluster, ClusterNode node)
    {
        var value = $"{Guid.NewGuid()}";
        await Cluster.WaitAsync("marked value", Patience, async () =>
            await cluster.Client.PutAsync(node.Url, MarkedKey, value) == Outcome.Acknowledged);
        return value;
    }

    // Returns whether the read succeeded. A wrong value fails the check.
    private static async Task<bool> ReadAsync(Cluster cluster, ClusterNode node, string value)
    {
        try
        {
            var found = await cluster.Client.GetAsync(node.Url, MarkedKey);
            return found == value ? true : throw new InvalidDataException($"{node.Name} returned {found} for {value}.");
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            return false;
        }
    }

    // Damages a file and returns its path. Retries if the chosen file disappears, because a running node may replace a
    // file at any time.
    private static async Task<string> DamageAsync(ClusterNode node, Kind kind, string value)
    {
        string? path = null;
        await Cluster.WaitAsync(kind.Name, Patience, () =>
        {
            try
            {
                path = Choose(node, kind, value);
                if (path is not null)
                {
                    kind.Damage(path, value);
                }

                return path is not null;
            }
            catch (IOException e) when (IsDeleted(e))
            {
                return false;
            }
        });
        return path!;
    }

    private static string? Choose(ClusterNode node, Kind kind, string value)
    {
        try
        {
            var files = node.FindFiles(kind.Pattern).Select(static file => file.FullName)
                .GroupBy(path => GenerationOf(node, path)).MaxBy(static generation => generation.Key)?
                .Order(StringComparer.Ordinal).ToList() ?? [];
            return kind.Pattern == Segments ? files.FindLast(path => Find(path, value) >= 0)
                : kind.IsOldest ? files.Find(path => WrittenBytes(path) >= kind.BytesMin)
                : files.FindLast(path => WrittenBytes(path) >= kind.BytesMin);
        }
        catch (IOException e) when (IsDeleted(e))
        {
            return null;
        }
    }

    // Whether a read failed because the node is deleting the file. That includes an unexpected end of file, because a
    // node truncates a large file in steps before deleting it.
    private static bool IsDeleted(IOException e) => e is FileNotFoundException or EndOfStreamException;

    private static string? FindReport(ClusterNode node, int skipped) =>
        node.ReadLog().Skip(skipped).FirstOrDefault(static line => line.Contains("damage", StringComparison.Ordinal));

    private static bool HasRepaired(ClusterNode node) => node.ReadLog()
        .SkipWhile(static line => !line.Contains("damage", StringComparison.Ordinal))
        .Any(static line => line.Contains("Saved a snapshot", StringComparison.Ordinal));

    // Returns the generation number in a path: 1 for "wal", 2 for "wal-2". A member that restarts with an empty log
    // keeps its old files and starts a new generation.
    private static int GenerationOf(ClusterNode node, string path)
    {
        var first = Path.GetRelativePath(node.Data, path).Split('/')[0];
        return int.TryParse(first.Split('-')[^1], CultureInfo.InvariantCulture, out var generation) ? generation : 1;
    }

    private static FileStream Open(string path) => new(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);

    private static byte[] ReadAll(string path)
    {
        using var file = Open(path);
        var bytes = new byte[file.Length];
        file.ReadExactly(bytes);
        return bytes;
    }

    internal static int Find(string path, string value) =>
        ReadAll(path).AsSpan().IndexOf(Encoding.ASCII.GetBytes(value));

    // Returns the file's length without trailing zeros, because WAL segments are preallocated with zeros.
    private static long WrittenBytes(string path) => ReadAll(path).AsSpan().LastIndexOfAnyExcept((byte)0) + 1;

    internal static void Flip(string path, long offset)
    {
        using var file = Open(path);
        file.Position = offset = offset >= 0 ? offset : WrittenBytes(path) + offset;
        var old = file.ReadByte();
        file.Position = offset;
        file.WriteByte((byte)(old ^ 1));
    }

    private static void Truncate(string path)
    {
        using var file = Open(path);
        file.SetLength(file.Length / 2);
    }

    private static async Task<bool> EndsInTimeAsync(Task wait)
    {
        try
        {
            await wait;
            return true;
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    /// <summary>
    /// A way to damage a file. <c>Damage</c> receives the file's path and the value that <c>MarkAsync</c> wrote.
    /// </summary>
    private sealed record Kind(string Name, string Pattern, Action<string, string> Damage)
    {
        public bool IsOldest { get; init; }

        public long BytesMin { get; init; } = 21;

        /// <summary>Whether a running node can rewrite the file from memory, or from its open handle.</summary>
        public bool IsInMemory { get; init; }

        /// <summary>Whether the node corrects this damage at startup.</summary>
        public bool IsCorrected { get; init; }

        public bool IsValue { get; init; }
    }
}
