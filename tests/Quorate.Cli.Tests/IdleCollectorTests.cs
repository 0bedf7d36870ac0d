using Quorate.Cli.Serve;
using Quorate.Raft;

namespace Quorate.Cli.Tests;

/// <summary>
/// A forced garbage collection pauses the node, so it runs only at startup, or when the node is idle and memory can be
/// freed.
/// </summary>
public sealed class IdleCollectorTests : IdleCollector.IManagedHeap
{
    private const long MiB = 1 << 20;

    private readonly IdleCollector _collector;
    private LogIndex _commit;
    private (long Allocated, long Committed, long SmallObjects) _heap = (0, 60 * MiB, 5 * MiB);
    private int _collections;

    public IdleCollectorTests() => _collector = new IdleCollector(() => _commit, this);

    [Fact]
    public void An_idle_node_collects_garbage_only_once_unless_the_heap_grows_again()
    {
        RunChecks(count: 4);
        Assert.Equal(0, _collections);

        RunChecks(count: 100);
        Assert.Equal(1, _collections);

        _heap.Committed += 20 * MiB;
        RunChecks(count: 1);
        Assert.Equal(2, _collections);
    }

    [Fact]
    public void Idle_garbage_collection_is_skipped_while_the_node_commits_writes()
    {
        RunChecks(count: 100, () => _commit = _commit.Next);

        Assert.Equal(0, _collections);
    }

    [Fact]
    public void Idle_garbage_collection_is_skipped_while_the_node_is_busy_with_reads()
    {
        RunChecks(count: 100, () => _heap.Allocated += 10 * MiB);

        Assert.Equal(0, _collections);
    }

    [Fact]
    public void An_idle_node_skips_garbage_collection_if_the_heap_has_many_objects()
    {
        _heap = (0, 500 * MiB, 200 * MiB);

        RunChecks(count: 100);

        Assert.Equal(0, _collections);
    }

    [Theory]
    [InlineData(5, 1)]
    [InlineData(200, 0)]
    public void Garbage_of_startup_is_collected_once_unless_the_heap_has_many_objects(int smallMiB, int collections)
    {
        _heap.SmallObjects = smallMiB * MiB;

        _collector.OnStarted();
        Assert.Equal(collections, _collections);

        RunChecks(count: 100);
        Assert.Equal(collections, _collections);
    }

    (long Allocated, long Committed, long SmallObjects) IdleCollector.IManagedHeap.Measure() => _heap;

    void IdleCollector.IManagedHeap.Collect() => (_collections, _heap.Committed) = (_collections + 1, 20 * MiB);

    private void RunChecks(int count, Action? meanwhile = null)
    {
        for (var i = 0; i < count; i++)
        {
            meanwhile?.Invoke();
            _collector.Check();
        }
    }
}
