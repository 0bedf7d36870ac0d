using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Simulator;

/// <summary>
/// Checks that every committed membership change comes from a request that was not reported as rejected.
/// </summary>
internal sealed class ChangeBook
{
    private readonly Dictionary<string, List<AskedChange>> _askedFor = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _effects = new(StringComparer.Ordinal);
    private readonly List<Roster> _committed = [Roster.Empty];
    private (ClusterConfig Config, Roster Roster) _last = (ClusterConfig.Empty, Roster.Empty);

    /// <summary>Records a request.</summary>
    public AskedChange Asked(MemberChange change)
    {
        var asked = new AskedChange(change, _committed.Count - 1);
        foreach (var effect in EffectsOf(change))
        {
            if (!_askedFor.TryGetValue(effect, out var others))
            {
                _askedFor[effect] = others = [];
            }

            others.Add(asked);
        }

        return asked;
    }

    /// <summary>Whether a member has had these addresses at any time since the change was requested.</summary>
    public bool WasAt(AskedChange asked, NodeId member, IReadOnlyList<string> urls) => _committed
        .Skip(asked.RostersBefore)
        .Any(roster => roster.Find(member) is { } found
            && found.PeerUrls.Order(StringComparer.Ordinal).SequenceEqual(urls.Order(StringComparer.Ordinal)));

    /// <summary>Called for each committed configuration, in order.</summary>
    public void Committed(ClusterConfig config)
    {
        var roster = Roster.Of(config);
        _committed.Add(roster);
        foreach (var member in roster.Members)
        {
            var before = _last.Roster.Find(member.Id);
            if (member.Name.StartsWith('m'))
            {
                Happened(NameEffect(member.Name));
            }

            foreach (var url in member.PeerUrls.Where(IsAnnounced))
            {
                Happened(UrlEffect(url));
            }

            if (before is { StaysLearner: true, IsAnnounced: false } && _last.Config.IsLearner(member.Id)
                && config.IsVoter(member.Id))
            {
                Happened($"promotion of {member.Id}");
            }
        }

        foreach (var gone in _last.Roster.Members.Where(member => roster.Find(member.Id) is null))
        {
            Happened(RemovalEffect(gone.Id));
        }

        _last = (config, roster);
    }

    /// <summary>Checks that no rejected request has taken effect.</summary>
    public void Judge()
    {
        foreach (var effect in _effects)
        {
            JudgeOne(effect);
        }
    }

    private static IEnumerable<string> EffectsOf(MemberChange change) => change switch
    {
        MemberChange.Add add => [NameEffect(add.Name)],
        MemberChange.Announce announce => announce.PeerUrls.Where(IsAnnounced).Select(UrlEffect),
        MemberChange.Update update => update.PeerUrls.Where(IsAnnounced).Select(UrlEffect),
        MemberChange.Promote promote => [$"promotion of {promote.Member}"],
        MemberChange.Remove remove => [RemovalEffect(remove.Member)],
        MemberChange.Replace replace => [NameEffect(replace.Name), RemovalEffect(replace.Member)],
        _ => [],
    };

    private static bool IsAnnounced(string url) => url.Contains("later", StringComparison.Ordinal);

    private static string NameEffect(string name) => $"member {name}";

    private static string UrlEffect(string url) => $"member at {url}";

    private static string RemovalEffect(NodeId id) => $"removal of {id}";

    private void Happened(string effect)
    {
        if (_effects.Add(effect))
        {
            JudgeOne(effect);
        }
    }

    private void JudgeOne(string effect)
    {
        if (!_askedFor.TryGetValue(effect, out var asked))
        {
            throw new CheckerException("Outcomes", $"{effect}: committed, and nobody asked for it");
        }

        if (asked.TrueForAll(static change => change.Outcome is { Kind: OutcomeKind.NotDone }))
        {
            throw new CheckerException(
                "Outcomes", $"{effect}: committed, and told not done: {asked[^1].Change}: {asked[^1].Outcome}");
        }
    }
}

/// <summary>A requested membership change and its reported outcome.</summary>
/// <param name="change">The requested change.</param>
/// <param name="rostersBefore">
/// The index, in the history of committed member lists, of the list that was current when the request was made.
/// </param>
internal sealed class AskedChange(MemberChange change, int rostersBefore)
{
    public int RostersBefore => rostersBefore;

    public MemberChange Change => change;

    /// <summary>Null until an outcome is reported.</summary>
    public ChangeOutcome? Outcome { get; set; }
}
