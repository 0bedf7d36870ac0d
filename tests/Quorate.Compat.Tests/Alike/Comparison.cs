using Google.Protobuf;
using Quorate.Protocol;
using Order = Quorate.Protocol.RangeRequest.Types.SortOrder;

namespace Quorate.Compat.Tests.Alike;

/// <summary>Sends the same requests to etcd and Quorate, one at a time.</summary>
internal sealed class Comparison(Side etcd, Side quorate, Findings findings)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly Seen _seen = new();

    /// <summary>Resets both stores to no keys, leases or history, and runs the calls of one seed.</summary>
    public async Task RunAsync(int seed, int calls)
    {
        await Task.WhenAll(etcd.ClearAsync(), quorate.ClearAsync());
        Look();
        _seen.Compacted = _seen.Revision;

        using var watchers = new Watchers(etcd.OpenWatches(), quorate.OpenWatches(), _seen, findings);
        await watchers.BeginAsync();
        var holders = new Holders(etcd, quorate, _seen, findings);
        var random = new RandomCalls(seed, _seen);
        var operators = new Operators(etcd, quorate, findings, seed);
        for (var i = 0; i < calls && !findings.IsEnough; i++)
        {
            await AskAsync(random.Next(), watchers, holders);
            await operators.SometimesAsync();
            Look();
        }

        await holders.GiveUpAsync();
        Look();
        await watchers.SettleAsync();
    }

    private async Task AskAsync(IMessage request, Watchers watchers, Holders holders)
    {
        switch (request)
        {
            case WatchRequest watch:
                await watchers.AskAsync(watch);
                return;
            case LockRequest enter:
                await holders.EnterAsync(enter, enter.Name, enter.Lease);
                return;
            case CampaignRequest campaign:
                await holders.EnterAsync(campaign, campaign.Name, campaign.Lease);
                return;
            case HashKVRequest hash:
                await CompareHashesAsync(hash);
                return;
            case CompactionRequest:
                // Let the watchers catch up first. On compaction, etcd cancels those that lag, even if they have no
                // pending events.
                await watchers.SettleAsync();
                await TestKit.Cluster.WaitAsync("watcher that is up to date", Patience, etcd.HasNoSlowWatcherAsync);
                break;
        }

        var (theirs, ours) = (etcd.AskAsync(request), quorate.AskAsync(request));
        findings.Judge(request, await theirs, await ours);
        if (request is RangeRequest range && CanStream(range))
        {
            findings.Compare(range, await theirs, await quorate.StreamAsync(range));
        }

        if (request is CompactionRequest compact && (await theirs).StartsWith('{'))
        {
            _seen.Compacted = compact.Revision;
        }

        // Proclaiming at revision 0 creates a key that no call has been granted. Quorate rewrites such a key when a
        // call takes it over and etcd does not (docs/reference/locks.md), so the revisions would then differ.
        if (request is ProclaimRequest { Leader: { Rev: 0 } leader })
        {
            await AskAsync(new UnlockRequest { Key = leader.Key }, watchers, holders);
        }

        if (_seen.SomebodyWaits)
        {
            await holders.SettleAsync();
        }
    }

    // etcd drops compacted versions in the background. If the store has no keys, its hash includes the versions that it
    // has not dropped yet, so retry until the hashes match.
    private async Task CompareHashesAsync(HashKVRequest request)
    {
        var ours = await quorate.AskAsync(request);
        var theirs = await etcd.AskAsync(request);
        for (var i = 0; i < 100 && theirs != ours && theirs.StartsWith('{') && ours.StartsWith('{'); i++)
        {
            await Task.Delay(10);
            theirs = await etcd.AskAsync(request);
        }

        findings.Judge(request, theirs, ours);
    }

    // Whether RangeStream supports this request. Quorate's streamed pieces are compared with etcd's Range response,
    // because etcd has no RangeStream before 3.7.
    private static bool CanStream(RangeRequest range) =>
        range is { SortOrder: not Order.Descend, SortTarget: RangeRequest.Types.SortTarget.Key }
        && (range.MinModRevision | range.MaxModRevision | range.MinCreateRevision | range.MaxCreateRevision) == 0;

    private void Look() => _seen.Revision = Math.Max(etcd.Revision, quorate.Revision);
}
