#:project Quorate.Eng/Quorate.Eng.csproj
#:property PublishAot=false
// Damages each kind of file of a node, once while it runs and once while it is stopped.
//
//   dotnet run eng/rot.cs -- [--build PATH] [--connections 8] [--port-base 25090] [--only NAME] [--cluster | --lone]
//
// A member of a cluster under load must come back with everything. It is killed after damage while it runs, since many
// files are read only at startup. A lone node must repair what it still has in memory, never return a wrong value, and
// otherwise name the damage. PATH is an executable, a build or a checkout. Exit code: 0 every case ended as it must;
// 1 one did not; 2 invalid options.

using System.Diagnostics;
using System.Globalization;
using System.Text;
using Quorate.Eng;

if (!Arguments.TryRead(
    args,
    "rot",
    given => (
        Build: given.Text("--build", ""),
        Connections: given.Number("--connections", 8),
        Ports: given.Number("--port-base", 25_090),
        Only: given.Text("--only", ""),
        SkipsLone: given.Switch("--cluster"),
        SkipsCluster: given.Switch("--lone")),
    out var options))
{
    return 2;
}

const string Segments = "snapshots*/*.seg";
const string MarkedKey = "marked";
var patience = TimeSpan.FromMinutes(2);
string[] flags = ["--snapshot-count", "2000"];

// A negative offset counts from the end of what is written. Files that startup does not need, such as the log below
// the newest snapshot, may be damaged without a report.
Kind[] kinds =
[
    new("log, oldest segment", "wal*/*.wal", (path, _) => Flip(path, 4096 + 200)) { IsOldest = true, BytesMin = 4297 },
    new("log, newest entries", "wal*/*.wal", (path, _) => Flip(path, -50_000)) { BytesMin = 50_000 },
    new("log, slots", "wal*/slots", (path, _) => Flip(path, 20)),
    new("identity", "identity", (path, _) => Flip(path, 20)),
    new("peers", "peers*", (path, _) => Flip(path, 20)),
    new("snapshot root", "snapshots*/*.snap", (path, _) => Flip(path, -100)) { IsInMemory = true },
    new("segment index", Segments, (path, _) => Flip(path, -1)) { IsInMemory = true },
    new("segment value", Segments, (path, value) => Flip(path, Find(path, value))) { IsValue = true },
    new("segment truncated", Segments, (path, _) => Truncate(path)),
    new("segment missing", Segments, (path, _) => File.Delete(path)) { IsInMemory = true },
];
var cases = (from kind in kinds
             where kind.Name.Contains(options.Only, StringComparison.Ordinal)
             from isRunning in new[] { true, false }
             select (Kind: kind, IsRunning: isRunning)).ToList();

var build = await Build.AtOrOfThisCheckoutAsync(options.Build);
var folder = Checkout.NewFolder("rot");
var good = (options.SkipsCluster || await RunClusterAsync()) & (options.SkipsLone || await RunLoneAsync());
if (good)
{
    Directory.Delete(folder, recursive: true);
}
else
{
    Console.WriteLine($"The nodes' logs and directories are in {folder}.");
}

return good ? 0 : 1;

async Task<bool> RunClusterAsync()
{
    await using var cluster = new Cluster(folder, options.Ports, nodes: 3, build) { Flags = flags };
    await cluster.StartAllAsync();
    var writers = new Writers(cluster, options.Connections, "write");
    writers.Start();
    await UnderLoadAsync(writers, writes: 10_000);

    var areBack = true;
    Console.WriteLine("| file | member was | damaged files | its log | caught up after, s | gap of writes, ms |");
    Console.WriteLine("|---|---|---|---|---|---|");
    foreach (var (kind, isRunning) in cases)
    {
        areBack &= await DamageMemberAsync(cluster, writers, kind, isRunning);
    }

    await writers.StopAsync();
    var lost = await Checker.FindLostAsync(cluster, writers.List);
    var agree = await cluster.HashesAgreeAsync(patience);
    Console.WriteLine($"\n{writers.Counts}; {lost.Count:N0} lost; hashes {(agree ? "equal" : "DIFFERENT")}\n");
    return areBack && agree && lost.Count == 0;
}

async Task<bool> DamageMemberAsync(Cluster cluster, Writers writers, Kind kind, bool isRunning)
{
    var leader = await cluster.WaitForLeaderAsync(patience);
    var hurt = cluster.Nodes.First(node => node != leader);
    var value = await MarkAsync(cluster, leader);
    await Cluster.WaitAsync(kind.Name, patience, () => Task.FromResult(Choose(hurt, kind, value) is not null));
    var (logged, moment) = (hurt.ReadLog().Count, Stopwatch.GetTimestamp());
    if (!isRunning)
    {
        await hurt.StopAsync();
    }

    await DamageAsync(hurt, kind, value);
    if (isRunning)
    {
        await UnderLoadAsync(writers, writes: 3000);
        await ReadAsync(cluster, hurt, value);
        hurt.Kill();
        await hurt.WaitForEndAsync();
    }

    var clock = Stopwatch.StartNew();
    cluster.Start(hurt);
    var isBack = await EndsInTimeAsync(cluster.WaitForCaughtUpAsync(hurt, leader, patience))
        && await EndsInTimeAsync(Cluster.WaitAsync("repair", patience, () => ReadAsync(cluster, hurt, value)));
    var after = clock.Elapsed;
    await UnderLoadAsync(writers, writes: 1000);
    var status = await cluster.Client.StatusAsync(hurt.Url);
    Console.WriteLine(
        $"| {kind.Name} | {(isRunning ? "running" : "stopped")} | {status?.Damaged} "
        + $"| {FindReport(hurt, logged) ?? "nothing"} | {(isBack ? $"{after.TotalSeconds:F1}" : "NEVER")} "
        + $"| {writers.LongestGapSince(moment).TotalMilliseconds:F0} |");
    writers.ForgetTimes();
    return isBack;
}

// Each case gets a copy of one directory with several segments. They run at the same time, because the scrubber takes
// half a minute to get to the files.
async Task<bool> RunLoneAsync()
{
    await using var origin = NewLone(0);
    var node = await origin.StartAllAsync();
    var value = await MarkAsync(origin, node);
    var marked = (await origin.Client.StatusAsync(node.Url))!.Applied;
    var writers = new Writers(origin, options.Connections, "write");
    writers.Start();
    await origin.WriteUntilTrimmedAsync(node, marked, patience);
    await writers.StopAsync();
    await origin.StopAllAsync();

    var rows = await Task.WhenAll(cases
        .Where(static one => one.Kind.Pattern.StartsWith("snapshots", StringComparison.Ordinal))
        .Select(async (one, number) =>
        {
            await using var lone = NewLone(number + 1);
            await Checkout.RunAsync("cp", "-a", node.Data, lone.Nodes[0].Data);
            var (result, isGood) = await DamageLoneAsync(lone, one.Kind, one.IsRunning, value, writers);
            return (IsGood: isGood, Text: $"| {one.Kind.Name} | {(one.IsRunning ? "running" : "stopped")} "
                + $"| {(isGood ? "" : "WRONG: ")}{result} | {FindReport(lone.Nodes[0], 0) ?? "nothing"} |");
        }));
    Console.WriteLine("| file | lone node was | after a restart it | its log |\n|---|---|---|---|");
    Console.WriteLine(string.Join('\n', rows.Select(static row => row.Text)));
    return rows.All(static row => row.IsGood);

    Cluster NewLone(int number) => new(
        Directory.CreateDirectory(Path.Combine(folder, $"lone-{number}")).FullName, options.Ports + 30 + (2 * number),
        nodes: 1, build)
    {
        Flags = flags,
    };
}

async Task<(string Result, bool IsGood)> DamageLoneAsync(
    Cluster lone, Kind kind, bool isRunning, string value, Writers writers)
{
    var node = lone.Nodes[0];
    if (isRunning)
    {
        await lone.StartAllAsync();

        // Startup may be followed by a checkpoint, which would replace the damaged file.
        await Task.Delay(TimeSpan.FromSeconds(5));
    }

    await DamageAsync(node, kind, value);
    if (isRunning)
    {
        if (!await EndsInTimeAsync(
            Cluster.WaitAsync("report", patience, () => Task.FromResult(FindReport(node, 0) is not null))))
        {
            return ("had not noticed", false);
        }

        await Task.Delay(TimeSpan.FromSeconds(5));
        await node.StopAsync();
    }

    var logged = isRunning ? node.ReadLog().Count : 0;
    lone.Start(node);
    await Cluster.WaitAsync("startup or exit", patience, async () =>
        !node.IsRunning || await lone.Client.StatusAsync(node.Url) is { IsLeader: true });
    if (!node.IsRunning)
    {
        return ("exits", FindReport(node, logged) is not null && !kind.IsValue && !(isRunning && kind.IsInMemory));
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

// Writes a value that can be found in the files.
async Task<string> MarkAsync(Cluster cluster, ClusterNode node)
{
    var value = $"{Guid.NewGuid()}";
    await Cluster.WaitAsync("marked value", patience, async () =>
        await cluster.Client.PutAsync(node.Url, MarkedKey, value) == Outcome.Acknowledged);
    return value;
}

// Returns whether the read succeeded. A wrong value ends the script.
static async Task<bool> ReadAsync(Cluster cluster, ClusterNode node, string value)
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

// A running node may replace a file at any time.
Task DamageAsync(ClusterNode node, Kind kind, string value) => Cluster.WaitAsync($"{kind.Name} file", patience, () =>
{
    try
    {
        var path = Choose(node, kind, value);
        if (path is not null)
        {
            kind.Damage(path, value);
        }

        return Task.FromResult(path is not null);
    }
    catch (FileNotFoundException)
    {
        return Task.FromResult(false);
    }
});

static string? Choose(ClusterNode node, Kind kind, string value)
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
    catch (FileNotFoundException)
    {
        return null;
    }
}

static string? FindReport(ClusterNode node, int skipped) =>
    node.ReadLog().Skip(skipped).FirstOrDefault(static line => line.Contains("damage", StringComparison.Ordinal));

// A member that has restarted with an empty log keeps its old files, and writes beside them: wal, then wal-2.
static int GenerationOf(ClusterNode node, string path)
{
    var first = Path.GetRelativePath(node.Data, path).Split('/')[0];
    return int.TryParse(first.Split('-')[^1], CultureInfo.InvariantCulture, out var generation) ? generation : 1;
}

static FileStream Open(string path) => new(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);

static byte[] ReadAll(string path)
{
    using var file = Open(path);
    var bytes = new byte[file.Length];
    file.ReadExactly(bytes);
    return bytes;
}

static int Find(string path, string value) => ReadAll(path).AsSpan().IndexOf(Encoding.ASCII.GetBytes(value));

// WAL segments are preallocated with zeros.
static long WrittenBytes(string path) => ReadAll(path).AsSpan().LastIndexOfAnyExcept((byte)0) + 1;

static void Flip(string path, long offset)
{
    using var file = Open(path);
    file.Position = offset = offset >= 0 ? offset : WrittenBytes(path) + offset;
    var old = file.ReadByte();
    file.Position = offset;
    file.WriteByte((byte)(old ^ 1));
}

static void Truncate(string path)
{
    using var file = Open(path);
    file.SetLength(file.Length / 2);
}

async Task UnderLoadAsync(Writers writers, int writes)
{
    var wanted = writers.Acknowledged + writes;
    await Cluster.WaitAsync("progress of writes", patience, () => Task.FromResult(writers.Acknowledged >= wanted));
}

static async Task<bool> EndsInTimeAsync(Task wait)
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

/// <summary>A way to damage a file. The action gets its path and the marked value.</summary>
internal sealed record Kind(string Name, string Pattern, Action<string, string> Damage)
{
    public bool IsOldest { get; init; }

    public long BytesMin { get; init; } = 21;

    /// <summary>Whether a running node can rewrite the file from memory, or from its open handle.</summary>
    public bool IsInMemory { get; init; }

    public bool IsValue { get; init; }
}
