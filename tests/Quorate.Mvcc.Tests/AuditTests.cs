using static Quorate.Mvcc.Tests.StoreDriver;

namespace Quorate.Mvcc.Tests;

/// <summary>Replicas with equal states have equal hashes, regardless of local maintenance.</summary>
public sealed class AuditTests : IDisposable
{
    private readonly StoreDriver _store = new();

    public void Dispose() => _store.Dispose();

    [Fact]
    public void Recorded_state_hashes_do_not_depend_on_how_entries_are_batched()
    {
        using var batched = new StoreDriver();
        List<ulong> hashes = [0];
        for (var i = 1; i <= 13; i++)
        {
            var put = new PutCommand(Bytes("k"), Bytes($"{i}"));
            _store.Apply(put);
            batched.Gather(put);
            hashes.Add(_store.State.Hash);
        }

        batched.Flush();

        using var one = _store.State.OpenView();
        using var other = batched.State.OpenView();
        Assert.Equal([(13UL, hashes[13]), (12UL, hashes[12]), (8UL, hashes[8])], one.Marks.All());
        Assert.Equal(one.Marks.All(), other.Marks.All());
        Assert.Null(one.Marks.At(10));
    }

    [Fact]
    public void Audit_hashes_are_unaffected_by_concurrent_writes_and_space_reclamation()
    {
        Write(300);
        _store.Apply(new CompactCommand(150));
        using var loaded = Load(SnapshotOf(_store.State));

        var slow = Run(_store.State, between: () =>
        {
            Write(3);
            _store.State.CompactStep(512);
        });

        Assert.True(slow.IsComplete);
        Assert.Equal(Run(loaded).Marks.All(), slow.Marks.All());
        Assert.False(Run(_store.State, slow).FoundChange);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(100)]
    public void Next_audit_finds_a_flipped_bit_regardless_of_later_writes(int writes)
    {
        Write(20);
        _store.Put("last", "value");
        var first = Run(_store.State);
        Write(writes);

        MemoryRot.Strike(_store.State.OpenView(), "last");

        Assert.True(Run(_store.State, first).FoundChange);
    }

    [Fact]
    public void Compaction_aborts_a_running_audit_and_is_not_mistaken_for_corruption()
    {
        Write(50);
        var first = Run(_store.State);

        var overtaken = Run(_store.State, first, between: () => _store.Apply(new CompactCommand()));

        Assert.False(overtaken.IsComplete);
        Assert.False(Run(_store.State, first).FoundChange);
    }

    private static RecordAudit Run(StateMachine state, RecordAudit? earlier = null, Action? between = null)
    {
        for (RecordAudit? audit = null; ; between?.Invoke())
        {
            using var view = state.OpenView();
            audit ??= new RecordAudit(view, earlier);
            if (!audit.Step(view, between is null ? int.MaxValue : 200))
            {
                return audit;
            }
        }
    }

    private void Write(int count)
    {
        for (var i = 0; i < count; i++)
        {
            _ = i % 17 == 16 ? _store.Delete("k2", "k7") : _store.Put($"k{i % 10}", $"{i}");
        }
    }
}
