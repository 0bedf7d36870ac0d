using System.Collections.Concurrent;
using Quorate.Client;

namespace Quorate.Checks;

/// <summary>Runs one loop for each feature of each client, and tracks when each last succeeded.</summary>
internal sealed class Workloads(Timeline timeline) : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentQueue<Task> _tasks = [];
    private readonly ConcurrentDictionary<string, (double LastSuccess, string? Error)> _states = [];
    private volatile TaskCompletionSource _wake = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private double _mustSucceedAfter;

    /// <summary>While it is closed, the clients make no new calls. They still watch, and renew leases.</summary>
    public Gate Gate { get; } = new();

    /// <summary>Polls a condition until it holds.</summary>
    public static async Task UntilAsync(Func<bool> holds, CancellationToken stop)
    {
        while (!holds())
        {
            await Task.Delay(10, stop);
        }
    }

    /// <summary>Runs a task in the background. Any exception is a violation.</summary>
    public void Run(string name, Func<CancellationToken, Task> run) => _tasks.Enqueue(Task.Run(async () =>
    {
        try
        {
            await run(_stop.Token);
        }
        catch (Exception e)
        {
            timeline.Require(_stop.IsCancellationRequested, $"{name} threw {e}");
        }
    }));

    /// <summary>Uses a feature at about this interval. It may fail only with errors that an outage explains.</summary>
    public void Repeat(string client, string feature, double seconds, Random seeds, Func<CancellationToken, Task> use)
    {
        var (name, random) = ($"{feature} of {client}", new Random(seeds.Next()));
        _states[name] = (-1, null);
        Run(name, async stop =>
        {
            while (!stop.IsCancellationRequested)
            {
                await Gate.PassAsync().WaitAsync(stop);
                var (start, wake) = (timeline.Now, _wake.Task);
                var error = await TryAsync(use, stop);
                timeline.Calls.Enqueue(new(feature, start, timeline.Now - start, error));
                _states[name] = (error is null ? start : _states[name].LastSuccess, error);

                var pause = _states[name].LastSuccess < Volatile.Read(ref _mustSucceedAfter) ? 0.2 : seconds;
                await wake.WaitAsync(TimeSpan.FromSeconds(pause * (0.5 + random.NextDouble())), stop)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        });
    }

    /// <summary>Waits until every client has used every feature again, and throws if one does not.</summary>
    public async Task WaitForRecoveryAsync()
    {
        var since = timeline.Now;
        Volatile.Write(ref _mustSucceedAfter, since);
        Interlocked.Exchange(ref _wake, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
        while (_states.Where(state => state.Value.LastSuccess < since).ToList() is { Count: > 0 } waiting
            && timeline.Violations.IsEmpty)
        {
            if (timeline.Now - since > Deployment.RecoveryLimit.TotalSeconds)
            {
                var some = waiting.Take(8).Select(state => $"{state.Key} ({state.Value.Error ?? "still waiting"})");
                throw new TimeoutException($"{waiting.Count} workloads did not recover: {string.Join("; ", some)}");
            }

            await Task.Delay(50);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_tasks).WaitAsync(Deployment.RecoveryLimit);
    }

    private static async Task<string?> TryAsync(Func<CancellationToken, Task> use, CancellationToken stop)
    {
        try
        {
            await use(stop);
            return null;
        }
        catch (Exception e) when (e is UnavailableException or QuorateException
        {
            Reason: QuorateErrorReason.OutcomeUnknown or QuorateErrorReason.Unreachable or QuorateErrorReason.NoLeader
                or QuorateErrorReason.Timeout or QuorateErrorReason.LeaseNotFound or QuorateErrorReason.NotHeld,
        })
        {
            return e.Message;
        }
    }

    /// <summary>An outage that a client reports in some other way than with an exception.</summary>
    public sealed class UnavailableException(string message) : Exception(message);
}
