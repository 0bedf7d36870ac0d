using Quorate.Mvcc;
using Quorate.Node.Tests.Members;

namespace Quorate.Node.Tests.Loop;

/// <summary>Compaction reclaims memory even under continuous writes.</summary>
public sealed class CompactionUnderLoadTests
{
    private const int ValueBytes = 64 * 1024;

    [Fact]
    public void Memory_stays_bounded_even_if_the_apply_queue_is_never_empty()
    {
        using var cluster = TestCluster.OfList(1);
        var node = cluster.UntilLed();
        node.IsPaused = true;
        for (var i = 0; i < 600; i++)
        {
            node.Propose(CommandCodec.ToBytes(new PutCommand("key"u8.ToArray(), new byte[ValueBytes])));
            if (i % 50 == 0)
            {
                node.Propose(CommandCodec.ToBytes(new CompactCommand()));
            }

            for (var step = 0; step < 5; step++)
            {
                node.Member.Tick();
                node.Member.PumpNode(16);
                node.RunDisk();
                node.Member.PumpBackground(16);
            }

            while (node.Member.Status().UnappliedBytes > 3 * ValueBytes)
            {
                Assert.Equal(1, node.Member.PumpApply(1));
            }

            Assert.True(i < 10 || node.Member.Status().UnappliedBytes > 0);
        }

        // Without reclaiming, the 600 values would use 38 MiB. Only 50 are written between two compactions.
        Assert.InRange(node.Member.Machine.Stats.RecordBytesAllocated, 1, 150 * ValueBytes);
    }
}
