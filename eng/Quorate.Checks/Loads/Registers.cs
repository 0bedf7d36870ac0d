using System.Collections.Concurrent;
using System.Diagnostics;
using Quorate.Client;
using Quorate.Simulator;

namespace Quorate.Checks;

/// <summary>
/// Clients that concurrently read and write a few keys at all nodes, and record the history. They move to new keys
/// periodically, to keep the linearizability search short.
/// </summary>
internal sealed class Registers(Cluster cluster, int clients)
{
    private const int OperationsPerKey = 40;
    private readonly ConcurrentDictionary<long, ConcurrentQueue<RegisterOperation>> _histories = new();
    private Task _running = Task.CompletedTask;
    private long _begun;
    private volatile bool _stopped;

    /// <summary>The number of completed operations, plus writes with an unknown outcome.</summary>
    public long Operations => _histories.Values.Sum(history => (long)history.Count);

    public void Start() =>
        _running = Task.WhenAll(Enumerable.Range(0, clients).Select(number => RunAsync(number)));

    public Task StopAsync()
    {
        _stopped = true;
        return _running;
    }

    /// <summary>The keys whose history is not linearizable.</summary>
    public IReadOnlyList<string> FindWrong() =>
    [
        .. from history in _histories
           where !LinearizabilityChecker.Check([.. history.Value])
           select KeyOf(history.Key)
    ];

    private static string KeyOf(long number) => $"register-{number}";

    private async Task RunAsync(int number)
    {
        await using var client = IKeyClient.For(number);
        for (var turn = number; !_stopped; turn++)
        {
            var id = Interlocked.Increment(ref _begun);
            var register = id / OperationsPerKey;
            var nodes = cluster.Nodes;
            var url = nodes[turn % nodes.Count].Url;
            var operation = id % 3 == 0
                ? await WriteAsync(client, url, KeyOf(register), $"{id}")
                : await ReadAsync(client, url, KeyOf(register));
            if (operation is not null)
            {
                _histories.GetOrAdd(register, _ => new()).Enqueue(operation);
            }
            else
            {
                await Task.Delay(10);
            }
        }
    }

    private static async Task<RegisterOperation?> WriteAsync(IKeyClient client, string url, string key, string value)
    {
        var invoked = Stopwatch.GetTimestamp();
        return await client.PutAsync(url, key, value) switch
        {
            Outcome.Acknowledged => new(invoked, Stopwatch.GetTimestamp(), IsWrite: true, value),
            Outcome.Unknown => new(invoked, long.MaxValue, IsWrite: true, value, OperationOutcome.Unknown),
            _ => null,
        };
    }

    private static async Task<RegisterOperation?> ReadAsync(IKeyClient client, string url, string key)
    {
        var invoked = Stopwatch.GetTimestamp();
        try
        {
            var value = await client.GetAsync(url, key);
            return new(invoked, Stopwatch.GetTimestamp(), IsWrite: false, value);
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException or QuorateException)
        {
            return null;
        }
    }
}
