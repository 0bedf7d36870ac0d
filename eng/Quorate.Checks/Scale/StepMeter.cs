using Quorate.Protocol;

namespace Quorate.Checks;

/// <summary>Measures one operation at a time, beside a steady load of puts and gets on the given keys.</summary>
internal sealed class StepMeter(Cluster cluster, Dataset data, int keys)
{
    /// <summary>Puts per second, and as many gets.</summary>
    public const int Rate = 100;

    /// <summary>
    /// The load runs for at least this long, so that failed requests and elections soon after a short operation count.
    /// </summary>
    public static readonly TimeSpan WindowMin = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Runs an operation, which returns its command if it has one.</summary>
    /// <param name="name">The operation's name in the report.</param>
    /// <param name="serving">The members that get the load. With none, an election is expected.</param>
    /// <param name="operation">The operation.</param>
    /// <param name="isOffline">Whether to report the command's memory instead of the members'.</param>
    public async Task<StepResult> MeasureAsync(
        string name, IReadOnlyList<ClusterNode> serving, Func<Task<MeasuredCommand?>> operation, bool isOffline = false)
    {
        var channels = serving.Select(node => cluster.OpenChannel(node)).ToList();
        var load = new SteadyLoad(data, keys, Rate, "put", "get")
        {
            Clients = [.. channels.Select(static channel => new KV.KVClient(channel))],
        };
        var connect = new RangeRequest { Key = data.KeyOf(0) };
        await Task.WhenAll(load.Clients.Select(kv => kv.RangeAsync(connect).ResponseAsync));
        var termBefore = await ReadTermAsync(serving);

        using var stop = new CancellationTokenSource();
        var requests = serving is [] ? Task.CompletedTask : load.RunAsync(round: 1, stop.Token);
        var memory = FindPeakBytesAsync(stop.Token);
        MeasuredCommand? command = null;
        Window time;
        try
        {
            var window = Task.Delay(WindowMin);
            time = await load.TimeAsync(async () => command = await operation());
            await window;
        }
        finally
        {
            await stop.CancelAsync();
            await requests;
            channels.ForEach(static channel => channel.Dispose());
        }

        var peakBytes = isOffline ? command!.PeakBytes : await memory;
        return new StepResult(name, time.Milliseconds / 1000, peakBytes, P99("put"), P99("get"))
        {
            FailedRequests = load.Failures,
            Elections = await ReadTermAsync(serving) - termBefore,
            Silence = command?.LongestSilence ?? TimeSpan.Zero,
        };

        // Later requests are left out, because they would lower the p99 of a short operation more than a long one's.
        double P99(string kind) => SteadyLoad.Percentile(
            load.Samples.Where(sample => sample.Kind == kind && sample.Time.Overlaps(time)), 0.99);
    }

    private async Task<long> ReadTermAsync(IReadOnlyList<ClusterNode> serving) =>
        serving is [] ? 0 : (await cluster.WaitForStatusAsync(serving[0])).Term;

    private async Task<long> FindPeakBytesAsync(CancellationToken stop)
    {
        var peakBytes = 0L;
        while (!stop.IsCancellationRequested)
        {
            peakBytes = Math.Max(peakBytes, cluster.AllNodes.Max(static node => MemoryLimit.AnonymousBytes(node.Pid)));
            await Task.Delay(SampleInterval, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return peakBytes;
    }
}
