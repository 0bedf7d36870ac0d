using System.Diagnostics;

namespace Quorate.Load;

/// <summary>One phase of a run: starts the connections, reports progress and sums their results.</summary>
internal sealed class LoadRun(LoadOptions options, TextWriter progress)
{
    private readonly Dialer _dialer = new(options);
    private readonly int[] _revisions = new int[options.Mix.Has(OperationKind.Txn) ? options.Keys : 0];

    /// <summary>Completes a handshake with each TLS endpoint, to report a bad certificate before the run.</summary>
    public async Task CheckTlsAsync(CancellationToken cancellationToken)
    {
        foreach (var endpoint in options.Endpoints.Where(Endpoint.IsTls))
        {
            await using var stream = await _dialer.ConnectAsync(endpoint, cancellationToken);
        }
    }

    /// <summary>Puts every key once.</summary>
    public Task<LoadResult> PrefillAsync(CancellationToken cancellationToken) => RunAsync(
        "prefill",
        new Work(options, (options.Keys + options.KeysPerPut - 1L) / options.KeysPerPut, _revisions, OperationKind.Put),
        limit: null,
        cancellationToken);

    /// <summary>Grants the leases that are to be renewed.</summary>
    public Task<LoadResult> GrantAsync(CancellationToken cancellationToken) => RunAsync(
        "leases", new Work(options, options.Leases, _revisions, OperationKind.Grant), limit: null, cancellationToken);

    /// <summary>Reads each key's mod revision, which the first transaction on that key needs for its compare.</summary>
    public Task<LoadResult> ReadRevisionsAsync(CancellationToken cancellationToken) => RunAsync(
        "revisions", new Work(options, options.Keys, _revisions, OperationKind.Get), limit: null, cancellationToken);

    /// <summary>Runs the measured phase, including any watchers.</summary>
    public async Task<LoadResult> MeasureAsync(CancellationToken cancellationToken)
    {
        List<Listener> listeners =
            [.. Enumerable.Range(0, options.WatchStreams).Select(number => new Listener(number, options, _dialer))];
        using var over = new CancellationTokenSource();
        var listening = Task.WhenAll(listeners.Select(listener => listener.RunAsync(over.Token)));
        await Task.WhenAll(listeners.Select(static listener => listener.Listens)).WaitAsync(cancellationToken);
        var result = await RunAsync(
            "load",
            new Work(options, options.Count, _revisions),
            options.Count > 0 ? null : TimeSpan.FromSeconds(options.Seconds),
            cancellationToken);
        await over.CancelAsync();
        await listening;
        return result.With(listeners.Select(static listener => listener.Tally));
    }

    private async Task<LoadResult> RunAsync(
        string name, Work work, TimeSpan? limit, CancellationToken cancellationToken)
    {
        using var abandon = new CancellationTokenSource();
        await using var stop = cancellationToken.Register(work.End);
        var connections = await ConnectAsync(work, cancellationToken);
        var (clock, cpuBefore) = (Stopwatch.StartNew(), Environment.CpuUsage.TotalTime);
        var all = Task.WhenAll(connections.Select(connection => connection.RunAsync(abandon.Token)));

        await TellProgressAsync(name, connections, work, limit, clock, all);

        // Requests in flight get DrainSeconds to complete. The rest are counted as having an unknown outcome.
        var elapsed = clock.Elapsed;
        work.End();
        abandon.CancelAfter(TimeSpan.FromSeconds(options.DrainSeconds));
        await all;
        return new LoadResult(
            limit is null ? clock.Elapsed : elapsed, Environment.CpuUsage.TotalTime - cpuBefore, Sum(connections));
    }

    // Connects before the measurement starts. Real clients reuse their connections, so connection setup and TLS
    // handshakes must not count toward the result.
    private async Task<List<Connection>> ConnectAsync(Work work, CancellationToken cancellationToken)
    {
        var count = options.ConnectionCount;
        var (depth, deeper) = Math.DivRem(options.Outstanding, count);
        List<Connection> connections =
        [
            .. Enumerable.Range(0, count).Select(number =>
                new Connection(number, options, _dialer, work, depth + (number < deeper ? 1 : 0)))
        ];
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(TimeSpan.FromSeconds(options.DrainSeconds));
        await Task.WhenAll(connections.Select(connection => connection.OpenAsync(limit.Token)));
        return connections;
    }

    private async Task TellProgressAsync(
        string name, List<Connection> connections, Work work, TimeSpan? limit, Stopwatch clock, Task all)
    {
        var before = new Tally();
        var beforeAt = TimeSpan.Zero;
        while (!all.IsCompleted && !work.IsOver && !(clock.Elapsed >= limit))
        {
            var left = (limit ?? TimeSpan.MaxValue) - clock.Elapsed;
            var wait = left < TimeSpan.FromSeconds(1) ? left : TimeSpan.FromSeconds(1);
            if (wait > TimeSpan.Zero)
            {
                await Task.WhenAny(all, Task.Delay(wait));
            }

            var (now, at) = (Sum(connections), clock.Elapsed);
            await progress.WriteLineAsync(ProgressLine(name, at, at - beforeAt, now, before));
            (before, beforeAt) = (now, at);
        }
    }

    private static string ProgressLine(string name, TimeSpan at, TimeSpan during, Tally now, Tally before)
    {
        var window = now.Since(before);
        var perSecond = window.Count / during.TotalSeconds;
        return $"{name} {at.TotalSeconds,5:F0} s  {perSecond,9:N0} op/s  p99 {window.Percentile(0.99) / 1e6,8:F2} ms  "
            + $"refused {now.RefusedCount:N0}  unknown {now.UnknownCount:N0}";
    }

    private static Tally Sum(List<Connection> connections)
    {
        var sum = new Tally();
        foreach (var connection in connections)
        {
            sum.Add(connection.Tally);
        }

        return sum;
    }
}
