using System.Text;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Server.Services;
using Quorate.Server.Tests.Http;
using Shared;

namespace Quorate.Server.Tests.Service;

/// <summary>
/// Tests what each isolation level reads on a member that cannot reach a quorum. The member has applied a put of key
/// "a". A put of key "b" is in its log, but has not been applied.
/// </summary>
public sealed class IsolationLevelTests : IAsyncLifetime
{
    private const long HourMs = 3_600_000;
    private ApiUnderTest _api = null!;
    private bool _hasMajority;

    private TransactionCalls Calls => _api.Services.Transactions;

    public async Task InitializeAsync()
    {
        _api = await ApiUnderTest.StartAsync();
        _api.Member.ReadIndex = () => new ReadOutcome(_hasMajority, null, LogIndex.Zero);
        _api.Member.Apply(Put("a"));
        _api.Member.Append(Put("b"));
    }

    public async Task DisposeAsync() => await _api.DisposeAsync();

    [Theory]
    [InlineData("Uncommitted", 3, "ab")]
    [InlineData("Eventual", 3, "ab")]
    [InlineData("EventualCommitted", 2, "a")]
    [InlineData("BoundedStaleness", 2, "a")]
    public async Task Weak_isolation_reads_a_stable_snapshot_without_a_quorum(string name, long revision, string keys)
    {
        var (basis, served) = (await BeginAsync(Enum.Parse<IsolationLevel>(name))).Value;
        _api.Member.Append(Put("c"));

        Assert.Equal((name, revision, keys), ($"{served}", basis.Revision.Value, await ReadAsync(basis)));
        _api.Member.ApplyLog();
        Assert.Equal(keys, await ReadAsync(basis));
    }

    [Theory]
    [InlineData(false, "ab")]
    [InlineData(true, "BasisLost")]
    public async Task Transaction_with_eventual_isolation_fails_only_if_log_entries_it_read_are_overwritten(
        bool isReplaced, string read)
    {
        var basis = (await BeginAsync(IsolationLevel.Eventual)).Value.Basis;
        var confirmed = Calls.Reads.ConfirmAsync(basis, Within(HourMs));
        Assert.False(confirmed.IsCompleted);

        _api.Member.Log.RemoveAll(entry => isReplaced && entry.Id == basis.Tail);
        _api.Member.Append(Put("c"), term: 4);
        _api.Member.ApplyLog();

        Assert.Equal(isReplaced ? FailureCode.BasisLost : null, (await confirmed).Rejected?.Code);
        Assert.Equal(read, await ReadAsync(basis));
    }

    [Fact]
    public async Task Bounded_staleness_transaction_is_rejected_unless_a_quorum_was_reached_recently()
    {
        Assert.NotNull((await BeginAsync(IsolationLevel.BoundedStaleness, HourMs)).Rejected);
        _hasMajority = true;
        var first = await BeginAsync(IsolationLevel.BoundedStaleness, HourMs);
        _hasMajority = false;
        var second = await BeginAsync(IsolationLevel.BoundedStaleness, HourMs);

        Assert.Equal(IsolationLevel.Linearizable, first.Value.Level);
        Assert.Equal(IsolationLevel.BoundedStaleness, second.Value.Level);
        Assert.NotNull((await BeginAsync(IsolationLevel.Linearizable)).Rejected);
        await Wait.UntilAsync(
            async () => (await BeginAsync(IsolationLevel.BoundedStaleness, ageMs: 1)).Rejected is not null);
        Assert.Empty(_api.Member.Proposed);
    }

    [Fact]
    public async Task Transaction_does_not_begin_until_the_member_reaches_the_requested_minimum_revision()
    {
        var hasty = await Calls.BeginAsync(IsolationLevel.EventualCommitted, new Revision(3), 0, Within(1));
        var patient = Calls.BeginAsync(IsolationLevel.EventualCommitted, new Revision(3), 0, Within(HourMs));

        _api.Member.ApplyLog();

        Assert.Equal(FailureCode.Behind, hasty.Rejected?.Code);
        Assert.Equal("ab", await ReadAsync((await patient).Value.Basis));
    }

    private static PutCommand Put(string key) => new(Encoding.ASCII.GetBytes(key), default);

    private static CallOptions Within(long ms) =>
        new(Deadline.After(TimeProvider.System, TimeSpan.FromMilliseconds(ms)), Caller.Node);

    private ValueTask<Outcome<(Basis Basis, IsolationLevel Level)>> BeginAsync(IsolationLevel level, long ageMs = 0) =>
        Calls.BeginAsync(level, Revision.None, ageMs, Within(HourMs));

    private async Task<string> ReadAsync(Basis basis) =>
        (await Calls.Reads.ReadAsync(basis, new RangeQuery(KeyRange.FromKey, KeyRange.FromKey), Within(1)))
            .TryGet(out var page, out var refused)
            ? string.Concat(page.Kvs.Select(kv => Encoding.ASCII.GetString(kv.Key.Span)))
            : $"{refused.Code}";
}
