using Quorate.Raft;

namespace Quorate.Node.Tests;

public sealed class PendingReadsTests
{
    private readonly Completions _completions = new(new InlineCompletions());
    private readonly PendingReads _reads = new(new LogIndex(4), readsMax: 3);

    [Fact]
    public void A_confirmed_read_waits_until_its_index_is_applied()
    {
        var waiter = new Waiter();
        var id = Begin([new ReadRequest(100, waiter)]);

        _reads.Confirmed(id, new LogIndex(7), _completions);
        _reads.Applied(new LogIndex(6), _completions);
        _completions.Dispatch();
        Assert.Null(waiter.Told);

        _reads.Applied(new LogIndex(7), _completions);
        _completions.Dispatch();
        Assert.True(waiter.Told!.Value.Confirmed);
    }

    [Fact]
    public void A_read_whose_index_is_already_applied_completes_immediately()
    {
        var waiter = new Waiter();
        _reads.Applied(new LogIndex(9), _completions);

        _reads.Confirmed(Begin([new ReadRequest(100, waiter)]), new LogIndex(7), _completions);
        _completions.Dispatch();

        Assert.True(waiter.Told!.Value.Confirmed);
    }

    [Fact]
    public void A_read_completes_immediately_if_its_index_was_applied_before_startup()
    {
        var waiter = new Waiter();

        _reads.Confirmed(Begin([new ReadRequest(100, waiter)]), new LogIndex(4), _completions);
        _completions.Dispatch();

        Assert.True(waiter.Told!.Value.Confirmed);
    }

    [Fact]
    public void Rejected_read_completes_with_the_reason_for_the_rejection()
    {
        var waiter = new Waiter();

        _reads.Rejected(Begin([new ReadRequest(100, waiter)]), RefusalReason.NoLeader, _completions);
        _completions.Dispatch();

        Assert.Equal(RefusalReason.NoLeader, waiter.Told!.Value.Refused);
    }

    [Fact]
    public void New_reads_do_not_start_while_too_many_are_pending()
    {
        ReadRequest[] two = [new ReadRequest(5, new Waiter()), new ReadRequest(50, new Waiter())];
        Begin(two);
        Assert.False(_reads.TryBegin(new Queue<ReadRequest>(two), out _));

        _reads.Advance(tick: 5, _completions);
        Assert.Equal(1, _reads.Count);

        Begin(two);
        Assert.Equal(3, _reads.Count);
    }

    [Fact]
    public void Only_reads_past_their_deadline_time_out()
    {
        var hasty = new Waiter();
        var patient = new Waiter();
        var id = Begin([new ReadRequest(5, hasty), new ReadRequest(50, patient)]);

        _reads.Advance(tick: 5, _completions);
        _reads.Confirmed(id, LogIndex.Zero, _completions);
        _completions.Dispatch();

        Assert.False(hasty.Told!.Value.Confirmed);
        Assert.Null(hasty.Told.Value.Refused);
        Assert.True(patient.Told!.Value.Confirmed);
    }

    [Fact]
    public void A_read_that_times_out_before_its_read_index_is_applied_fails_and_reports_that_index()
    {
        var waiter = new Waiter();
        _reads.Confirmed(Begin([new ReadRequest(100, waiter)]), new LogIndex(7), _completions);

        _reads.Advance(tick: 100, _completions);
        _completions.Dispatch();

        Assert.Equal(new ReadOutcome(Confirmed: false, Refused: null, new LogIndex(7)), waiter.Told);
    }

    private ReadId Begin(ReadRequest[] reads)
    {
        Assert.True(_reads.TryBegin(new Queue<ReadRequest>(reads), out var question));
        return question;
    }

    private sealed class Waiter : IReadWaiter
    {
        public ReadOutcome? Told { get; private set; }

        public void Completed(in ReadOutcome outcome)
        {
            Assert.Null(Told);
            Told = outcome;
        }
    }
}
