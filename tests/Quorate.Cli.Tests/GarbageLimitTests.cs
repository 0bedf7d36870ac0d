using Quorate.Cli.Serve;

namespace Quorate.Cli.Tests;

public sealed class GarbageLimitTests
{
    private const long MiB = 1 << 20;

    // The heap gains 1 MiB of garbage before each of 70 checks.
    [Theory]
    [InlineData(true, 20, 4)]
    [InlineData(true, 200, 0)]
    [InlineData(false, 20, 0)]
    public void A_small_heap_is_collected_while_memory_is_short(bool isShort, long liveMiB, int expected)
    {
        var (bytes, collections) = (liveMiB * MiB, 0);
        var limit = new GarbageLimit(
            () => bytes, () => isShort, () => (bytes, collections) = (liveMiB * MiB, collections + 1));

        for (var check = 0; check < 70; check++)
        {
            bytes += MiB;
            limit.Check();
        }

        Assert.Equal(expected, collections);
    }

    [Fact]
    public void Growth_that_survives_causes_only_one_collection()
    {
        var (bytes, collections) = (10 * MiB, 0);
        var limit = new GarbageLimit(() => bytes, static () => true, () => collections++);
        limit.Check();

        bytes += 20 * MiB;
        limit.Check();
        limit.Check();

        Assert.Equal(1, collections);
    }
}
