using Quorate.Cli.Errors;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Keys;

/// <summary>
/// Runs the command of <c>watch --settle</c> once for each burst of changes. It prints no changes, because its output
/// usually goes to a log.
/// </summary>
internal sealed class SettledWatch(ClientCall call, WatchOrder order, TimeSpan quietTime)
{
    private readonly ChangeBursts _bursts = new(quietTime, call.Context.Time);
    private readonly TaskCompletionSource<long> _synced = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private readonly Lock _gate = new();
    private long _revision;
    private bool _hasFailed;
    private bool _hasResumed;

    /// <summary>Runs until it is canceled.</summary>
    /// <exception cref="CommandException">The command cannot be started.</exception>
    /// <exception cref="QuorateException">The watch has failed.</exception>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var watching = CollectAsync(ended.Token);
        var running = RunCommandsAsync(ended.Token, cancellationToken);
        var first = await Task.WhenAny(watching, running);
        await ended.CancelAsync();
        await Task.WhenAll(watching, running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
    }

    private async Task CollectAsync(CancellationToken cancellationToken)
    {
        var watch = order with { OnResumed = () => RetryAfterOutage(hasResumed: true) };
        await foreach (var update in watch.RunAsync(call, call.Context.WarnNow, cancellationToken))
        {
            if (update.Kind == WatchUpdateKind.Changes && update.Events.Count > 0)
            {
                AddChange(update.Events[^1].Revision);
            }
            else if (update.Kind == WatchUpdateKind.Synced && !_synced.TrySetResult(update.Revision))
            {
                // The watch has started over, so any key may have changed.
                AddChange(update.Revision);
            }
        }
    }

    private void AddChange(long revision)
    {
        using var scope = _gate.EnterScope();
        _revision = revision;
        _bursts.Add(revision);
    }

    // The command usually reads from the cluster, so an outage can make it fail. It may end before or after the outage.
    private void RetryAfterOutage(bool hasFailed = false, bool hasResumed = false)
    {
        using var scope = _gate.EnterScope();
        _hasFailed |= hasFailed;
        _hasResumed |= hasResumed;
        if (_hasFailed && _hasResumed)
        {
            _bursts.Add(_revision);
        }
    }

    // A failed watch prevents further runs, but only a signal stops a command that is running.
    private async Task RunCommandsAsync(CancellationToken ended, CancellationToken interrupted)
    {
        if (order.WantsInitial)
        {
            var revision = await _synced.Task.WaitAsync(ended);
            Interlocked.CompareExchange(ref _revision, revision, comparand: 0);
            await RunOnceAsync(revision, interrupted);
        }

        while (true)
        {
            await RunOnceAsync(await _bursts.WaitAsync(ended), interrupted);
        }
    }

    private async Task RunOnceAsync(long revision, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            (_hasFailed, _hasResumed) = (false, false);
        }

        var code = await new ChildCommand(order.Command).RunAsync(
            call.Context, [("ETCD_WATCH_REVISION", $"{revision}"), ("QUORATE_WATCH_REVISION", $"{revision}")],
            cancellationToken);
        cancellationToken.ThrowIfCancellationRequested();
        if (code != 0)
        {
            call.Context.WarnNow(
                $"'{order.Command[0]}' exited with code {code} at revision {revision}; it runs again after the next "
                + "change, or if the watch reconnects");
            RetryAfterOutage(hasFailed: true);
        }
    }
}
