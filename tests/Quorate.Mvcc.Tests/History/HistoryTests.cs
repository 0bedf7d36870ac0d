using System.Text;
using static Quorate.Mvcc.Tests.StoreDriver;
using static Quorate.Mvcc.Tests.TransactionStore;

namespace Quorate.Mvcc.Tests;

public sealed class HistoryTests : IDisposable
{
    private static readonly KeyEdit Move =
        new KeyEdit.Copy(Bytes("a/"), Bytes("b/"), IsPrefix: true, IsMove: true, Overwrites: false);

    private readonly StoreDriver _store = new(new StateMachineOptions());

    public HistoryTests()
    {
        _store.Apply(new FeatureLevelCommand(8));
        _store.Apply(new CommitCommand { Puts = [Put("a/1"), Put("a/2")] });
    }

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData("a/1", "other", true)]
    [InlineData("a/1", null, true)]
    [InlineData("a/new", "v", true)]
    [InlineData("b/1", "v", true)]
    [InlineData("b/unrelated", "v", false)]
    public void Move_fails_if_its_keys_changed_since_the_preview_but_tolerates_compaction(
        string key, string? value, bool fails)
    {
        var preview = Plan(Move).Preview;

        _ = value is null ? _store.Delete(key) : _store.Put(key, value);
        _store.Put("z", "v");
        _store.Apply(new CompactCommand());
        _store.CompactFully();

        Assert.Equal(fails ? HistoryError.ChangedSincePreview : null, Plan(Move, preview).Error);
        Assert.Equal(HistoryError.InvalidPreview, Plan(new KeyEdit.Undo(2), preview).Error);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void Undoing_a_delete_skips_a_key_whose_lease_was_revoked(bool isRevoked, bool isGrantedAgain)
    {
        _store.Apply(new LeaseGrantCommand(7, 60));
        _store.Apply(Put("a/1") with { Lease = 7 });
        var undo = new KeyEdit.Undo(_store.Delete("a/", "a0").Revision.Value)
        {
            Rules = new([], includesLeased: true),
        };
        var preview = Plan(undo).Preview;
        _store.Apply(isRevoked ? new LeaseRevokeCommand(7) : new LeaseRenewCommand(7));
        _store.Apply(new LeaseGrantCommand(isGrantedAgain ? 7 : 8, 60));
        using var loaded = Load(SnapshotOf(_store.State));
        using var view = loaded.OpenView();

        var plan = EditPlan.Create(view, undo, nowMs: 0);

        Assert.Equal(isRevoked ? [0] : [7L, 0], plan.ToCommit()!.Puts.Select(static put => put.Lease));
        Assert.Equal(isRevoked ? 1 : 0, plan.Skipped.Count);
        Assert.Equal(isRevoked ? HistoryError.ChangedSincePreview : null, Plan(undo, preview).Error);
    }

    [Theory]
    [InlineData(7u, "07000000000000003C000000000000000200000000000000")]
    [InlineData(8u, "07000000000000003C0000000000000002000000000000000100000000000000")]
    public void Encoded_lease_includes_its_grant_revision_from_feature_level_8_on(uint level, string expected)
    {
        using var store = new StoreDriver();
        store.Apply(new FeatureLevelCommand(level));
        store.Apply(new LeaseGrantCommand(7, 60));
        using var view = store.State.OpenView();
        var row = new byte[view.Leases.RowLength(0)];

        view.Leases.WriteRow(0, row);

        Assert.Equal(expected, Convert.ToHexString(row));
    }

    [Fact]
    public void Large_values_shorten_a_history_page_and_make_a_move_fail_as_too_large()
    {
        var value = new byte[1 << 20];
        for (var i = 0; i < 32; i++)
        {
            Assert.Null(Plan(Move).Error);
            _store.Apply(new PutCommand(Bytes($"a/large{i}"), value));
        }

        using var view = _store.State.OpenView();
        Assert.Equal(HistoryError.TooLarge, Plan(Move).Error);
        Assert.Single(ChangeListing.Select(view, new(Span("a/", "a0")), nowMs: 0).Pairs);
    }

    [Fact]
    public void History_scan_visits_a_bounded_number_of_versions_for_small_and_large_key_ranges()
    {
        for (var i = 0; i < 500; i++)
        {
            _store.Put($"z{i}", "v");
        }

        using var view = _store.State.OpenView();
        var large = ChangeListing.Select(view, new(Span("a", "\0")) { Author = "nobody", VisitsMax = 100 }, nowMs: 0);

        Assert.Equal(2, ChangeSource.Visit(view, new([Span("a/", "a0")]), view.Revision.Value, 100).Count());
        Assert.Empty(large.Pairs);
        Assert.NotEmpty(large.Cursor);
    }

    [Fact]
    public void Preview_survives_changes_that_do_not_alter_the_plan_but_not_other_rules()
    {
        var move = Move with { Rules = new([new(Bytes("a/2"))]) };
        var preview = Plan(move).Preview;

        _store.Apply(Put("a/1"));
        _store.Put("a/2", "excluded");
        _store.Put("a/brief", "v");
        _store.Delete("a/brief");

        Assert.Null(Plan(move, preview).Error);
        Assert.Equal(HistoryError.InvalidPreview, Plan(Move, preview).Error);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void Purged_key_is_named_and_the_rest_of_its_prefix_is_undone(bool isDeleted, bool isCompacted)
    {
        _store.Apply(PolicyCommand.ForPrefix(Bytes("a/"), keepHistorySeconds: 86_400));
        _store.Apply(new CommitCommand { Puts = [Put("a/1", "bad"), Put("a/2", "leaked")] });
        _ = isDeleted ? _store.Delete("a/2") : _store.Put("a/2", "rotated");
        _store.Put("z", "v");
        _store.Apply(new PurgeCommand(Bytes("a/2"), default));
        _store.Apply(isCompacted ? new CompactCommand() : Put("z"));
        _store.CompactFully();
        var point = StorePoint.AtRevision(2);

        Assert.Equal("a/1, a/2 Purged", Describe(new KeyEdit.Revert(Span("a/", "a0"), point)));
        Assert.Equal("a/1, a/2 Purged", Describe(new KeyEdit.Undo(3, isCompacted ? Span("a/", "a0") : null)));
        Assert.Equal("NotKept", Describe(new KeyEdit.Revert(new(Bytes("a/2")), point)));
        Assert.Equal(isCompacted, Describe(new KeyEdit.Revert(KeyEdit.AllKeys, point)) == "NotKept");
    }

    [Fact]
    public void Undoing_half_of_a_move_warns_until_the_other_half_is_undone()
    {
        _store.Apply(new CommitCommand { Puts = [Put("b/1")], Removes = [new(Bytes("a/1"))] });
        var revert = new KeyEdit.Revert(Span("b/", "b0"), StorePoint.AtRevision(2));

        Assert.Equal("b/1, PartialRevision", Describe(revert));
        Assert.Equal("a/1, PartialRevision", Describe(new KeyEdit.Undo(3) { Rules = new([Span("b/", "b0")]) }));
        Assert.Equal("a/1, b/1", Describe(new KeyEdit.Undo(3)));
        _store.Apply(Put("a/1"));
        Assert.Equal("b/1", Describe(revert));
    }

    [Fact]
    public void Time_that_may_select_the_wrong_state_causes_an_error_or_a_warning()
    {
        const long StartMs = 1L << 41, NowMs = StartMs + 9000;
        foreach (var (at, ms) in new[] { StartMs, StartMs, NowMs }.Index())
        {
            var stamp = new Stamp(ms, AuthorKind.User, "bob"u8);
            _store.Gather(CommittedKind.Command, CommandCodec.ToBytes(Put("a/1", $"{at}"), default, stamp));
            _store.Flush();
        }

        Assert.Equal("a/1", Revert(StorePoint.Ago(10), NowMs));
        Assert.Equal("a/1, SharedTime", Revert(StorePoint.AtTime(StartMs), NowMs));
        Assert.Equal("FutureTime", Revert(StorePoint.AtTime(NowMs + 2000), NowMs));
        Assert.Equal("ClockBehind", Revert(StorePoint.Ago(10), NowMs - 5000));
        Assert.Equal("a/1, WrongClock", Revert(StorePoint.AtTime(NowMs - 1), NowMs - 5000));

        string Revert(StorePoint point, long nowMs) => Describe(new KeyEdit.Revert(Span("a/", "a0"), point), nowMs);
    }

    private string Describe(KeyEdit edit, long nowMs = 0)
    {
        using var view = _store.State.OpenView();
        var plan = EditPlan.Create(view, edit, nowMs);
        return plan.Fault?.Error.ToString() ?? string.Join(", ", plan.Changes.Pairs
            .Select(static pair => Encoding.UTF8.GetString(pair.Key))
            .Concat(plan.Skipped.Select(static skip => $"{Encoding.UTF8.GetString(skip.Key.Span)} {skip.Reason}"))
            .Concat(plan.Warnings.Select(static warning => $"{warning.Kind}")));
    }

    private (HistoryError? Error, byte[] Preview) Plan(KeyEdit edit, byte[]? preview = null)
    {
        using var view = _store.State.OpenView();
        var plan = EditPlan.Create(view, edit, nowMs: 0, preview);
        return (plan.Fault?.Error, plan.Preview);
    }
}
