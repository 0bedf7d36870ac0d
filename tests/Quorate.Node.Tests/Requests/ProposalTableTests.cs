using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Node.Tests;

public sealed class ProposalTableTests
{
    private static readonly NodeId Self = new(1);
    private readonly Completions _completions = new(new InlineCompletions());
    private readonly ProposalTable _table = new(Self, bootNonce: 7);

    [Fact]
    public void Proposal_is_done_when_its_entry_is_applied()
    {
        var waiter = new Waiter();
        var id = _table.Add(waiter, deadlineTick: 100);
        _table.Placed(id, At(10, 5));

        Applied(new EntryHeader(At(10, 5), EntryKind.Command, id, 60));

        Assert.Equal("done 10@5", waiter.Told);
    }

    [Fact]
    public void Proposal_fails_if_an_entry_of_another_term_takes_its_index()
    {
        var waiter = new Waiter();
        _table.Placed(_table.Add(waiter, deadlineTick: 100), At(10, 5));

        Applied(new EntryHeader(At(10, 6), EntryKind.Noop, ProposalId.None, 56));

        Assert.Equal("not done: replaced", waiter.Told);
    }

    [Fact]
    public void Applied_proposal_succeeds_and_the_proposal_that_it_replaced_in_the_log_fails()
    {
        var first = new Waiter();
        var second = new Waiter();
        _table.Placed(_table.Add(first, deadlineTick: 100), At(10, 5));
        var id = _table.Add(second, deadlineTick: 100);
        _table.Placed(id, At(10, 6));

        Applied(new EntryHeader(At(10, 6), EntryKind.Command, id, 60));

        Assert.Equal("not done: replaced", first.Told);
        Assert.Equal("done 10@6", second.Told);
    }

    [Fact]
    public void Entry_proposed_before_a_restart_does_not_complete_a_new_proposal()
    {
        var waiter = new Waiter();
        var id = _table.Add(waiter, deadlineTick: 100);

        Applied(new EntryHeader(At(10, 5), EntryKind.Command, id with { BootNonce = 6 }, 60));

        Assert.Null(waiter.Told);
    }

    [Fact]
    public void Timeout_gives_an_unknown_outcome_even_if_the_proposal_was_never_appended()
    {
        var waiter = new Waiter();
        _table.Add(waiter, deadlineTick: 5);

        _table.Advance(tick: 4, _completions);
        _completions.Dispatch();
        Assert.Null(waiter.Told);

        _table.Advance(tick: 5, _completions);
        _completions.Dispatch();
        Assert.Equal("unknown", waiter.Told);
    }

    [Fact]
    public void Pending_proposal_gets_an_unknown_outcome_if_a_snapshot_covers_its_index()
    {
        var below = new Waiter();
        var above = new Waiter();
        _table.Placed(_table.Add(below, deadlineTick: 100), At(10, 5));
        _table.Placed(_table.Add(above, deadlineTick: 100), At(11, 5));

        _table.SnapshotPassed(new LogIndex(10), _completions);
        _completions.Dispatch();

        Assert.Equal("unknown", below.Told);
        Assert.Null(above.Told);
    }

    [Fact]
    public void Forwarded_proposal_missing_from_the_log_has_an_unknown_outcome_after_a_leader_change()
    {
        var lost = new Waiter();
        var arrived = new Waiter();
        var current = new Waiter();
        _table.Forwarded(_table.Add(lost, deadlineTick: 100), new Term(5));
        var id = _table.Add(arrived, deadlineTick: 100);
        _table.Forwarded(id, new Term(5));
        _table.Placed(id, At(10, 5));
        _table.Forwarded(_table.Add(current, deadlineTick: 100), new Term(6));

        _table.ForwardsLost(new Term(6), _completions);
        _completions.Dispatch();

        Assert.Equal("unknown", lost.Told);
        Assert.Null(arrived.Told);
        Assert.Null(current.Told);
    }

    [Fact]
    public void Proposal_rejected_twice_fails_once_with_the_first_reason()
    {
        var waiter = new Waiter();
        var id = _table.Add(waiter, deadlineTick: 1);

        _table.Reject(id, RefusalReason.NotLeader, _completions);
        _table.Reject(id, RefusalReason.NoLeader, _completions);
        _table.Advance(tick: 10, _completions);
        _completions.Dispatch();

        Assert.Equal("not done: NotLeader", waiter.Told);
        Assert.Equal(1, waiter.Times);
        Assert.Equal(0, _table.Count);
    }

    [Fact]
    public void Proposal_removed_from_the_table_gets_no_result_and_cannot_be_removed_again()
    {
        var waiter = new Waiter();
        var id = _table.Add(waiter, deadlineTick: 1);
        _table.Placed(id, At(10, 5));

        Assert.True(_table.TryTake(id));
        Assert.False(_table.TryTake(id));
        _table.Advance(tick: 10, _completions);
        Applied(new EntryHeader(At(10, 5), EntryKind.Command, id, 60));

        Assert.Equal(0, waiter.Times);
    }

    [Fact]
    public void Removing_a_proposal_that_has_already_timed_out_returns_false()
    {
        var waiter = new Waiter();
        var id = _table.Add(waiter, deadlineTick: 1);
        _table.Advance(tick: 1, _completions);

        Assert.False(_table.TryTake(id));
    }

    private static EntryId At(ulong index, ulong term) => new(new Term(term), new LogIndex(index));

    private void Applied(EntryHeader header)
    {
        using var state = new StateInUse(new StateMachine(new StateMachineOptions()));
        _table.CompleteBatch([header], new ApplyResult[1], state, _completions);
        _completions.Dispatch();
    }

    private sealed class Waiter : IProposalWaiter
    {
        public string? Told { get; private set; }

        public int Times { get; private set; }

        public void Completed(in ProposeOutcome outcome)
        {
            Told = outcome.ToString();
            Times++;
        }
    }
}
