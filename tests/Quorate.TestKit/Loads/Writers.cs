using System.Collections.Concurrent;
using System.Diagnostics;

namespace Quorate.TestKit;

/// <summary>
/// Writes unique keys over several connections. It keeps its own list of acknowledged writes, so that a test can detect
/// lost writes without trusting the nodes.
/// </summary>
public sealed class Writers(Cluster cluster, int connections, string prefix) : ClusterLoad(connections)
{
    private readonly ConcurrentQueue<long> _acknowledgedAt = new();
    private long _refused;
    private long _unknown;

    /// <summary>The length to which shorter values are padded.</summary>
    public int ValueBytes { get; init; }

    public string Counts => $"{Acknowledged:N0} acknowledged, {_refused:N0} refused, {_unknown:N0} unknown";

    /// <summary>Key and value of each acknowledged write.</summary>
    public ConcurrentDictionary<string, string> List { get; } = new();

    /// <summary>
    /// The longest interval between two consecutive write acknowledgements. Intervals that had ended by the given
    /// timestamp are ignored.
    /// </summary>
    public TimeSpan LongestGapSince(long moment)
    {
        var times = _acknowledgedAt.Order().ToList();
        var from = Math.Max(0, times.FindLastIndex(time => time <= moment));
        var longest = TimeSpan.Zero;
        for (var at = from + 1; at < times.Count; at++)
        {
            var gap = Stopwatch.GetElapsedTime(times[at - 1], times[at]);
            longest = gap > longest ? gap : longest;
        }

        return longest;
    }

    public void ForgetTimes() => _acknowledgedAt.Clear();

    protected override async Task<(bool Passed, string Summary)> CheckAsync()
    {
        var lost = await Checker.FindLostAsync(cluster, List);
        return (lost.Count == 0, $"writes: {Counts}; {lost.Count:N0} lost {string.Join(' ', lost.Take(10))}".Trim());
    }

    protected override async Task RunAsync(int worker)
    {
        await using var client = IKeyClient.For(worker, TimeSpan.FromSeconds(15), cluster.Certificates);
        var target = worker;
        for (var count = 0; await ShouldContinueAsync(); count++)
        {
            var key = $"{prefix}-{worker}-{count}";
            var value = $"value {count} of {worker} in {prefix}".PadRight(ValueBytes, '.');
            var nodes = cluster.Nodes;
            switch (await client.PutAsync(nodes[target % nodes.Count].Url, key, value))
            {
                case Outcome.Acknowledged:
                    List[key] = value;
                    OnAcknowledged();
                    _acknowledgedAt.Enqueue(Stopwatch.GetTimestamp());
                    continue;
                case Outcome.Refused:
                    Interlocked.Increment(ref _refused);
                    break;
                default:
                    Interlocked.Increment(ref _unknown);
                    break;
            }

            target++;
            await Task.Delay(10);
        }
    }
}
