using System.Text;
using Quorate.Cli.Terminal;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Checks;

/// <summary>Puts random keys under a prefix, through writers that share the connections of one client.</summary>
internal sealed class PutRun(ClientCall call, string prefix, int keyBytes, int valueBytes)
{
    private readonly Lock _gate = new();
    private readonly PutStatistics _tally = new();
    private readonly byte[] _value = new byte[valueBytes];
    private readonly long _startedAt = call.Context.Time.GetTimestamp();
    private long _taken = -1;

    /// <summary>The time since the run was created.</summary>
    public TimeSpan Elapsed => call.Context.Time.GetElapsedTime(_startedAt);

    /// <summary>Writes until all puts are done, the time is up, or a put fails, which fails the check.</summary>
    /// <param name="writers">The maximum number of concurrent puts.</param>
    /// <param name="puts">The total number of puts.</param>
    /// <param name="duration">The time over which the puts are spread evenly; null for no rate limit.</param>
    /// <param name="stop">Stops the run. Puts in flight are awaited, so that none arrives after the cleanup.</param>
    public async Task<PutStatistics> RunAsync(int writers, long puts, TimeSpan? duration, CancellationToken stop)
    {
        using var progress = new ProgressDisplay(call.Context, "puts");
        await Task.WhenAll(Enumerable.Range(0, writers).Select(_ => WriteAsync()));
        return _tally;

        async Task WriteAsync()
        {
            while (Interlocked.Increment(ref _taken) is var turn && turn < puts && !(Elapsed > duration))
            {
                stop.ThrowIfCancellationRequested();
                if ((duration * turn / puts) - Elapsed is { Ticks: > 0 } early)
                {
                    await Task.Delay(early, call.Context.Time, stop);
                }

                var (took, error) = await PutAsync();
                lock (_gate)
                {
                    _tally.Add(took, error);
                    progress.Report("writing", _tally.Done, puts);
                    if (_tally.HasErrors)
                    {
                        return;
                    }
                }
            }
        }
    }

    private async Task<(TimeSpan Took, string? Error)> PutAsync()
    {
        var key = Encoding.UTF8.GetBytes(prefix + $"{Random.Shared.NextInt64():x16}".PadRight(keyBytes, '0'));
        var before = Elapsed;
        try
        {
            await call.Client.Kv.PutAsync(key, _value);
            return (Elapsed - before, null);
        }
        catch (QuorateException fault)
        {
            return (Elapsed - before, fault.Message);
        }
    }
}
