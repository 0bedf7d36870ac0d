using static Quorate.Mvcc.Tests.StoreDriver;

namespace Quorate.Mvcc.Tests;

/// <summary>
/// A NOSPACE alarm blocks writes that grow the state. A CORRUPT alarm blocks all writes except lease renewals.
/// </summary>
public sealed class AlarmTests : IDisposable
{
    private static readonly Alarm Ours = new(7, AlarmKind.NoSpace);
    private static readonly Alarm Theirs = new(3, AlarmKind.NoSpace);
    private readonly StoreDriver _store = new();

    public AlarmTests() => _store.Apply(new FeatureLevelCommand(AlarmTable.LevelOfAllKinds));

    public void Dispose() => _store.Dispose();

    [Fact]
    public void Puts_are_rejected_until_every_alarm_is_disarmed_but_deletes_continue()
    {
        _store.Put("a", "1");
        _store.Put("b", "1");
        Raise(Ours);
        Raise(Theirs);
        var put = new TxnOperation.Put(new PutCommand(Bytes("a"), Bytes("2")));
        var delete = new TxnOperation.DeleteRange(new DeleteRangeCommand(Bytes("b")));

        Assert.Equal(ApplyError.NoSpace, _store.Put("a", "2").Error);
        Assert.Equal(ApplyError.NoSpace, _store.Apply(new TxnCommand([], [], [put])).Error);
        Assert.Equal(
            ApplyError.NoSpace,
            _store.Apply(new TxnCommand([], [new TxnOperation.Txn(new TxnCommand([], [put], []))], [])).Error);
        Assert.Equal((ApplyError.None, 1), (_store.Delete("a").Error, _store.State.Stats.Keys));
        Assert.Equal(ApplyError.None, _store.Apply(new TxnCommand([], [delete], [])).Error);
        Assert.Equal(ApplyError.None, _store.Apply(new CompactCommand()).Error);

        _store.Apply(new AlarmCommand(Ours, IsRaised: false));
        Assert.Equal(ApplyError.NoSpace, _store.Put("a", "2").Error);
        _store.Apply(new AlarmCommand(Theirs, IsRaised: false));
        Assert.Equal(ApplyError.None, _store.Put("a", "2").Error);
    }

    [Fact]
    public void Snapshot_lists_each_alarm_once_in_member_order()
    {
        Raise(Ours);
        Raise(Theirs);
        Raise(Ours);

        using var loaded = new StoreDriver(Load(SnapshotOf(_store.State)));
        using var view = loaded.State.OpenView();

        Assert.Equal([Theirs, Ours], view.Alarms.Alarms);
        Assert.Equal(ApplyError.NoSpace, loaded.Put("a", "2").Error);
        Assert.Equal(_store.Put("a", "2").Error, loaded.Results[^1].Error);
        Assert.Equal(_store.State.Hash, loaded.State.Hash);
    }

    [Fact]
    public void Raising_an_alarm_fails_if_there_are_too_many_or_its_kind_is_unknown()
    {
        for (var member = 1; member <= AlarmTable.AlarmsMax; member++)
        {
            Raise(new Alarm((ulong)member, AlarmKind.NoSpace));
        }

        Assert.Equal(
            ApplyError.TooManyMembers,
            _store.Apply(new AlarmCommand(new Alarm(9999, AlarmKind.NoSpace), IsRaised: true)).Error);
        Assert.Equal(
            ApplyError.Malformed, _store.Apply(new AlarmCommand(Ours with { Kind = (AlarmKind)3 }, true)).Error);
    }

    [Fact]
    public void Storage_cost_of_a_transaction_is_the_size_of_the_puts_in_its_larger_branch()
    {
        var put = new PutCommand(Bytes("key"), new byte[1000]);
        var small = new TxnOperation.Put(new PutCommand(Bytes("key"), default));

        Assert.InRange(StoreCost.Of(put), 1003, 1200);
        Assert.Equal(
            2 * StoreCost.Of(put),
            StoreCost.Of(new TxnCommand([], [small], [new TxnOperation.Put(put), new TxnOperation.Put(put)])));
        Assert.Equal(0, StoreCost.Of(new TxnCommand([], [new TxnOperation.Range(new RangeQuery(Bytes("a")))], [])));
        Assert.All(
            [new DeleteRangeCommand(Bytes("a")), new CompactCommand(), (Command)new AlarmCommand(Ours, false)],
            command => Assert.Equal(0, StoreCost.Of(command)));
    }

    [Fact]
    public void Corruption_alarm_blocks_all_writes_except_lease_renewals_until_it_is_disarmed()
    {
        var corrupt = Ours with { Kind = AlarmKind.Corrupt };
        _store.Apply(new LeaseGrantCommand(1, 60));
        Command[] writes =
        [
            new PutCommand(Bytes("a"), Bytes("1")), new DeleteRangeCommand(Bytes("a")), new TxnCommand([], [], []),
            new CompactCommand(), new LeaseGrantCommand(2, 60), new LeaseRevokeCommand(1, 0),
        ];

        Raise(corrupt);

        Assert.All(writes, write => Assert.Equal(ApplyError.Corrupt, _store.Apply(write).Error));
        Assert.Equal(ApplyError.None, _store.Apply(new LeaseRenewCommand(1)).Error);
        _store.Apply(new AlarmCommand(corrupt, IsRaised: false));
        Assert.All(writes, write => Assert.Equal(ApplyError.None, _store.Apply(write).Error));
    }

    [Fact]
    public void Automatic_disarm_removes_only_self_clearing_alarms_even_after_a_snapshot_is_loaded()
    {
        var repaired = Ours with { Kind = AlarmKind.Corrupt };
        Raise(Ours);
        Alarm[] both = [repaired, Ours];
        Array.ForEach(both, alarm => _store.Apply(new AlarmCommand(alarm, IsRaised: true, ClearsItself: true)));

        using var loaded = new StoreDriver(Load(SnapshotOf(_store.State)));
        using var before = loaded.State.OpenView();
        Array.ForEach(both, alarm => loaded.Apply(new AlarmCommand(alarm, IsRaised: false, ClearsItself: true)));

        using var after = loaded.State.OpenView();
        Assert.Equal([Ours, repaired], before.Alarms.Alarms);
        Assert.False(before.Alarms.StopsWrites);
        Assert.Equal([Ours], after.Alarms.Alarms);
    }

    [Theory]
    [InlineData(AlarmKind.NoSpace, false, true)]
    [InlineData(AlarmKind.NoSpace, true, false)]
    [InlineData(AlarmKind.Corrupt, false, false)]
    public void Feature_level_2_rejects_alarms_introduced_by_later_levels(AlarmKind kind, bool clears, bool isAllowed)
    {
        using var older = new StoreDriver();
        older.Apply(new FeatureLevelCommand(2));
        var command = new AlarmCommand(new Alarm(1, kind), IsRaised: true, clears);

        var bytes = CommandCodec.ToBytes(command);

        Assert.Equal(isAllowed, older.State.Allows(bytes));
        Assert.True(CommandCodec.TryRead(bytes, out var read, out _));
        Assert.Equal(command, read);
    }

    private void Raise(Alarm alarm) =>
        Assert.Equal(ApplyError.None, _store.Apply(new AlarmCommand(alarm, IsRaised: true)).Error);
}
