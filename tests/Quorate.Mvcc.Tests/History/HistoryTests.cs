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
        var undo = new KeyEdit.Undo(_store.Delete("a/", "a0").Revision.Value);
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

    private (HistoryError? Error, byte[] Preview) Plan(KeyEdit edit, byte[]? preview = null)
    {
        using var view = _store.State.OpenView();
        var plan = EditPlan.Create(view, edit, nowMs: 0, preview);
        return (plan.Fault?.Error, plan.Preview);
    }
}
