using System.Runtime.CompilerServices;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Keys;

/// <summary>The keys to watch, and the command to run for each change.</summary>
internal sealed record WatchOrder(KeyRange Keys, WatchOptions Options, IReadOnlyList<string> Command)
{
    /// <summary>Whether the watch starts with the current values.</summary>
    public bool WantsInitial { get; init; }

    /// <summary>How long changes must be quiet before the command runs once; null to run it for each change.</summary>
    public TimeSpan? Settle { get; init; }

    /// <summary>Whether the command gets each value as its standard input.</summary>
    public bool PipesValue { get; init; }

    /// <summary>Called when the watch has a connection again.</summary>
    public Action? OnResumed { get; init; }

    /// <summary>
    /// Starts the watch, on the command line and in the shell. The end of the initial values comes with the deletes
    /// that a restarted watch has missed.
    /// </summary>
    /// <param name="call">The command's connection.</param>
    /// <param name="warn">Prints a warning at once.</param>
    /// <param name="cancellationToken">Stops the watch.</param>
    public async IAsyncEnumerable<WatchUpdate> RunAsync(
        ClientCall call, Action<string> warn, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (Keys.IsOneKey && call.Context.OutputIsTerminal
            && KeyHints.SuggestPattern(call, WatchCommand.Name, Keys.Key) is { } advice)
        {
            warn($"watching only this exact key; {advice}");
        }

        var options = Options with { OnConnectionChanged = error => ReportConnection(error, warn) };
        var deletes = WantsInitial ? new ResetDeletes() : null;
        await foreach (var update in call.StreamAsync(Start, cancellationToken))
        {
            if (update.Kind == WatchUpdateKind.Reset)
            {
                var deleted = Settle is null ? ", followed by a delete for each key that is gone" : "";
                warn(
                    "the watch cannot resume, because the store was compacted or restored; starting over with the "
                    + $"values at revision {update.Revision}{deleted}");
            }

            yield return deletes is null ? update : update with { Events = deletes.EventsOf(update) };
        }

        IAsyncEnumerable<WatchUpdate> Start(IQuorateClient client) => WantsInitial
            ? client.WatchWithInitialAsync(Keys, options, cancellationToken)
            : client.Watch.WatchAsync(Keys, options, cancellationToken).Select(static response =>
                new WatchUpdate(WatchUpdateKind.Changes, response.Header, response.Header.Revision, response.Events));
    }

    private void ReportConnection(QuorateException? error, Action<string> warn)
    {
        if (error is not null)
        {
            warn($"the watch has no connection and keeps retrying: {error.Message}");
            return;
        }

        warn("the watch has resumed");
        OnResumed?.Invoke();
    }
}
