using Quorate.Client;

namespace Quorate.Checks;

/// <summary>An application's transactions, leases and watch, which are all under one prefix.</summary>
internal static class EverydayClients
{
    public const string Prefix = "app/";
    private const string Counter = Prefix + "counter";
    private const double IntervalSeconds = 0.1;

    public static void Start(Workloads loads, IQuorateClient client, Timeline timeline)
    {
        var seeds = new Random(0);
        var watchedVersion = 0L;
        loads.Repeat("app", "transaction", IntervalSeconds, seeds, stop => client.Transactions.RunAsync(
            async tx => tx.Put(Counter, $"{((await tx.GetAsync(Counter, stop))?.Version ?? 0) + 1}"),
            cancellationToken: stop));
        loads.Repeat("app", "lease", IntervalSeconds, seeds, async stop =>
        {
            var lease = (await client.Lease.GrantAsync(TimeSpan.FromMinutes(1), cancellationToken: stop)).Id;
            await client.Kv.PutAsync($"{Prefix}sessions/{lease}", "alive", new() { Lease = lease }, stop);
            await client.Lease.RenewAsync(lease, stop);
            await client.Lease.RevokeAsync(lease, stop);
        });
        loads.Run("watch", async stop =>
        {
            await foreach (var response in client.Watch.WatchAsync(Counter, new() { StartRevision = 1 }, stop))
            {
                foreach (var change in response.Events)
                {
                    var expected = Interlocked.Increment(ref watchedVersion);
                    timeline.Require(change.KeyValue.Version == expected, $"The watch missed version {expected}.");
                }
            }
        });
        loads.Repeat("app", "watched read", IntervalSeconds, seeds, async stop =>
        {
            var version = (await client.Kv.GetAsync(Counter, cancellationToken: stop)).First?.Version ?? 0;
            await Workloads.UntilAsync(() => Interlocked.Read(ref watchedVersion) >= version, stop);
        });
    }
}
