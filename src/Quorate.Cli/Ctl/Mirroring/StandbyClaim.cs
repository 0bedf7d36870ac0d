using Quorate.Cli.Errors;
using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Mirroring;

/// <summary>Makes this process the only writer of a standby, unless that looks like a mistake.</summary>
/// <param name="pair">The source and the destination.</param>
/// <param name="store">Holds the position.</param>
/// <param name="isForced">Whether <c>--force</c> was given. It applies only to the first claim.</param>
internal sealed class StandbyClaim(MirrorPair pair, StandbyStore store, bool isForced)
{
    private const string ForceAdvice =
        "check that --endpoints names the source, and use --force only if the destination's keys may be deleted";

    private readonly string _prefix = $"{pair.Source.Prefix}";
    private long _epoch;

    private bool IsForced => isForced && _epoch == 0;

    /// <summary>Throws if the destination's page has the position of another standby.</summary>
    public static void RejectOverlap(MirrorPair.Page page)
    {
        if (page.Repairs.FindIndex(static change => StandbyPosition.IsKey(change.Key)) is >= 0 and var other)
        {
            throw Overlap(page.Repairs[other].Key);
        }
    }

    /// <summary>Takes over the position that the store has loaded.</summary>
    /// <exception cref="CommandException">The mirror must exit.</exception>
    public async Task AcquireAsync(CancellationToken stop)
    {
        Validate(store.Position);
        if (_epoch == 0)
        {
            await pair.RejectLoopAsync(deletesExtraKeys: true, stop);
        }

        var isNew = store.Position is not { Revision: > 0 };
        if (isNew && await FindOverlapAsync(stop) is { } other)
        {
            throw Overlap(other.Key);
        }

        if (isNew && !IsForced)
        {
            await RejectSwapAsync(stop);
        }

        if (_epoch == 0 || store.Position?.Epoch != _epoch)
        {
            await store.TakeOverAsync(Claim, stop);
            _epoch = store.Position!.Epoch;
        }

        // Of two overlapping mirrors that start together, at least one sees the other's position now.
        if (isNew && await FindOverlapAsync(stop) is { } rival)
        {
            await store.DeleteAsync(stop);
            throw Overlap(rival.Key);
        }
    }

    private static CommandException Overlap(Bytes key) => new(
        $"the destination prefix overlaps with the standby whose position is {MirrorPair.Quote(key)}; "
        + "use another --dest-prefix");

    // Finds the position of a standby whose prefix is the start of this side's, as far as the user may read.
    private static async Task<KeyValue?> FindEnclosingAsync(MirrorSide side, int lengthMax, CancellationToken stop)
    {
        try
        {
            for (var length = lengthMax; length >= 0; length--)
            {
                var key = StandbyPosition.KeyOf(side.Prefix.Span[..length]);
                if ((await side.GetAsync(key, null, stop)).First is { } found)
                {
                    return found;
                }
            }
        }
        catch (Exception e) when (
            (e as QuorateException ?? e.InnerException) is QuorateException { Code: "forbidden" })
        {
            // The user is limited to a prefix.
        }

        return null;
    }

    private StandbyPosition Claim(StandbyPosition? stored)
    {
        Validate(stored);
        var position = stored?.SourcePrefix == _prefix ? stored : new() { Revision = 0, SourcePrefix = _prefix };

        // The clock keeps epochs increasing even if the destination has lost its position.
        var now = pair.Source.Call.Context.Time.GetUtcNow().ToUnixTimeMilliseconds();
        return position with { Epoch = Math.Max(now, Math.Max(_epoch, stored?.Epoch ?? 0) + 1) };
    }

    private void Validate(StandbyPosition? stored)
    {
        var problem = stored switch
        {
            null => null,
            { Promoted: true } => "the destination was promoted, so it accepts no mirror while it has the key "
                + MirrorPair.Quote(pair.Destination.PositionKey),
            _ when _epoch != 0 && stored.Epoch > _epoch => "another make-mirror has taken over this standby",
            _ when stored.SourcePrefix != _prefix && !IsForced =>
                $"the destination is a standby of the prefix '{stored.SourcePrefix}'; use another --dest-prefix",
            _ => null,
        };
        if (problem is not null)
        {
            throw new CommandException(problem);
        }
    }

    private async Task<KeyValue?> FindOverlapAsync(CancellationToken stop)
    {
        var side = pair.Destination;
        for (var after = default(Bytes?); ;)
        {
            var page = await side.ReadPageAsync(after, revision: 0, stop);
            var inner =
                page.KeyValues.FirstOrDefault(kv => StandbyPosition.IsKey(kv.Key) && kv.Key != side.PositionKey);
            if (inner is not null || !page.More)
            {
                return inner ?? await FindEnclosingAsync(side, side.Prefix.Length - 1, stop);
            }

            after = side.NameOf(page.KeyValues[^1].Key);
        }
    }

    private async Task RejectSwapAsync(CancellationToken stop)
    {
        var (wanted, found) = (await pair.Source.CountAsync(stop), await pair.Destination.CountAsync(stop));
        var upstream = StandbyPosition.Parse(await FindEnclosingAsync(pair.Source, pair.Source.Prefix.Length, stop));
        if (upstream is { Promoted: false }
            && (found > 0 || upstream.SourceCluster == (await pair.Destination.ReadHeaderAsync(stop)).ClusterId))
        {
            throw new CommandException($"the source is a standby, and the destination is not; {ForceAdvice}");
        }

        if (found > wanted)
        {
            throw new CommandException(
                $"the destination is not a standby yet and has {Plural.Of(found, "key")}, but the source has "
                + $"{wanted}; {ForceAdvice}");
        }
    }
}
