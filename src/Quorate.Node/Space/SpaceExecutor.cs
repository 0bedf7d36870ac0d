using Microsoft.Extensions.Logging;
using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Node;

/// <summary>Turns the decisions of <see cref="SpacePolicy"/> into proposals. Owned by the node loop.</summary>
internal sealed class SpaceExecutor(GroupContext context, ILogger logger)
{
    // The pause after an empty search ends early once the amount to free has changed by 1/32.
    private const int SearchGrowthShare = 32;

    private static readonly CommandHead SystemHead = new(AuthTable.System);
    private static readonly TimeSpan LogInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan SearchPause = TimeSpan.FromSeconds(10);

    private readonly PendingProposals _compactions = new(context), _alarms = new(context);
    private readonly List<(string Cause, long UntilTick)> _logged = [];
    private readonly (long UntilTick, long Bytes)[] _emptySearches =
        new (long, long)[Enum.GetValues<Resource>().Length];
    private long _prefixTick;

    /// <summary>Whether compactions are ignored for now, because the last ones have not been applied.</summary>
    public bool IsCompacting => _compactions.Any;

    /// <summary>Proposes the actions, and returns those that it did not have to skip.</summary>
    public List<SpaceAction> Run(List<SpaceAction> actions, ReadView view, Queue<ProposalRequest> proposals)
    {
        // An action is skipped while an earlier one of its kind is in flight. Early compactions of a prefix are also
        // spaced out, because a prefix that keeps waiting for history to expire must not flood the log.
        var now = context.Clock.Now;
        var isCompacting = IsCompacting;
        var isAlarming = _alarms.Any;
        var delaysPrefixes = now < _prefixTick;
        actions.RemoveAll(action => action switch
        {
            SpaceAction.Compact { Account: not SpaceShares.Unlimited, Cause: not null } when delaysPrefixes => true,
            SpaceAction.Compact => isCompacting,
            _ => isAlarming,
        });
        foreach (var (member, isRaised, clearsItself) in actions.OfType<SpaceAction.SetAlarm>())
        {
            _alarms.Add(proposals, new AlarmCommand(new(member.Value, AlarmKind.NoSpace), isRaised, clearsItself));
        }

        foreach (var compact in actions.OfType<SpaceAction.Compact>())
        {
            if (Find(compact, view) is { } revision)
            {
                Compact(compact, revision, view, proposals);
            }
        }

        return actions;
    }

    // Returns the revision to compact to, or null. A precaution is an early compaction that need not free anything. If
    // its search finds nothing, it is repeated only after a pause, or once the amount has changed notably.
    // A mass delete can stop a precaution for an hour, and scanning it in every round would delay the node loop.
    private long? Find(SpaceAction.Compact compact, ReadView view)
    {
        if (compact is not { Cause.Resource: { } resource, Amount: { Least: <= 0, Most: var bytes } })
        {
            return Search();
        }

        var now = context.Clock.Now;
        ref var last = ref _emptySearches[(int)resource];
        if (now < last.UntilTick && Math.Abs(bytes - last.Bytes) <= bytes / SearchGrowthShare)
        {
            return null;
        }

        var revision = Search();
        last = revision is null ? (now + context.Options.Ticks(SearchPause), bytes) : default;
        return revision;

        long? Search() => CompactionSearch.Find(view, compact.Account, compact.UpTo, compact.Amount);
    }

    // Proposes a compaction of one policy's prefix (an account), or of all keys if the account is negative. The latter
    // first releases the pins with which open transactions keep older revisions readable.
    private void Compact(SpaceAction.Compact compact, long revision, ReadView view, Queue<ProposalRequest> proposals)
    {
        var prefix = compact.Account < 0 ? null : view.Root.Tables.Policies.Prefixes[compact.Account].Prefix;
        if (compact.Cause is { } cause)
        {
            Log(revision, prefix, cause);
        }

        if (prefix is not null)
        {
            _prefixTick = context.Clock.Now + context.Options.HeartbeatTicks;
            _compactions.Add(proposals, new CompactPrefixCommand(prefix, revision));
            return;
        }

        // If a release is lost, the compaction fails, and both are proposed again.
        var pins = view.Claims.PinsBelow(revision).ToList();
        pins.ForEach(pin => _compactions.Add(proposals, new ReleaseCommand(pin.Terms.TransactionId), SystemHead));
        if (pins.Count > 0)
        {
            logger.RevokingPins(revision, pins.Count);
        }

        _compactions.Add(proposals, new CompactCommand(revision));
    }

    // Each cause is logged at most once a minute.
    private void Log(long revision, byte[]? prefix, Shortage cause)
    {
        var keys = prefix is null ? "history" : $"the history of prefix \"{PrintableBytes.Escape(prefix)}\"";
        var resource = cause.Resource is { } known ? SpaceText.NameOf(known) : "memory, disk space or quota";
        var reason = cause.Member == NodeId.None
            ? $"a write exceeds its prefix's share of the store's {resource}"
            : $"member \"{context.Facts.NameOf(cause.Member)}\" is running out of {resource}";
        var now = context.Clock.Now;
        _logged.RemoveAll(entry => now >= entry.UntilTick);
        if (_logged.Exists(entry => entry.Cause == keys + reason))
        {
            return;
        }

        _logged.Add((keys + reason, now + context.Options.Ticks(LogInterval)));
        var remedy = cause.Resource is { } lacking ? SpaceText.RemedyFor(lacking) : "give it what it lacks";

        // The text is the same, but a shortage of quota has its own event id.
        if (cause.Resource == Resource.Quota)
        {
            logger.CompactingForQuota(keys, revision, reason, remedy);
        }
        else
        {
            logger.CompactingEarly(keys, revision, reason, remedy);
        }
    }
}
