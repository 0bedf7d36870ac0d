namespace Quorate.Node.Tests.Members;

/// <summary>
/// Tests checkpoints while a member's node, apply and background loops are stepped in the least favorable order.
/// </summary>
public sealed class SnapshotOrderTests
{
    [Fact]
    public void Restart_deletes_the_segment_file_of_an_unfinished_checkpoint()
    {
        using var cluster = TestCluster.OfList(1, snapshotCount: 20);
        var node = cluster.UntilLed();
        cluster.PumpUnits = 1;
        for (var key = 0; key < 1000 && Files(".seg").Length == 0; key++)
        {
            node.Put($"k{key}");
            node.Member.Tick();
            node.Pump(1);
        }

        node.Stop();

        var unfinished = Assert.Single(Files("").Except(Files("wal-position")));
        Assert.EndsWith(".seg", unfinished, StringComparison.Ordinal);
        node.Start();
        cluster.Until(() => !node.Files.FileExists(unfinished));

        string[] Files(string extension) => Rot.FilesOf(node, "snapshots", extension);
    }

    [Fact]
    public void Write_succeeds_even_if_a_snapshot_covers_it_before_its_result_is_delivered()
    {
        using var cluster = TestCluster.OfList(1, snapshotCount: 5);
        var node = cluster.UntilLed();
        var applies = false;
        node.Member.OnSignals(HostSignals.None with { Background = RunBackground });
        node.IsPaused = true;
        var told = new List<ToldPut>();
        for (var round = 0; round < 40; round++)
        {
            told.Add(node.Put($"k{round}"));
            node.Member.Tick();
            node.Member.PumpNode(16);
            node.RunDisk();
            node.Member.PumpNode(16);
            applies = true;
            node.Member.PumpApply(1);
            applies = false;
            node.Member.PumpBackground(16);

            // Give the apply loop an extra step, which it needs to switch to a finished checkpoint.
            node.Member.PumpApply(2);
        }

        Assert.All(told, put => Assert.True(put.Outcome.IsDone));
        Assert.True(node.Member.Core.First > Quorate.Raft.LogIndex.Zero.Next);

        // Simulates a race: the apply thread wakes the background thread, which finishes all its work before the apply
        // thread continues.
        void RunBackground()
        {
            if (applies)
            {
                applies = false;
                node.Member.PumpBackground(1000);
                node.Member.PumpNode(16);
            }
        }
    }
}
