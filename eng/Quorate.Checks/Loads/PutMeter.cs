using System.Diagnostics;
using Google.Protobuf;
using Grpc.Net.Client;
using Quorate.Protocol;

namespace Quorate.Checks;

/// <summary>How long puts took.</summary>
/// <param name="Latencies">The latency of each put, in ascending order.</param>
/// <param name="Elapsed">The duration of the whole run.</param>
internal sealed record PutFigures(TimeSpan[] Latencies, TimeSpan Elapsed)
{
    /// <summary>Table cells: count, puts per second, and the median, p99 and maximum latency in ms.</summary>
    public string Cells => string.Join(
        " | ",
        $"{Latencies.Length}", $"{Latencies.Length / Elapsed.TotalSeconds:F0}", $"{At(0.5):F2}", $"{At(0.99):F2}",
        $"{At(1):F0}");

    private double At(double share) =>
        Latencies.Length == 0 ? 0 : Latencies[(int)((Latencies.Length - 1) * share)].TotalMilliseconds;
}

/// <summary>A few clients that put one value after the other, over etcd's API.</summary>
internal sealed class PutMeter(GrpcChannel channel, int clients, Func<int, string> keyOf)
{
    private static readonly ByteString Value = ByteString.CopyFrom(new byte[100]);
    private readonly KV.KVClient _kv = new(channel);
    private int _count;

    /// <summary>Sends puts until another task completes.</summary>
    public async Task<PutFigures> WhileAsync(Task other)
    {
        var clock = Stopwatch.StartNew();
        var all = await Task.WhenAll(
            Enumerable.Range(0, clients).Select(_ => PutAsync(() => !other.IsCompleted)));
        await other;
        return Of(all, clock.Elapsed);
    }

    /// <summary>Sends a fixed number of puts.</summary>
    public async Task<PutFigures> TimesAsync(int times)
    {
        var clock = Stopwatch.StartNew();
        var end = _count + times;
        var all = await Task.WhenAll(
            Enumerable.Range(0, clients).Select(_ => PutAsync(() => Volatile.Read(ref _count) < end)));
        return Of(all, clock.Elapsed);
    }

    private static PutFigures Of(List<TimeSpan>[] all, TimeSpan elapsed) =>
        new([.. all.SelectMany(static some => some).Order()], elapsed);

    private async Task<List<TimeSpan>> PutAsync(Func<bool> goesOn)
    {
        var latencies = new List<TimeSpan>();
        while (goesOn())
        {
            var put = new PutRequest { Key = ByteString.CopyFromUtf8(keyOf(Interlocked.Increment(ref _count))) };
            put.Value = Value;
            var startedAt = Stopwatch.GetTimestamp();
            await _kv.PutAsync(put);
            latencies.Add(Stopwatch.GetElapsedTime(startedAt));
        }

        return latencies;
    }
}
