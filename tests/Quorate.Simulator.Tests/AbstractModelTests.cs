namespace Quorate.Simulator.Tests;

public sealed class AbstractModelTests
{
    // The searches are bounded by states instead of time, so that a busy machine checks as much as an idle one.
    private const int StatesSearched = 3_000_000;

    [Fact]
    public void Every_state_of_the_smallest_model_is_safe()
    {
        var bounds = new AbstractBounds(TermMax: 1, EntriesMax: 1, WritesMax: 1, WithDuplicates: true);

        var explored = AbstractExplorer.Explore(bounds, TimeSpan.FromMinutes(2));

        Assert.True(explored.IsAll, $"{explored}");
    }

    [Fact]
    [Trait("Tier", "Nightly")]
    public void Bounded_search_of_the_full_model_finds_no_safety_violation()
    {
        var explored = AbstractExplorer.Explore(AbstractBounds.Full, TimeSpan.MaxValue, StatesSearched);

        Assert.True(explored.States > StatesSearched, $"{explored}");
    }

    [Fact]
    [Trait("Tier", "Nightly")]
    public void Bounded_search_of_joint_consensus_changes_finds_no_safety_violation()
    {
        var explored = AbstractExplorer.Explore(AbstractBounds.Changing, TimeSpan.MaxValue, StatesSearched);

        Assert.True(explored.States > StatesSearched, $"{explored}");
    }

    [Fact]
    [Trait("Tier", "Nightly")]
    public void Search_finds_a_safety_violation_if_a_membership_change_skips_joint_consensus()
    {
        var bounds = AbstractBounds.Changing with { EntriesMax = 2, Change = AbstractChange.AtOnce };

        var objection = Assert.Throws<CheckerException>(
            () => AbstractExplorer.Explore(bounds, TimeSpan.MaxValue));

        Assert.Contains("AbstractModel", objection.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Follower_appends_only_entries_that_the_leader_has()
    {
        var before = Log(1, 1);
        var leader = Log(1, 1, 2);

        Assert.True(AbstractRules.MayFollow(before, Log(1, 1, 2), leader, from: 0));
        Assert.False(AbstractRules.MayFollow(before, Log(1, 1, 1), leader, from: 0));
    }

    [Fact]
    public void Only_conflicting_entries_are_truncated()
    {
        var leader = Log(1, 1, 1);

        Assert.False(AbstractRules.MayFollow(Log(1, 1, 1), Log(1, 1), leader, from: 0));
        Assert.True(AbstractRules.MayFollow(Log(1, 1, 2), Log(1, 1, 1), leader, from: 0));
    }

    [Fact]
    public void Only_entries_of_the_leaders_term_are_committed_by_counting_replicas()
    {
        Assert.True(AbstractRules.MayCommit(leaderTerm: 3, entryTerm: 3, holders: 2, voters: 3));
        Assert.False(AbstractRules.MayCommit(leaderTerm: 3, entryTerm: 2, holders: 2, voters: 3));
        Assert.False(AbstractRules.MayCommit(leaderTerm: 3, entryTerm: 3, holders: 1, voters: 3));
    }

    private static TermListView Log(params ulong[] terms)
    {
        var list = new TermList();
        foreach (var term in terms)
        {
            list.Add(term);
        }

        return list.View;
    }
}
