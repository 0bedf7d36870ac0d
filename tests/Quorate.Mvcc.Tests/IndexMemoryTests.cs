namespace Quorate.Mvcc.Tests;

/// <summary>
/// Each batch of writes publishes a new version of the index tree. A memory block that is created in batch b and
/// replaced in batch r is reachable only from versions b to r - 1.
/// </summary>
public sealed unsafe class IndexMemoryTests
{
    [Theory]
    [InlineData(4, false)]
    [InlineData(5, true)]
    [InlineData(7, true)]
    [InlineData(8, false)]
    public void A_replaced_tree_node_is_kept_only_while_a_reader_can_reach_it(long pin, bool expected)
    {
        using var memory = new IndexMemory(retiredMax: 1, poison: false);
        var pins = new PinTable();
        var node = memory.NewNode(BlockKind.Leaf, batch: 5);
        var slot = pins.Take(pin);

        memory.Retire(node, batch: 8);
        memory.Sweep(pins);

        Assert.Equal(expected ? 1 : 0, memory.RetiredCount);
        slot.Release();
        memory.Sweep(pins);
        Assert.Equal(0, memory.RetiredCount);
    }

    [Fact]
    public void A_memory_block_created_and_discarded_in_the_same_write_batch_is_freed_immediately()
    {
        using var memory = new IndexMemory(retiredMax: 1, poison: false);
        var pins = new PinTable();
        _ = pins.Take(3);

        memory.Retire((void*)memory.NewSeparator("key"u8, batch: 3), batch: 3);

        Assert.Equal((0, 0L), (memory.RetiredCount, memory.BytesAllocated));
    }

    [Fact]
    public void Using_a_freed_tree_node_throws_when_memory_poisoning_is_enabled()
    {
        using var memory = new IndexMemory(retiredMax: 1, poison: true);
        var node = memory.NewNode(BlockKind.Leaf, batch: 1);

        memory.Free((nint)node);

        Assert.Throws<StoreInvariantException>(() => KeyIndex.IsLeaf(node));
    }

    [Fact]
    public void Tree_versions_still_held_by_readers_are_listed_in_ascending_order()
    {
        var pins = new PinTable();
        var slots = new[] { pins.Take(9), pins.Take(4), pins.Take(6) };
        slots[0].Move(5);
        slots[1].Release();
        var collected = new List<long>();

        pins.Collect(collected);

        Assert.Equal([5, 6], collected);
    }
}
