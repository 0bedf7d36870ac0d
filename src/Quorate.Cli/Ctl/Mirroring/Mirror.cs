using Quorate.Cli.Common.Progress;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Mirroring;

/// <summary>Copies the keys at one revision, and then every later change in order.</summary>
/// <param name="source">The source cluster.</param>
/// <param name="prefix">The prefix of the keys to mirror.</param>
/// <param name="writer">Writes to the destination.</param>
/// <param name="firstRevision">The revision to resume from. With 0 or 1, all keys are copied first.</param>
internal sealed class Mirror(ClientCall source, Bytes prefix, MirrorWriter writer, long firstRevision)
{
    private const int PageKeys = 500;

    private readonly KeyRange _keys = KeyRange.Prefix(prefix);
    private long _next = firstRevision;

    /// <summary>A message that explains how to resume the mirror.</summary>
    public string ResumeHint => HasCopied
        ? $"Mirrored up to revision {_next - 1}; use --rev {_next} to resume"
        : "The initial copy is incomplete; run the command again";

    private bool HasCopied => _next > 1;

    /// <summary>Runs until it is cancelled, or fails.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        if (!HasCopied)
        {
            var (keys, revision) = await CopyAsync(cancellationToken);
            _next = revision + 1;
            source.Context.Out.WriteLine($"Copied {keys} keys as of revision {revision}; following changes");
        }

        using var progress = new ProgressDisplay(source.Context, "changes");
        var (from, changes) = (new WatchOptions { StartRevision = _next, TellProgress = true }, 0L);
        await foreach (var answer in source.StreamAsync(
            client => client.Watch.WatchAsync(_keys, from, cancellationToken), cancellationToken))
        {
            // A progress notification has no events, but still advances the resume revision. Otherwise, on an idle
            // prefix, that revision would fall behind the source's compaction and the mirror could not resume.
            if (answer.Events.Count == 0)
            {
                _next = Math.Max(_next, answer.Header.Revision + 1);
            }

            foreach (var revision in answer.Events.GroupBy(static change => change.Revision))
            {
                await writer.WriteAsync(revision, cancellationToken);
                (_next, changes) = (revision.Key + 1, changes + revision.Count());
                progress.Report($"at revision {revision.Key}", changes, total: null);
            }
        }
    }

    // Copies the keys with paginated Range calls, because etcd supports RangeStream only since 3.7.
    private async Task<(long Keys, long Revision)> CopyAsync(CancellationToken cancellationToken)
    {
        using var progress = new ProgressDisplay(source.Context, "keys");
        var (rest, options, copied) = (_keys, new GetOptions { Limit = PageKeys }, 0L);
        while (true)
        {
            var page = await source.AskAsync(
                client => client.Kv.GetAsync(rest, options, cancellationToken), cancellationToken);
            options = options.Revision == 0 ? options with { Revision = page.Header.Revision } : options;
            progress.Report("copying", copied, copied + page.Count);
            await writer.WriteAsync(
                page.KeyValues.Select(static kv => new WatchEvent(WatchEventKind.Put, kv, Previous: null)),
                cancellationToken);
            copied += page.KeyValues.Count;
            if (!page.More)
            {
                return (copied, options.Revision);
            }

            rest = rest with { Key = (byte[])[.. page.KeyValues[^1].Key.Span, 0] };
        }
    }
}
