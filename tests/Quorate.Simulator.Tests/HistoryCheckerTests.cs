using Quorate.Mvcc;

namespace Quorate.Simulator.Tests;

/// <summary>The history checker, on fixed example histories.</summary>
public sealed class HistoryCheckerTests
{
    private readonly HistoryChecker _checker = new();
    private int _lastId;

    [Fact]
    public void A_valid_history_passes()
    {
        Commit(Put("a", "1"), index: 1, revision: 2);
        Answer(Read("a"), revision: 2, new Pair("a", "1", 2, 2, 1));

        _checker.Finish();
    }

    [Fact]
    public void A_lost_write_is_rejected()
    {
        var lost = Put("a", "1");
        lost.Outcome = OperationOutcome.Done;
        lost.Index = 1;
        lost.Revision = 2;
        _checker.Returned(lost);

        Objects("was acknowledged and is not committed");
    }

    [Fact]
    public void A_stale_read_is_rejected()
    {
        Commit(Put("a", "1"), index: 1, revision: 2);
        Commit(Put("a", "2"), index: 2, revision: 3);
        Answer(Read("a"), revision: 2, new Pair("a", "1", 2, 2, 1));

        Objects("is stale");
    }

    [Fact]
    public void A_read_that_began_before_the_write_ended_may_miss_it()
    {
        Commit(Put("a", "1"), index: 1, revision: 2);
        var read = Read("a");
        Commit(Put("a", "2"), index: 2, revision: 3);
        Answer(read, revision: 2, new Pair("a", "1", 2, 2, 1));

        _checker.Finish();
    }

    [Fact]
    public void A_write_that_commits_after_its_client_got_a_rejection_fails_the_check()
    {
        var refused = Put("a", "1");
        refused.Outcome = OperationOutcome.NotDone;
        _checker.Returned(refused);

        var objection = Assert.Throws<CheckerException>(() => _checker.Committed(1, refused));
        Assert.Contains("was refused", objection.Message);
    }

    [Fact]
    public void A_write_that_is_in_the_log_twice_fails_the_check()
    {
        var doubled = Put("a", "1");
        _checker.Committed(1, doubled);

        var objection = Assert.Throws<CheckerException>(() => _checker.Committed(2, doubled));
        Assert.Contains("is committed twice", objection.Message);
    }

    [Fact]
    public void A_write_with_an_unknown_outcome_passes_whether_or_not_it_is_in_the_log()
    {
        var there = Put("a", "1");
        var absent = Put("a", "2");
        there.Outcome = absent.Outcome = OperationOutcome.Unknown;
        _checker.Returned(there);
        _checker.Returned(absent);
        _checker.Committed(1, there);

        _checker.Finish();
    }

    [Fact]
    public void Writes_logged_out_of_real_time_order_fail_the_check()
    {
        Commit(Put("a", "1"), index: 1, revision: 2);
        var early = Put("a", "0");
        early.IndexFloor = 5;

        var objection = Assert.Throws<CheckerException>(() => _checker.Committed(2, early));
        Assert.Contains("which was answered before it was called", objection.Message);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_write_that_commits_at_a_revision_read_before_the_write_began_fails_the_check(bool isStale)
    {
        Commit(Put("a", "1"), index: 1, revision: 2);
        var read = Read("a", isStale ? OperationKind.StaleRead : OperationKind.Read);
        Answer(read, revision: 3, new Pair("a", "2", 2, 3, 2));
        var later = Put("a", "3");

        var objection = Assert.Throws<CheckerException>(() => _checker.Committed(2, later));
        Assert.Contains("which was seen before it was called", objection.Message);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public void A_transaction_that_reports_the_wrong_branch_fails_the_check(long version, bool told)
    {
        Commit(Put("a", "1"), index: 1, revision: 2);
        var txn = new Operation
        {
            Id = ++_lastId,
            Client = 0,
            Node = 0,
            Kind = OperationKind.Txn,
            InvokedUs = _lastId,
            Guards = [new Guard("a", CompareTarget.Version, CompareRelation.Equal, version, "")],
            Writes = [new Pair("a", "2")],
            Otherwise = [new Pair("a", "3")],
        };
        _checker.Invoked(txn);
        txn.Succeeded = told;
        Commit(txn, index: 2, revision: 3);
        Answer(Read("a"), revision: 3, new Pair("a", told ? "2" : "3", 2, 3, 2));
        _checker.Finish();

        txn.Succeeded = !told;
        _checker.Returned(txn);
        Objects("was told that its conditions hold");
    }

    [Fact]
    public void A_read_that_returns_the_wrong_value_fails_the_check()
    {
        Commit(Put("a", "1"), index: 1, revision: 2);
        Answer(Read("a"), revision: 2, new Pair("a", "9", 2, 2, 1));

        Objects("saw");
    }

    [Fact]
    public void Identical_lease_renewals_pass_if_each_has_its_own_log_entry()
    {
        var (mine, open) = (Renew(), Renew());
        _checker.Committed(1, Renew(isAsked: false));
        _checker.Committed(2, Renew(isAsked: false));
        Rejected(mine, index: 2);
        open.Outcome = OperationOutcome.Unknown;
        _checker.Returned(open);

        _checker.Finish();
    }

    [Fact]
    public void A_committed_lease_renewal_that_no_client_requested_fails_the_check()
    {
        _checker.Committed(1, Renew(isAsked: false));

        Objects("nobody has asked for it");
    }

    [Fact]
    public void Two_lease_renewals_that_report_the_same_log_entry_fail_the_check()
    {
        var (one, other) = (Renew(), Renew());
        _checker.Committed(1, Renew(isAsked: false));
        Rejected(one, index: 1);
        Rejected(other, index: 1);

        Objects("stands elsewhere or nowhere");
    }

    private void Objects(string because)
    {
        var objection = Assert.Throws<CheckerException>(_checker.Finish);
        Assert.Contains(because, objection.Message);
    }

    private Operation Put(string key, string value)
    {
        var put = new Operation
        {
            Id = ++_lastId,
            Client = 0,
            Node = 0,
            Kind = OperationKind.Put,
            InvokedUs = _lastId,
            Writes = [new Pair(key, value)],
        };
        _checker.Invoked(put);
        return put;
    }

    private Operation Renew(bool isAsked = true)
    {
        var renewal = new Operation
        {
            Id = isAsked ? ++_lastId : -++_lastId,
            Client = 0,
            Node = 0,
            Kind = OperationKind.LeaseRenew,
            InvokedUs = _lastId,
            Lease = 7,
        };
        if (isAsked)
        {
            _checker.Invoked(renewal);
        }

        return renewal;
    }

    // Completes a renewal as rejected because its lease does not exist.
    private void Rejected(Operation renewal, ulong index)
    {
        renewal.Outcome = OperationOutcome.Done;
        renewal.IsRejected = true;
        renewal.Index = index;
        renewal.Revision = 1;
        _checker.Returned(renewal);
    }

    private Operation Read(string key, OperationKind kind = OperationKind.Read)
    {
        var read = new Operation
        {
            Id = ++_lastId,
            Client = 0,
            Node = 0,
            Kind = kind,
            InvokedUs = _lastId,
            Low = key,
            High = key + "\0",
        };
        _checker.Invoked(read);
        return read;
    }

    private void Commit(Operation write, ulong index, long revision)
    {
        _checker.Committed(index, write);
        write.Outcome = OperationOutcome.Done;
        write.Index = index;
        write.Revision = revision;
        _checker.Returned(write);
    }

    private void Answer(Operation read, long revision, params Pair[] seen)
    {
        read.Outcome = OperationOutcome.Done;
        read.Revision = revision;
        read.Seen = seen;
        _checker.Returned(read);
    }
}
