namespace Quorate.Simulator.Tests;

public sealed class LeaseTimeCheckerTests
{
    private const long TickMs = 10;
    private const long LongOutageMs = 60_000;

    private readonly EventQueue _events = new();
    private readonly HistoryChecker _history = new();
    private readonly LeaseTimeChecker _times;
    private ulong _index;

    public LeaseTimeCheckerTests() => _times = new LeaseTimeChecker(_events, _history);

    [Fact]
    public void An_expiry_before_the_ttl_is_rejected()
    {
        var granted = Commit(OperationKind.LeaseGrant);
        Lead(ms: 9000);

        var error = Assert.Throws<CheckerException>(() => Commit(OperationKind.LeaseRevoke, granted));
        Assert.Contains("after only 9000 ms with a leader", error.Message);
    }

    [Fact]
    public void Only_the_start_of_an_outage_counts_toward_the_ttl()
    {
        var granted = Commit(OperationKind.LeaseGrant);
        Lead(ms: 1000);
        Pass(LongOutageMs);

        var error = Assert.Throws<CheckerException>(() => Commit(OperationKind.LeaseRevoke, granted));
        Assert.Contains("after only 2500 ms with a leader", error.Message);
    }

    [Fact]
    public void A_leader_that_commits_and_fails_before_its_first_tick_counts_like_any_other()
    {
        Pass(LongOutageMs);
        var granted = Commit(OperationKind.LeaseGrant);
        Pass(ms: 400);
        Lead(ms: 9000);

        var error = Assert.Throws<CheckerException>(() => Commit(OperationKind.LeaseRevoke, granted));
        Assert.Contains("after only 9400 ms with a leader", error.Message);
    }

    [Fact]
    public void An_expiry_is_accepted_if_the_start_of_an_outage_completes_the_ttl()
    {
        Pass(LongOutageMs);
        var granted = Commit(OperationKind.LeaseGrant);
        Pass(ms: 400);
        Lead(ms: 9500);

        Assert.Null(Record.Exception(() => Commit(OperationKind.LeaseRevoke, granted)));
    }

    private void Pass(long ms) => _events.RunNext(_events.Now + (ms * 1000));

    private void Lead(long ms)
    {
        for (var ledMs = 0L; ledMs < ms; ledMs += TickMs)
        {
            Pass(TickMs);
            _times.LeaderRuns();
        }
    }

    private ulong Commit(OperationKind kind, ulong renewedAt = 0)
    {
        var operation = TenSecondLease.OperationAfter(_index, kind, renewedAt);
        _history.Committed(++_index, operation);
        _times.Committed(_index, operation);
        return _index;
    }
}
