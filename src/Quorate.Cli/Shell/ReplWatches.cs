using Quorate.Cli.Ctl;
using Quorate.Cli.Ctl.Keys;
using Quorate.Cli.Parsing;
using Quorate.Cli.Terminal;
using Quorate.Client;

namespace Quorate.Cli.Shell;

/// <summary>The watches of a shell, numbered from 1. They run in the background and print between commands.</summary>
internal sealed class ReplWatches(ClientCall call, ByteNotation notation, ReplNotices notices) : IAsyncDisposable
{
    private static readonly TimeSpan AskPause = TimeSpan.FromMilliseconds(5);

    private readonly List<Watch> _all = [];
    private int _last;

    /// <summary>The active watches.</summary>
    public IReadOnlyList<(int Number, string Keys)> Running =>
        [.. _all.Where(watch => !watch.Printing.IsCompleted).Select(watch => (watch.Number, watch.Keys))];

    /// <summary>Starts a watch. Once it is established, returns its number and its start revision.</summary>
    public async Task<(int Number, long Revision)> StartAsync(
        WatchOrder order, string keys, bool isOnce, CancellationToken cancellationToken)
    {
        var watch = new Watch(_last + 1, keys, isOnce);
        var options = order.Options with { TellCreated = !order.WantsInitial, TellProgress = true };
        var stop = watch.Stop.Token;
        var responses = (order with { Options = options })
            .RunAsync(call, warning => notices.Warn(() => $"watch {watch.Number}: {warning}"), stop)
            .GetAsyncEnumerator(stop);
        await using (cancellationToken.Register(watch.Stop.Cancel))
        {
            await responses.MoveNextAsync();
        }

        var first = options.StartRevision > 0 ? options.StartRevision : responses.Current.Revision + 1;
        watch.Reached = order.WantsInitial ? 0 : first - 1;
        watch.Printing = PrintAsync(watch, responses, printsCurrent: order.WantsInitial);
        _all.RemoveAll(other => other.Printing.IsCompleted);
        _all.Add(watch);
        return (++_last, first);
    }

    /// <summary>Stops one watch, or all of them if the number is null.</summary>
    public async Task StopAsync(int? number)
    {
        foreach (var watch in _all.Where(watch => number is null || watch.Number == number))
        {
            await watch.Stop.CancelAsync();
            await watch.Printing;
        }
    }

    /// <summary>
    /// Waits until the watches have printed everything that the member has applied, so that a change appears right
    /// after the command that made it. After a timeout, changes are printed later.
    /// </summary>
    public async Task CatchUpAsync(CancellationToken cancellationToken)
    {
        if (Running.Count == 0)
        {
            return;
        }

        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(call.Options.Timeout);
        await AwaitAllAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync() => await StopAsync(number: null);

    private async Task AwaitAllAsync(CancellationToken cancellationToken)
    {
        var now = await call.Client.Kv.GetAsync(
            KeyRange.All.Key, new GetOptions { CountOnly = true, IsStaleAllowed = true }, cancellationToken);
        while (_all.Exists(watch => !watch.Printing.IsCompleted && watch.Reached < now.Header.Revision))
        {
            // Request a progress notification repeatedly, because the member ignores such requests while a watch is
            // catching up.
            await call.Client.Watch.RequestProgressAsync(cancellationToken);
            await Task.Delay(AskPause, cancellationToken);
        }
    }

    private async Task PrintAsync(Watch watch, IAsyncEnumerator<WatchUpdate> responses, bool printsCurrent)
    {
        try
        {
            var hasUpdate = printsCurrent || await responses.MoveNextAsync();
            for (; hasUpdate; hasUpdate = await responses.MoveNextAsync())
            {
                var (kind, _, revision, changes) = responses.Current;
                var isLast = watch.IsOnce && kind == WatchUpdateKind.Changes && changes.Count > 0;
                var shown = isLast ? changes.Take(1) : changes;
                await notices.PrintAsync(shown.Select(change => LineOf(watch, change)), watch.Stop.Token);
                if (isLast)
                {
                    return;
                }

                if (kind is WatchUpdateKind.Changes or WatchUpdateKind.Synced)
                {
                    watch.Reached = changes.Count > 0 ? changes[^1].Revision : revision;
                }
            }
        }
        catch (OperationCanceledException) when (watch.Stop.IsCancellationRequested)
        {
            // Cancellation is the normal way to stop a watch.
        }
        catch (QuorateException e)
        {
            notices.Warn(() => $"watch {watch.Number} has stopped: {e.Message}");
        }
        finally
        {
            await responses.DisposeAsync();
        }
    }

    private ScreenLine LineOf(Watch watch, WatchEvent change)
    {
        var (when, key) = ($"[watch {watch.Number}] r{change.Revision}", notation.WordOf(change.Key));
        var previous = change.Previous is { } before ? $" (was {notation.WordOf(before.Value)})" : "";
        return change.Kind == WatchEventKind.Put
            ? new ScreenLine($"{when} PUT {key} {notation.WordOf(change.Value)}{previous}", LineStyle.Good)
            : new ScreenLine($"{when} DELETE {key}{previous}", LineStyle.Dim);
    }

    private sealed record Watch(int Number, string Keys, bool IsOnce)
    {
        public CancellationTokenSource Stop { get; } = new();

        public Task Printing { get; set; } = Task.CompletedTask;

        /// <summary>The revision up to which all changes have been printed.</summary>
        public long Reached { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }
    }
}
