namespace Quorate.Raft.Tests;

public sealed class InvariantTests
{
    [Fact]
    public void Message_has_its_values()
    {
        var last = new EntryId(new Term(2), new LogIndex(7));

        var violation = Assert.Throws<InvariantViolationException>(
            () => Invariant.Holds(last.Index.Value > 9, $"skipped up to {9}, but the snapshot ends at {last}"));

        Assert.Equal("Invariant violated: skipped up to 9, but the snapshot ends at 7@2.", violation.Message);
    }

    [Fact]
    public void Values_are_not_evaluated_while_the_invariant_holds()
    {
        var evaluations = 0;

        Invariant.Holds(evaluations == 0, $"evaluated {++evaluations} times");

        Assert.Equal(0, evaluations);
    }

    [Fact]
    public void Bad_arguments_of_the_core_are_no_violations()
    {
        var self = new NodeId(1);
        var config = new ClusterConfig([self]);
        var core = new RaftCore(new RaftOptions { Self = self }, new RaftStart(), new NoJitter());
        var snapshot = new SnapshotMetadata(new EntryId(new Term(1), new LogIndex(1)), new LogIndex(1), config);

        Assert.Throws<ArgumentOutOfRangeException>(() => core.HeaderAt(new LogIndex(5)));
        Assert.Throws<ArgumentOutOfRangeException>(() => core.TrimPrefix(new LogIndex(2), snapshot));
        Assert.Throws<ArgumentException>(() => core.Propose([default(ProposalHeader) with { Kind = EntryKind.Noop }]));
    }
}
