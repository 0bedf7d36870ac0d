namespace Quorate.Node.Tests.Members;

/// <summary>Snapshot notifications between the loops, in the worst possible thread order.</summary>
public sealed class SnapshotOrderTests
{
    [Fact]
    public void Segment_of_a_checkpoint_that_is_in_progress_at_a_stop_is_removed_after_the_next_start()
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

        var unfinished = Assert.Single(Files(""));
        Assert.EndsWith(".seg", unfinished, StringComparison.Ordinal);
        node.Start();
        cluster.Until(() => !node.Files.FileExists(unfinished));

        string[] Files(string extension) => Rot.FilesOf(node, "snapshots", extension);
    }

    [Fact]
    public void Fast_snapshot_is_reported_after_the_entries_that_it_covers()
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

            // Adopting a finished checkpoint takes one more unit of work.
            node.Member.PumpApply(2);
        }

        Assert.All(told, put => Assert.True(put.Outcome.IsDone));
        Assert.True(node.Member.Core.First > Quorate.Raft.LogIndex.Zero.Next);

        // Simulates a background thread that finishes before the apply thread that woke it continues.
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
