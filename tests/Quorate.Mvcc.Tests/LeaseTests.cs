using System.Text;

namespace Quorate.Mvcc.Tests;

public sealed class LeaseTests : IDisposable
{
    private readonly StateMachine _machine = new(new StateMachineOptions());
    private readonly LastResult _sink = new();
    private ulong _index;

    public LeaseTests() => Apply(new FeatureLevelCommand(FeatureLevels.Latest));

    public void Dispose() => _machine.Dispose();

    [Fact]
    public void Revoke_deletes_the_keys_of_a_lease_in_one_revision()
    {
        Apply(new LeaseGrantCommand(7, 10));
        Put("b", 7);
        Put("a", 7);
        Put("c", 0);
        var before = _machine.CurrentRevision;

        var revoked = Apply(new LeaseRevokeCommand(7));

        Assert.Equal((2L, before.Next), (revoked.Deleted, revoked.Revision));
        Assert.Equal("c", Keys());
        Assert.Equal(ApplyError.LeaseNotFound, Apply(new LeaseRevokeCommand(7)).Error);
    }

    [Fact]
    public void Revoke_deletes_only_the_keys_that_are_still_attached()
    {
        Apply(new LeaseGrantCommand(7, 10));
        Apply(new LeaseGrantCommand(8, 10));
        Put("moved", 7);
        Put("moved", 8);
        Put("freed", 7);
        Put("freed", 0);
        Put("deleted", 7);
        Apply(new DeleteRangeCommand(Bytes("deleted")));
        Put("deleted", 0);
        Put("kept", 7);
        Apply(new PutCommand(Bytes("kept"), Bytes("2"), IgnoreLease: true));

        Assert.Equal(1, Apply(new LeaseRevokeCommand(7)).Deleted);
        Assert.Equal("deleted freed moved", Keys());
    }

    [Fact]
    public void Lease_without_keys_creates_no_revision()
    {
        var before = _machine.CurrentRevision;

        Apply(new LeaseGrantCommand(7, 10));
        Apply(new LeaseRenewCommand(7));
        Apply(new LeaseRevokeCommand(7));

        Assert.Equal(before, _machine.CurrentRevision);
    }

    [Fact]
    public void Lease_expiry_is_ignored_if_the_lease_was_renewed_after_the_expiry_was_decided()
    {
        var granted = Apply(new LeaseGrantCommand(7, 10)).Lease;
        Put("a", 7);
        var renewed = Apply(new LeaseRenewCommand(7)).Lease;

        Assert.Equal(0, Apply(new LeaseRevokeCommand(7, granted.RenewedAt)).Deleted);
        Assert.Equal("a", Keys());
        Assert.Equal(1, Apply(new LeaseRevokeCommand(7, renewed.RenewedAt)).Deleted);
    }

    [Fact]
    public void Put_needs_a_lease_that_exists()
    {
        Assert.Equal(ApplyError.LeaseNotFound, Put("a", 7).Error);
        Assert.Equal(ApplyError.None, Apply(new LeaseGrantCommand(7, 10)).Error);
        Assert.Equal(ApplyError.LeaseExists, Apply(new LeaseGrantCommand(7, 20)).Error);
        Assert.Equal(ApplyError.None, Put("a", 7).Error);
        Assert.Equal(ApplyError.LeaseNotFound, Apply(new LeaseRenewCommand(8)).Error);
    }

    [Fact]
    public void Leases_and_their_keys_are_in_snapshots()
    {
        Apply(new LeaseGrantCommand(7, 10));
        Apply(new LeaseGrantCommand(-3, 20));
        Put("a", 7);
        Put("b", 7);
        Put("b", 0);

        using var restored = StoreDriver.Load(StoreDriver.SnapshotOf(_machine));

        using (var view = restored.OpenView())
        {
            Assert.Equal([-3, 7], view.Leases.Leases.Select(static lease => lease.Id));
        }

        var revoke = new CommittedEntry(
            new AppliedId(1, _index + 1), CommittedKind.Command, CommandCodec.ToBytes(new LeaseRevokeCommand(7)), true);
        restored.ApplyBatch([revoke], _sink);
        _machine.ApplyBatch([revoke], _sink);
        Assert.Equal(1, _sink.Result.Deleted);
        Assert.Equal(_machine.Hash, restored.Hash);
    }

    // Older logs can hold a put of the empty key, because earlier versions of Election.Proclaim accepted one.
    [Fact]
    public void Revoking_a_lease_deletes_a_zero_length_key_even_after_a_snapshot_restore()
    {
        Apply(new LeaseGrantCommand(7, 10));
        Put("", 7);
        using var restored = StoreDriver.Load(StoreDriver.SnapshotOf(_machine));
        using (var view = restored.OpenView())
        {
            Assert.Empty(Assert.Single(view.FindLeased([7])));
        }

        var revoke = new CommittedEntry(
            new AppliedId(1, _index + 1), CommittedKind.Command, CommandCodec.ToBytes(new LeaseRevokeCommand(7)), true);
        _machine.ApplyBatch([revoke], _sink);
        restored.ApplyBatch([revoke], _sink);

        Assert.Equal(1, _sink.Result.Deleted);
        Assert.Equal((_machine.Hash, _machine.CurrentRevision), (restored.Hash, restored.CurrentRevision));
    }

    private static ReadOnlyMemory<byte> Bytes(string text) => Encoding.UTF8.GetBytes(text);

    [Fact]
    public void Read_view_lists_the_keys_that_a_lease_had_when_the_view_was_opened()
    {
        Apply(new LeaseGrantCommand(7, 10));
        Apply(new LeaseGrantCommand(-8, 10));
        Put("b", 7);
        Put("a", 7);
        using var before = _machine.OpenView();
        Put("a", -8);
        Put("c", -8);
        using var after = _machine.OpenView();
        Apply(new LeaseRevokeCommand(7));

        Assert.Equal("a b", Text(before.FindLeased([7, -8])));
        Assert.Equal("b", Text(after.FindLeased([7])));
        Assert.Equal("a b c", Text(after.FindLeased([7, -8, 7, 0])));

        static string Text(IEnumerable<byte[]> keys) => string.Join(" ", keys.Select(Encoding.UTF8.GetString));
    }

    [Fact]
    public void Renewing_several_leases_at_once_skips_those_that_do_not_exist()
    {
        Apply(new LeaseGrantCommand(long.MinValue, 10));

        var renewed = Apply(new LeaseRenewBatchCommand([0, long.MinValue, long.MaxValue, long.MinValue])).Renewed;

        var lease = new Lease(long.MinValue, 10, _index);
        Assert.Equal([default, lease, default, lease], renewed!);
        Assert.Equal([lease], _machine.Board.Current.Tables.Leases.Leases);
    }

    [Theory]
    [InlineData(CommandFormat.LeaseRenewBatch, 0)]
    [InlineData(CommandFormat.LeaseRenewBatch, 1)]
    [InlineData(CommandFormat.LeaseRenewBatch, 10)]
    [InlineData(CommandFormat.LeaseCheckpoint, 31)]
    [InlineData(CommandFormat.LeaseCheckpoint, 33)]
    public void Lease_command_of_the_wrong_length_is_malformed(byte kind, int length) =>
        Assert.Equal(ApplyError.Malformed, Apply([CommandFormat.Version, kind, 0, .. new byte[length]]).Error);

    [Theory]
    [InlineData(2UL, 2000, 0UL)]
    [InlineData(1UL, 999, 0UL)]
    [InlineData(1UL, long.MinValue, 0UL)]
    [InlineData(1UL, 2000, ulong.MaxValue)]
    public void Stale_or_inconsistent_lease_checkpoint_is_ignored(ulong term, long ms, ulong covers)
    {
        Apply(new LeaseCheckpointCommand(Term: 1, ClockMs: 1000, _index, WallMs: 0));
        var before = _machine.Board.Current.Tables.LeaseCheckpoints;

        Apply(new LeaseCheckpointCommand(term, ms, covers, WallMs: 0));

        Assert.Same(before, _machine.Board.Current.Tables.LeaseCheckpoints);
    }

    [Fact]
    public void Pruning_unused_lease_checkpoints_does_not_change_the_age_of_any_lease()
    {
        Apply(new LeaseGrantCommand(1, 10_000));
        Apply(new LeaseGrantCommand(2, 10));
        for (var second = 0; second <= 1000; second++)
        {
            Apply(new LeaseRenewCommand(2));
            Apply(new LeaseCheckpointCommand(Term: 1, second * 1000, _index, WallMs: 0));
        }

        var tables = _machine.Board.Current.Tables;
        Assert.Equal([1_000_000, 0], tables.Leases.Leases.Select(lease => tables.LeaseCheckpoints.AgeMs(lease)));
        Assert.InRange(tables.LeaseCheckpoints.Rows, 3, 70);
    }

    private string Keys()
    {
        using var view = _machine.OpenView();
        var all = view.Range(new RangeQuery(KeyRange.FromKey, KeyRange.FromKey));
        return string.Join(' ', all.Kvs.Select(static kv => Encoding.UTF8.GetString(kv.Key.Span)));
    }

    private ApplyResult Put(string key, long lease) => Apply(new PutCommand(Bytes(key), Bytes("1"), lease));

    private ApplyResult Apply(Command command) => Apply(CommandCodec.ToBytes(command));

    private ApplyResult Apply(byte[] payload)
    {
        _machine.ApplyBatch(
            [new CommittedEntry(new AppliedId(1, ++_index), CommittedKind.Command, payload, true)], _sink);
        return _sink.Result;
    }

    private sealed class LastResult : IApplySink
    {
        public ApplyResult Result { get; private set; }

        public void Completed(int ordinal, ApplyResult result) => Result = result;
    }
}
