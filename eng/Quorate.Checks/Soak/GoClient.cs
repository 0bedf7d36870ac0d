using System.Text.Json.Nodes;

namespace Quorate.Checks;

/// <summary>etcd's Go client, in <c>etcdctl</c>. It watches and renews a lease for the whole run, and writes.</summary>
internal sealed class GoClient(Tenant tenant, Deployment deployment)
{
    public const string Program = "etcdctl";

    public async Task StartAsync(Workloads workloads, Random seeds)
    {
        var lease = (long)(await RunAsync("lease", "grant", "30"))["ID"]!;
        workloads.Run($"{Program} watch", WatchAsync);
        workloads.Run($"{Program} lease keep-alive", async stop =>
        {
            using var process = Start("lease", "keep-alive", $"{lease:x}");
            await process.AwaitExitAsync(Timeout.InfiniteTimeSpan).WaitAsync(stop);
            throw new InvalidOperationException(process.Lines[^1]);
        });
        workloads.Repeat(Program, Program, 5, seeds, async stop =>
        {
            var revision = await tenant.AppendAsync(
                async (key, value) => (long)(await RunAsync("put", key, value))["header"]!["revision"]!);
            await Workloads.UntilAsync(() => tenant.RevisionOf(Program) >= revision, stop);
        });
    }

    // etcdctl asks the server to cancel its watch if the member has no leader. The watch may not end otherwise.
    private async Task WatchAsync(CancellationToken stop)
    {
        while (true)
        {
            using var process = Start("watch", "--prefix", tenant.Journal, $"--rev={tenant.RevisionOf(Program) + 1}");
            for (var read = 0; process.IsRunning; await Task.Delay(100, stop))
            {
                var lines = process.Lines;
                var changes = Responses(lines.Skip(read)).SelectMany(json => json["Events"] as JsonArray ?? []);
                foreach (var change in changes)
                {
                    tenant.OnEvent(Program, (long)change!["kv"]!["mod_revision"]!);
                }

                read = lines.Count;
            }

            await process.AwaitExitAsync();
            if (!process.Output.Contains("no leader", StringComparison.Ordinal))
            {
                throw new InvalidOperationException(string.Join('\n', process.Lines.TakeLast(3)));
            }
        }
    }

    // Skips the log lines, which are JSON too.
    private static IEnumerable<JsonNode> Responses(IEnumerable<string> lines) =>
        lines.Where(line => line.StartsWith('{')).Select(line => JsonNode.Parse(line)!)
            .Where(json => json["level"] is null);

    private async Task<JsonNode> RunAsync(params string[] arguments)
    {
        using var process = Start(arguments);
        return await process.AwaitExitAsync(Deployment.RecoveryLimit) == 0
            ? Responses(process.Lines).Single()
            : throw new Workloads.UnavailableException(process.Lines[^1]);
    }

    private ChildProcess Start(params string[] arguments) =>
        new([Program, .. deployment.ConnectionFlags, "--write-out=json", .. arguments], [("no_proxy", ".test")]);
}
