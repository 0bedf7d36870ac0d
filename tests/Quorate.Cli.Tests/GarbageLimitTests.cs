using Quorate.Cli.Serve;

namespace Quorate.Cli.Tests;

public sealed class GarbageLimitTests
{
    private const long MiB = 1 << 20;

    // The heap gains 1 MiB of garbage before each of 70 checks, which are 10 ms apart.
    [Theory]
    [InlineData(0.8, 20, 1, 4)]
    [InlineData(0.8, 20, 100, 1)]
    [InlineData(0.9, 20, 100, 4)]
    [InlineData(0.9, 200, 1, 0)]
    [InlineData(0.7, 20, 1, 0)]
    public void A_small_heap_is_collected_while_memory_is_short_and_sparingly_unless_that_is_urgent(
        double use, long liveMiB, int pauseMs, int expected)
    {
        var (bytes, collections, time) = (liveMiB * MiB, 0, new FakeTimeProvider());
        var limit = new GarbageLimit(() => bytes, () => liveMiB * MiB, () => use, Collect, time);

        for (var check = 0; check < 70; check++)
        {
            bytes += MiB;
            time.Advance(TimeSpan.FromMilliseconds(10));
            limit.Check();
        }

        Assert.Equal(expected, collections);

        void Collect()
        {
            (bytes, collections) = (liveMiB * MiB, collections + 1);
            time.Advance(TimeSpan.FromMilliseconds(pauseMs));
        }
    }

    [Theory]
    [InlineData(300, 0)]
    [InlineData(10, 1)]
    public void A_heap_that_grew_large_while_memory_was_ample_is_collected_only_if_the_growth_is_garbage(
        long survivingMiB, int expected)
    {
        var (bytes, survivors, use, collections) = (10 * MiB, 10 * MiB, 0.5, 0);
        var limit = new GarbageLimit(() => bytes, () => survivors, () => use, () => collections++, TimeProvider.System);
        limit.Check();
        (bytes, survivors) = (300 * MiB, survivingMiB * MiB);
        limit.Check();

        bytes += 20 * MiB;
        use = 0.9;
        limit.Check();

        Assert.Equal(expected, collections);
    }

    [Fact]
    public void Garbage_is_still_collected_after_many_large_values_have_survived_a_collection()
    {
        var (bytes, collections) = (10 * MiB, 0);
        var limit = new GarbageLimit(() => bytes, static () => 10 * MiB, static () => 1, Collect, TimeProvider.System);
        limit.Check();

        bytes = 150 * MiB;
        limit.Check();
        bytes += 20 * MiB;
        limit.Check();

        Assert.Equal(2, collections);

        void Collect() => (bytes, collections) = (120 * MiB, collections + 1);
    }

    [Fact]
    public void Growth_that_survives_causes_only_one_collection()
    {
        var (bytes, collections) = (10 * MiB, 0);
        var limit = new GarbageLimit(
            () => bytes, () => bytes, static () => 1, () => collections++, TimeProvider.System);
        limit.Check();

        bytes += 20 * MiB;
        limit.Check();
        limit.Check();

        Assert.Equal(1, collections);
    }
}
