using Quorate.Cli.Terminal;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Mirroring;

/// <summary>
/// The mirror without <c>--standby</c>: copies the keys at one revision, and then the later changes in order. A write
/// whose outcome is unknown is not repeated: it could still arrive after later ones, and undo them.
/// </summary>
/// <param name="pair">The source and the destination.</param>
/// <param name="status">Receives the progress.</param>
/// <param name="operationsMax">The value of <c>--max-txn-ops</c>.</param>
/// <param name="firstRevision">The revision to resume from. With 0 or 1, all keys are copied first.</param>
internal sealed class Mirror(MirrorPair pair, MirrorStatus status, long operationsMax, long firstRevision)
{
    // Up to this lag, watchers of the destination see every version of a key.
    private static readonly TimeSpan SkipVersionsAfter = TimeSpan.FromMilliseconds(250);

    private readonly MirrorWriter _writer = new(operationsMax, reserved: 0);
    private long _revision = firstRevision - 1;

    /// <summary>A message that explains how to resume the mirror.</summary>
    public string ResumeHint => _revision > 0
        ? $"Mirrored up to revision {_revision}; use --rev {_revision + 1} to resume"
        : "The initial copy is incomplete; run the command again";

    /// <summary>Runs until it is cancelled, or fails.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        if (_revision <= 0)
        {
            (var keys, _revision) = await CopyAsync(stop);
            status.Print($"Copied {keys} keys as of revision {_revision}; following changes");
        }

        await using var feed = new ChangeFeed(pair, _writer, _revision, detectsRollback: false, stop);
        await feed.OpenAsync();
        while (true)
        {
            var sourceRevision = status.Lag.Read().SourceRevision;
            await feed.WaitAsync();
            var (changes, events) = await feed.ReadAsync(skipsVersions: status.Lag.Read().Time > SkipVersionsAfter);
            await WriteAsync(changes, stop);
            _revision = feed.Revision;
            status.OnProgress(_revision, events, isConsistent: true);

            // A quiet watch counts as caught up. A progress request would be exact, but a premature response from
            // etcd would make the watch skip changes when it reconnects.
            status.Lag.OnMirrored(events == 0 && feed.IsQuiet ? Math.Max(_revision, sourceRevision) : _revision);
        }
    }

    private Task WriteAsync(List<MirrorChange> changes, CancellationToken stop) => _writer.WriteAsync(
        changes,
        (part, _) =>
        {
            var txn = new Txn { Then = _writer.Nest(part.ConvertAll(static change => change.ToOp(LeaseId.None))) };
            return pair.Destination.AskAsync(client => client.Kv.TxnAsync(txn, stop), stop);
        });

    private async Task<(long Keys, long Revision)> CopyAsync(CancellationToken stop)
    {
        using var progress = new ProgressDisplay(pair.Source.Call.Context, "keys");
        var (after, revision, copied) = (default(Bytes?), 0L, 0L);
        while (true)
        {
            var page = await pair.Source.ReadPageAsync(after, revision, stop);
            revision = revision == 0 ? page.Header.Revision : revision;
            progress.Report("copying", copied, copied + page.Count);
            var changes = new List<MirrorChange>();
            foreach (var kv in page.KeyValues)
            {
                pair.AddChange(changes, kv);
            }

            await WriteAsync(changes, stop);
            copied += page.KeyValues.Count;
            if (!page.More)
            {
                return (copied, revision);
            }

            after = pair.Source.NameOf(page.KeyValues[^1].Key);
        }
    }
}
