using System.Collections.Concurrent;
using System.Diagnostics;

namespace Quorate.TestKit;

/// <summary>
/// Writes unique keys over several connections. It keeps its own list of acknowledged writes, so that a test can detect
/// lost writes without trusting the nodes.
/// </summary>
public sealed class Writers(Cluster cluster, int connections, string prefix)
{
    private readonly ConcurrentQueue<long> _acknowledgedAt = new();
    private readonly Gate _gate = new();
    private Task _running = Task.CompletedTask;
    private long _acknowledged;
    private long _refused;
    private long _unknown;
    private volatile bool _stopped;

    /// <summary>The length to which shorter values are padded.</summary>
    public int ValueBytes { get; init; }

    public long Acknowledged => Interlocked.Read(ref _acknowledged);

    public string Counts => $"{Acknowledged:N0} acknowledged, {_refused:N0} refused, {_unknown:N0} unknown";

    /// <summary>Key and value of each acknowledged write.</summary>
    public ConcurrentDictionary<string, string> List { get; } = new();

    public void Start() =>
        _running = Task.WhenAll(Enumerable.Range(0, connections).Select(number => WriteAsync(number)));

    public async Task StopAsync()
    {
        _stopped = true;
        _gate.Open();
        await _running;
    }

    /// <summary>Waits until this many more writes are acknowledged.</summary>
    public Task WaitForMoreAsync(int writes)
    {
        var wanted = Acknowledged + writes;
        return Cluster.WaitAsync($"{writes} more writes", TimeSpan.FromMinutes(2), () => Acknowledged >= wanted);
    }

    /// <summary>Pauses the writers after their current requests.</summary>
    public void Pause() => _gate.Close();

    public void Resume() => _gate.Open();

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

    private async Task WriteAsync(int number)
    {
        await using var client = IKeyClient.For(number);
        var target = number;
        for (var count = 0; !_stopped; count++)
        {
            await _gate.PassAsync();
            var key = $"{prefix}-{number}-{count}";
            var value = $"value {count} of {number} in {prefix}".PadRight(ValueBytes, '.');
            var nodes = cluster.Nodes;
            switch (await client.PutAsync(nodes[target % nodes.Count].Url, key, value))
            {
                case Outcome.Acknowledged:
                    List[key] = value;
                    Interlocked.Increment(ref _acknowledged);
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
