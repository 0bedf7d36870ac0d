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
        await foreach (var update in order.RunAsync(call, call.Context.WarnNow, cancellationToken))
        {
            if (update.Kind == WatchUpdateKind.Changes && update.Events.Count > 0)
            {
                _bursts.Add(update.Events[^1].Revision);
            }
            else if (update.Kind == WatchUpdateKind.Synced && !_synced.TrySetResult(update.Revision))
            {
                // The watch has started over, so any key may have changed.
                _bursts.Add(update.Revision);
            }
        }
    }

    // A failed watch prevents further runs, but only a signal stops a command that is running.
    private async Task RunCommandsAsync(CancellationToken ended, CancellationToken interrupted)
    {
        if (order.WantsInitial)
        {
            await RunOnceAsync(await _synced.Task.WaitAsync(ended), interrupted);
        }

        while (true)
        {
            await RunOnceAsync(await _bursts.WaitAsync(ended), interrupted);
        }
    }

    private async Task RunOnceAsync(long revision, CancellationToken cancellationToken)
    {
        var code = await new ChildCommand(order.Command).RunAsync(
            call.Context, [("ETCD_WATCH_REVISION", $"{revision}"), ("QUORATE_WATCH_REVISION", $"{revision}")],
            cancellationToken);
        cancellationToken.ThrowIfCancellationRequested();
        if (code != 0)
        {
            call.Context.WarnNow(
                $"'{order.Command[0]}' exited with code {code} at revision {revision}; it runs again after the next "
                + "change");
        }
    }
}
