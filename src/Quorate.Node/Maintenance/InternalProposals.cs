using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Creates the proposals that do not come from clients: publishing this member's name and client URLs, raising the
/// feature level, and expiring leases, request ids, claims (transactions' compaction pins and key reservations) and the
/// history that policies keep. Owned by the node loop.
/// </summary>
/// <param name="context">The group's shared context.</param>
/// <param name="core">A read-only view of the Raft core.</param>
/// <param name="store">Provides the published attributes and the cluster's feature level.</param>
/// <param name="levelKnown">The highest feature level that this member supports and allows.</param>
/// <param name="levelOf">Returns the same for a peer, or 0 if it is not connected.</param>
/// <param name="leases">Proposes expiries and checkpoints.</param>
/// <param name="time">The clock for claims and request ids.</param>
/// <param name="clusterClock">The clock that supplies the timestamps of revisions.</param>
internal sealed class InternalProposals(
    GroupContext context, CoreView core, StateInUse store, uint levelKnown, Func<NodeId, uint> levelOf,
    GroupLeases leases, MemberTime time, ClusterClock clusterClock)
{
    private readonly AttributePublisher _publisher = new(
        new MemberAttributes(context.Self.Value, context.Identity.Name, context.Options.AdvertiseClientUrls),
        context.Options.ElectionTicks);

    private readonly FeatureUpgrader _features = new(
        context.Self, levelKnown, levelOf, context.Options.ElectionTicks);

    private readonly HistoryExpirer _history = new(context.Options, clusterClock);

    private readonly TransactionExpirer _transactions = new(time);

    private readonly ClockCorrector _corrector = new(ClusterClock.ReportTicks * 3 / 2);

    /// <summary>The ticks until a proposal that must be on time may be due.</summary>
    public int TicksUntilDue => store.Claims.Claims.Any() || _corrector.IsCounting
        ? 1
        : context.Options.Ticks(TimeSpan.FromMilliseconds(Math.Clamp(leases.MsUntilDue, 0, int.MaxValue)));

    /// <summary>Updates the cluster clock. Called at startup, and after ticks have passed.</summary>
    public void TickClock(int ticks = 1) => clusterClock.Tick(core.Config.Config, store.Root.LastStampMs, ticks);

    /// <summary>Enqueues a proposal for each internal command that is due.</summary>
    public void AddTo(Queue<ProposalRequest> proposals)
    {
        var now = context.Clock.Now;
        var deadline = now + context.Options.ElectionTicks;

        // Publish this member's name and client URLs only while it is in the configuration. Otherwise a removed member
        // would recreate the name and URLs that its removal deleted.
        var mayPublish = core.Leader != NodeId.None && core.Config.Config.Contains(context.Self);
        _publisher.ClientUrls = context.Options.AdvertiseClientUrls;
        if (_publisher.Next(store.Members, mayPublish, now) is { } command)
        {
            proposals.Enqueue(new ProposalRequest(command, deadline, _publisher));
        }

        var leads = core.Leader == context.Self;
        if (_features.Next(core.Config.Config, store.FeatureLevel, leads, now) is { } raise)
        {
            proposals.Enqueue(new ProposalRequest(raise, deadline, _features));
        }

        if (_history.Next(store, leads, now) is { } expiry)
        {
            proposals.Enqueue(new ProposalRequest(expiry, deadline, _history));
        }

        var isSoleVoter = core.Config.Config.Voters.Length == 1;
        var root = store.Root;
        var nowMs = clusterClock.NowMs;
        var mayCorrect = leads && clusterClock.IsAgreed;
        if (_corrector.Next(root, nowMs, mayCorrect, isSoleVoter) is { } correction)
        {
            context.Facts.CorrectingStamps((correction.LastStampMs - correction.NowMs) / 1000);
            proposals.Enqueue(new ProposalRequest(CommandCodec.ToBytes(correction), deadline, _corrector));
        }

        leases.Tick(proposals, clusterClock.NowMs);
        foreach (var end in _transactions.Next(store, leads))
        {
            proposals.Enqueue(new ProposalRequest(end, deadline, _transactions));
        }
    }
}
