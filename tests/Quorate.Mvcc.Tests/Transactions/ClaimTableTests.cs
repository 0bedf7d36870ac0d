using static Quorate.Mvcc.Tests.StoreDriver;
using static Quorate.Mvcc.Tests.TransactionStore;

namespace Quorate.Mvcc.Tests;

/// <summary>
/// Tests the two claims that a transaction can hold: a pin keeps a revision from being compacted, and a reservation
/// blocks other writers from a key range.
/// </summary>
public sealed class ClaimTableTests : IDisposable
{
    private readonly StoreDriver _store = NewStore();

    public void Dispose() => _store.Dispose();

    [Fact]
    public void Range_reservation_survives_a_snapshot_and_blocks_other_writers_until_its_transaction_commits()
    {
        _store.Apply(Claim(1, Span("b", "d")));
        using var loaded = new StoreDriver(Load(SnapshotOf(_store.State)));
        var delete = new DeleteRangeCommand(Bytes("a"), Bytes("\0"));
        Command[] others =
        [
            Put("b"), delete, Add("c", 1), new TxnCommand([], [new TxnOperation.Put(Put("c"))], []),
            new TxnCommand([], [new TxnOperation.DeleteRange(delete)], []), Claim(2, Span("c", "e")),
        ];

        Assert.All(others, (other, id) => Assert.Equal(ApplyError.Reserved, loaded.Request((ulong)id, other).Error));
        Assert.Equal(ApplyError.None, loaded.Apply(Put("d")).Error);
        Assert.Equal(ApplyError.None, loaded.Apply(Add("c", 1) with { TransactionId = 1 }).Error);
        Assert.All(others, (other, id) => Assert.Equal(ApplyError.None, loaded.Request((ulong)id, other).Error));
    }

    [Fact]
    public void Repeating_a_request_renews_a_compaction_pin_but_not_a_range_reservation()
    {
        _store.Apply(Claim(1));
        _store.Apply(Claim(1, Span("a")));
        var first = _store.State.Claims.Claims.ToList();
        _store.Apply(Claim(1));
        _store.Apply(Claim(1, Span("b")));

        first.ForEach(claim => _store.Apply(new ReleaseCommand(1, claim.GrantedAt)));

        Assert.True(Assert.Single(_store.State.Claims.Claims).Terms.IsPin);
    }

    [Fact]
    public void Compaction_past_a_pinned_revision_is_rejected_until_the_pin_is_released()
    {
        var pinned = _store.Put("a", "1").Revision;
        _store.Apply(Claim(1));
        _store.Put("a", "2");

        Assert.Equal(ApplyError.Pinned, _store.Apply(new CompactCommand()).Error);
        Assert.Equal(ApplyError.None, _store.Apply(new CompactCommand(pinned.Value)).Error);
        _store.Apply(new ReleaseCommand(1));
        Assert.Equal(ApplyError.None, _store.Apply(new CompactCommand()).Error);
        Assert.Equal(ApplyError.Compacted, _store.Apply(Claim(1) with { Revision = pinned }).Error);
    }

    [Fact]
    public void Range_reservation_is_rejected_once_the_maximum_count_is_reached()
    {
        for (var id = 1UL; id <= TransactionLimits.ReservationsMax; id++)
        {
            Assert.Equal(ApplyError.None, _store.Apply(Claim(id, Span($"k{id}"))).Error);
        }

        Assert.Equal(ApplyError.TooManyClaims, _store.Apply(Claim(999, Span("other"))).Error);
    }
}
