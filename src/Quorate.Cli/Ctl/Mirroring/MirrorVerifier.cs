using System.Diagnostics;
using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Mirroring;

/// <summary><c>make-mirror --verify</c>: compares the keys and values of both sides, and writes nothing.</summary>
internal sealed class MirrorVerifier(MirrorPair pair, CliContext context)
{
    private const int ListedMax = 20;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan StallTime = TimeSpan.FromSeconds(3);

    /// <exception cref="CommandException">The sides differ.</exception>
    public async Task RunAsync(CancellationToken stop)
    {
        var revisions = await ChooseRevisionsAsync(stop);
        var (after, keys, differences) = (default(Bytes?), 0L, 0L);
        var listed = new List<string>();
        using (var progress = new ProgressDisplay(context, "keys"))
        {
            do
            {
                progress.Report("comparing", keys, total: null);
                var page = await pair.CompareAsync(after, revisions, lease: null, stop);
                page.Repairs.RemoveAll(static change => StandbyPosition.IsKey(change.Key));
                listed.AddRange(page.Repairs.Take(ListedMax - listed.Count).Select(Describe));
                (after, keys, differences) = (page.Next, keys + page.Keys, differences + page.Repairs.Count);
            }
            while (after is not null);
        }

        listed.ForEach(context.Out.WriteLine);
        if (differences > 0)
        {
            throw new CommandException(
                $"the destination differs from revision {revisions.Source} of the source in "
                + Plural.Of(differences, "key"));
        }

        context.Out.WriteLine(
            $"The destination is equal to revision {revisions.Source} of the source: {Plural.Of(keys, "key")}");
    }

    private static string Describe(MirrorChange repair) =>
        (repair.Source is null ? "only in the destination: " : "missing or different: ") + MirrorPair.Quote(repair.Key);

    // A standby's position names two revisions that must be equal, however busy the source is. It is used once it has
    // reached the source's present revision, so that an outdated standby does not pass.
    private async Task<(long Source, long Destination)> ChooseRevisionsAsync(CancellationToken stop)
    {
        var present = (await pair.Source.ReadHeaderAsync(stop)).Revision;
        var (clock, movedAt, previous) = (Stopwatch.StartNew(), TimeSpan.Zero, default(StandbyPosition));
        while (true)
        {
            var stored = await pair.Destination.GetAsync(pair.Destination.PositionKey, null, stop);
            var position = StandbyPosition.Parse(stored.First);
            if (position is { Consistent: true } && position.Revision >= present
                && await pair.Source.HasRevisionAsync(position.Revision, stop))
            {
                return (position.Revision, stored.Header.Revision);
            }

            (movedAt, previous) = (position == previous ? movedAt : clock.Elapsed, position);
            if (position is not { Promoted: false } || clock.Elapsed - movedAt > StallTime
                || clock.Elapsed > pair.Source.Call.Options.Timeout)
            {
                return (present, stored.Header.Revision);
            }

            await Task.Delay(PollInterval, stop);
        }
    }
}
