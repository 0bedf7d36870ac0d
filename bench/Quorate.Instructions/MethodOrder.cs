using System.Globalization;
using Quorate.TestKit;

namespace Quorate.Instructions;

/// <summary>
/// Records which methods a node runs, so that the compiler can place them together; see
/// docs/adr/0048-method-order.md. It keeps its temporary files in the given folder.
/// </summary>
internal sealed class MethodOrder(string folder)
{
    public const string OrderFile = "eng/method-order.txt";

    /// <summary>The order file is outdated once it lacks this share of the methods that a node runs.</summary>
    public const int MissingPercentMax = 5;

    private const int Nodes = 3;
    private const int PortsPerNode = 10;

    private static string OrderPath => Path.Combine(Checkout.Root, OrderFile);

    /// <summary>Replaces the order file.</summary>
    public async Task RecordAsync(string executable)
    {
        var methods = await FindAsync(executable);
        await File.WriteAllLinesAsync(OrderPath, methods);
        Console.WriteLine($"Recorded {methods.Count:N0} methods in {OrderFile}. The next native build uses them.");
    }

    /// <summary>Reports how many methods the order file lacks. Returns false if it is outdated.</summary>
    public async Task<bool> CheckAsync(string executable)
    {
        var methods = await FindAsync(executable);
        var missing = methods.Except(await File.ReadAllLinesAsync(OrderPath)).Count();
        var isCurrent = missing * 100 <= methods.Count * MissingPercentMax;
        Console.WriteLine($"{OrderFile} lacks {missing:N0} of the {methods.Count:N0} methods that a node runs."
            + (isCurrent ? "" : " It is outdated: run `bench/instructions --method-order`, and commit it."));
        return isCurrent;
    }

    // Runs a plaintext cluster and a secure one under callgrind, and returns their methods in the order for the file.
    private async Task<List<string>> FindAsync(string executable)
    {
        var copy = Path.Combine(folder, "quorate");
        var symbolFile = await Callgrind.CopyWithSymbolsAsync(executable, copy);
        var build = new Build(
        [
            "env", Callgrind.HeapLimit, "valgrind", "--tool=callgrind", "--fair-sched=yes", "--separate-recs=1",
            "--compress-strings=no", $"--callgrind-out-file={folder}/profile.%p", copy, "serve",
        ]);
        var certificates = new Certificates(Build.At(executable), Path.Combine(folder, "certificates"));
        await RunClusterAsync("plaintext", build, certificates: null);
        await RunClusterAsync("tls", build, await certificates.IssueAsync());

        var calls = CountCalls(Directory.GetFiles(folder, "profile.*").SelectMany(File.ReadLines));
        var methods = (await ListManagedMethodsAsync(symbolFile)).Where(calls.ContainsKey).ToList();
        if (methods.Count == 0)
        {
            throw new InvalidDataException("The profiles name none of the executable's methods.");
        }

        // The methods that run for each request come first. Sorting by name keeps the file's changes small.
        return
        [
            .. methods.OrderByDescending(method => calls[method] >= TrainingLoad.Rounds)
                .ThenBy(method => method, StringComparer.Ordinal),
        ];
    }

    // In a profile, a line "cfn=NAME" names a called function, and the next line is "calls=COUNT POSITION".
    private static Dictionary<string, long> CountCalls(IEnumerable<string> lines)
    {
        Dictionary<string, long> calls = [];
        var callee = "";
        foreach (var line in lines)
        {
            switch (line.Split('=', 2))
            {
                case ["cfn", var name]:
                    callee = name;
                    break;
                case ["calls", var fields]:
                    var count = long.Parse(fields.Split(' ')[0], CultureInfo.InvariantCulture);
                    calls[callee] = calls.GetValueOrDefault(callee) + count;
                    break;
            }
        }

        return calls;
    }

    // The first column of this format is the name, and the last is the section.
    private static async Task<IEnumerable<string>> ListManagedMethodsAsync(string symbolFile) =>
        (await Checkout.RunAsync("nm", "--format=sysv", symbolFile)).Split('\n')
        .Where(line => line.EndsWith("|__managedcode", StringComparison.Ordinal))
        .Select(line => line.Split('|')[0].TrimEnd());

    private async Task RunClusterAsync(string name, Build build, Certificates? certificates)
    {
        Console.WriteLine($"Running the {name} cluster.");
        await using var cluster = new Cluster(
            Path.Combine(folder, name), Ports.TakeRow(Nodes * PortsPerNode), Nodes, build, certificates);

        // Valgrind makes the nodes too slow for the default timeout. The short run must also include checkpoints.
        cluster.Flags = ["--election-timeout", "5000", "--bcrypt-cost", "4", "--snapshot-count", "200"];
        var leader = await cluster.StartAllAsync(CountedCluster.Timeout);
        await cluster.WaitForHealthAsync(CountedCluster.Timeout);
        await TrainingLoad.RunAsync(cluster);

        // A node that has data starts differently from a new one.
        var follower = cluster.Nodes.First(node => node != leader);
        await StopAsync(follower);
        cluster.Start(follower);
        await cluster.WaitForHealthAsync(CountedCluster.Timeout);
        await Task.WhenAll(cluster.Nodes.Select(StopAsync));
    }

    private static async Task StopAsync(ClusterNode node)
    {
        var hasStopped = await node.StopAsync();
        if (!hasStopped)
        {
            throw new InvalidOperationException($"{node.Name} did not stop cleanly, so its profile may be missing.");
        }
    }
}
