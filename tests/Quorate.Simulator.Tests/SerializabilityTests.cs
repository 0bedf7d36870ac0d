namespace Quorate.Simulator.Tests;

/// <summary>Tests the serializability checker on fixed example histories.</summary>
public sealed class SerializabilityTests
{
    [Theory]
    [InlineData(2, 3)]
    [InlineData(3, 2)]
    public void Checker_rejects_write_skew_whichever_transaction_commits_first(long first, long second) =>
        Assert.Contains("at its turn", Judge(FoundEmpty("b", puts: "a", first), FoundEmpty("a", puts: "b", second)));

    [Fact]
    public void Checker_accepts_attempted_write_skew_if_one_transaction_fails_with_a_conflict() =>
        Assert.Null(Judge(FoundEmpty("b", puts: "a", 2), FoundEmpty("a", puts: "b", 2, TxnEnd.Conflict)));

    [Fact]
    public void History_with_a_phantom_read_is_rejected() =>
        Assert.Contains("at its turn", Judge(FoundEmpty("r/", puts: "r/1", 2), FoundEmpty("r/", puts: "r/2", 3)));

    [Fact]
    public void Checker_rejects_a_conflict_error_if_nothing_the_transaction_read_has_changed() => Assert.Contains(
        "changed nothing", Judge(FoundEmpty("a", puts: "a", 2), FoundEmpty("b", puts: "b", 2, TxnEnd.Conflict)));

    [Fact]
    public void Checker_rejects_a_revision_that_no_committed_transaction_produced() =>
        Assert.Contains("lead to revision 1", Judge(FoundEmpty("a", puts: "a", 3)));

    [Fact]
    public void Stale_read_is_rejected_only_if_its_transaction_required_the_latest_data()
    {
        var write = FoundEmpty("a", puts: "a", 2);
        var read = new TxnRecord { Invoked = 20, Returned = 30, Base = 1, Reads = { (TxnSpan.Key("a"), []) } };
        Assert.Null(Judge(write, read));

        read.IsFresh = true;

        Assert.Contains("had ended when it began", Judge(write, read));
    }

    [Fact]
    public void Checker_rejects_bank_accounts_that_sum_to_the_wrong_total()
    {
        var audit = new TxnRecord { Base = 2, Reads = { (TxnSpan.Prefix("t/"), [new TxnRow("t/bank/0", 1, 2)]) } };

        Assert.Contains("total", Judge(FoundEmpty("a", puts: "t/bank/0", 2), audit));
    }

    private static string? Judge(params TxnRecord[] history) => SerializabilityChecker.FindAnomaly(history);

    private static TxnRecord FoundEmpty(string prefix, string puts, long revision, TxnEnd end = TxnEnd.Committed) =>
        new()
        {
            Returned = 10,
            Base = 1,
            Reads = { (TxnSpan.Prefix(prefix), []) },
            Puts = { (puts, 1) },
            End = end,
            Revision = revision,
        };
}
