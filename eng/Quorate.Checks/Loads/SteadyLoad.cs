using System.Collections.Concurrent;
using System.Diagnostics;
using Grpc.Core;
using Quorate.Protocol;

namespace Quorate.Checks;

/// <summary>A time span, in seconds since a <see cref="SteadyLoad"/> was created.</summary>
internal readonly record struct Window(double Start, double End)
{
    public double Milliseconds => (End - Start) * 1000;

    public bool Overlaps(Window other) => Start <= other.End && other.Start <= End;

    public Window Widen(double margin) => new(Start - margin, End + margin);
}

/// <summary>One successful request. Its kind is "put" or "get".</summary>
internal readonly record struct Sample(int Round, string Kind, Window Time);

/// <summary>An open-loop load on random keys of a <see cref="Dataset"/>, spread over the nodes.</summary>
/// <param name="data">The keys and values.</param>
/// <param name="keys">The number of keys, which must all exist.</param>
/// <param name="rate">Requests per second of each kind.</param>
/// <param name="kinds">"put", "get" or both. Gets are linearizable.</param>
internal sealed class SteadyLoad(Dataset data, int keys, int rate, params string[] kinds)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private int _failures;

    public ConcurrentQueue<Sample> Samples { get; } = [];

    public int Failures => _failures;

    /// <summary>The nodes that get requests from now on.</summary>
    public IReadOnlyList<KV.KVClient> Clients { get; set; } = [];

    public double Now => _clock.Elapsed.TotalSeconds;

    /// <summary>The latency in milliseconds that this share of the samples is within; NaN for none.</summary>
    public static double Percentile(IEnumerable<Sample> some, double share)
    {
        var sorted = some.Select(static sample => sample.Time.Milliseconds).Order().ToList();
        return sorted.Count == 0 ? double.NaN : sorted[(int)Math.Ceiling(sorted.Count * share) - 1];
    }

    public async Task<Window> TimeAsync(Func<Task> work)
    {
        var start = Now;
        await work();
        return new Window(start, Now);
    }

    /// <summary>Sends requests until it is stopped, and waits for their responses.</summary>
    public Task RunAsync(int round, CancellationToken stop) =>
        Task.Factory.StartNew(() => Send(round, stop), TaskCreationOptions.LongRunning).Unwrap();

    // Runs on a thread of its own, because timers are too coarse to space the requests evenly.
    private Task Send(int round, CancellationToken stop)
    {
        var (start, requests) = (Now, new List<Task>());
        while (!stop.WaitHandle.WaitOne(1))
        {
            while (requests.Count < (Now - start) * kinds.Length * rate)
            {
                var clients = Clients;
                var client = clients[requests.Count / kinds.Length % clients.Count];
                requests.Add(SendAsync(round, kinds[requests.Count % kinds.Length], client));
            }
        }

        return Task.WhenAll(requests);
    }

    private async Task SendAsync(int round, string kind, KV.KVClient kv)
    {
        var (key, start, deadline) = (Random.Shared.Next(keys), Now, DateTime.UtcNow + Timeout);
        try
        {
            if (kind == "put")
            {
                await kv.PutAsync(data.Put(key, round), deadline: deadline);
            }
            else if ((await kv.RangeAsync(new RangeRequest { Key = data.KeyOf(key) }, deadline: deadline)).Count != 1)
            {
                Interlocked.Increment(ref _failures);
            }

            Samples.Enqueue(new Sample(round, kind, new Window(start, Now)));
        }
        catch (RpcException)
        {
            Interlocked.Increment(ref _failures);
        }
    }
}
