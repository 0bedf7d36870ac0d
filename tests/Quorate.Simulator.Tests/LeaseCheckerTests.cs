using Quorate.Mvcc;

namespace Quorate.Simulator.Tests;

public sealed class LeaseCheckerTests
{
    private readonly EventQueue _events = new();
    private readonly HistoryChecker _history = new();
    private readonly FaultTable _table = new();
    private readonly AwakeClock _clock;
    private readonly LeaseChecker _leases;
    private ulong _index;

    public LeaseCheckerTests()
    {
        _clock = new AwakeClock(_events, toldAfterSuspendUs: 500_000);
        _leases = new LeaseChecker(_clock, _history, _table);
    }

    [Fact]
    public void A_lease_may_expire_after_its_ttl()
    {
        var granted = Commit(OperationKind.LeaseGrant);
        Pass(seconds: 11);

        Commit(OperationKind.LeaseRevoke, granted);

        Assert.Equal((1, 0), (_table[FaultKind.LeaseEnded], _history.Model.Leases.Count));
    }

    [Fact]
    public void A_lease_that_ends_too_early_is_rejected()
    {
        Commit(OperationKind.LeaseGrant);
        Pass(seconds: 8);
        var renewed = Commit(OperationKind.LeaseRenew);
        Pass(seconds: 8);

        var objection = Assert.Throws<CheckerException>(() => Commit(OperationKind.LeaseRevoke, renewed));
        Assert.Contains("8000 ms after it was renewed", objection.Message);
    }

    [Fact]
    public void Lease_survives_an_expiry_that_was_proposed_before_its_last_renewal()
    {
        var granted = Commit(OperationKind.LeaseGrant);
        Pass(seconds: 11);
        Commit(OperationKind.LeaseRenew);

        Commit(OperationKind.LeaseRevoke, granted);

        Assert.Equal((1, 1), (_table[FaultKind.LeaseSaved], _history.Model.Leases.Count));
    }

    [Fact]
    public void A_suspend_of_all_machines_does_not_age_a_lease()
    {
        var granted = Commit(OperationKind.LeaseGrant);
        _clock.Note(doesAnyRun: false);
        Pass(seconds: 60);
        _clock.Note(doesAnyRun: true);

        Assert.Throws<CheckerException>(() => Commit(OperationKind.LeaseRevoke, granted));
    }

    private void Pass(long seconds) => _events.RunNext(_events.Now + (seconds * 1_000_000));

    private ulong Commit(OperationKind kind, ulong renewedAt = 0)
    {
        var operation = TenSecondLease.OperationAfter(_index, kind, renewedAt);
        _history.Committed(++_index, operation);
        _leases.Committed(_index, operation);
        return _index;
    }
}
