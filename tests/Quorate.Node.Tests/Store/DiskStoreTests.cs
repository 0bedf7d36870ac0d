using Quorate.Mvcc;
using Quorate.Node.Tests.Members;
using Quorate.Storage;
using static Quorate.Node.Tests.Store.StoreSteps;

namespace Quorate.Node.Tests.Store;

/// <summary>Tests members that store their values on disk, in segment files.</summary>
public sealed class DiskStoreTests
{
    [Fact]
    public void An_idle_member_saves_its_values_so_that_a_restart_replays_nothing()
    {
        using var cluster = Start(1);
        var node = cluster.Leader;
        Fill(cluster, keys: 5);
        Assert.Empty(Segments(node));

        cluster.Tick(300);
        node.Stop();
        node.Start();

        Assert.Single(Segments(node));
        Assert.Equal(ValueOf(4), Get(node, 4));
    }

    [Fact]
    public void Disk_space_is_freed_after_a_compaction_but_not_while_a_view_needs_it()
    {
        using var cluster = Start(1);
        var node = cluster.Leader;
        Fill(cluster, keys: 100);
        var (first, view) = (Segments(node)[0], node.Host.OpenView());
        Fill(cluster, keys: 100);

        Run(cluster, new CompactCommand());
        cluster.Until(() => !node.Host.Status.IsReclaiming);
        Assert.Contains(first, Segments(node));
        Assert.True(view.TryGet("key0"u8, out _));
        view.Dispose();
        cluster.Until(() => !Segments(node).Contains(first));

        cluster.Until(() => !node.Host.Status.IsReclaiming);
        Assert.InRange(Segments(node).Sum(path => node.Files.Open(path, writable: false).Length), 50_000, 85_000);
    }

    // The read may succeed at the next startup.
    [Theory]
    [InlineData(".snap")]
    [InlineData(".seg")]
    public void An_unreadable_checkpoint_keeps_its_segments_until_a_newer_one_is_saved(string extension)
    {
        using var cluster = Start(1);
        var node = cluster.Leader;
        Fill(cluster, keys: 5);
        cluster.Tick(300);
        Fill(cluster, keys: 10);
        cluster.Tick(300);
        node.Stop();
        var newest = Segments(node)[^1];
        node.Seen = new FullDisk { Unreadable = Rot.FilesOf(node, "snapshots", extension)[^1] }.Over;

        node.Start();
        cluster.Tick(20);

        Assert.Equal(ValueOf(9), Get(node, 9));
        Assert.Contains(newest, Segments(node));
        cluster.UntilLed();
        cluster.Until(() => !Segments(node).Contains(newest));
    }

    [Fact]
    public void A_large_segment_is_freed_over_several_ticks()
    {
        using var cluster = TestCluster.OfList(1);
        var node = cluster.UntilLed();
        for (var i = 0; i < 7; i++)
        {
            Run(cluster, PutOf(key: 0, bytes: 1 << 20));
        }

        cluster.Until(() => node.Member.Figures().Store.Segments == 1);
        var (path, sizes) = (Segments(node)[0], new SortedSet<long>());

        Run(cluster, PutOf(key: 0));
        Run(cluster, new CompactCommand());
        for (var tick = 0; tick < 100 && node.Files.FileExists(path); tick++)
        {
            sizes.Add(node.Files.Open(path, writable: false).Length >> 20);
            cluster.Tick();
        }

        Assert.False(node.Files.FileExists(path));
        Assert.Equal([1, 3], sizes.Where(size => size < 5));
    }

    [Fact]
    public void Applying_entries_pauses_while_too_many_values_await_a_checkpoint()
    {
        using var cluster = Start(1);
        var node = cluster.Leader;
        node.IsBackgroundPaused = true;
        var puts = new List<ToldPut>();
        for (var i = 0; i < 30; i++)
        {
            puts.Add(node.Propose(CommandCodec.ToBytes(PutOf(i, bytes: 2000))));
            cluster.Tick();
        }

        // Checkpoints are paused, so no values are saved. The node stops applying entries once the unsaved values would
        // fill six segment files, which takes 24 puts.
        Assert.Equal(24, puts.Count(put => put.IsTold));
        node.IsBackgroundPaused = false;
        cluster.Until(() => puts.TrueForAll(put => put.IsTold));
        Assert.All(puts, put => Assert.True(put.Outcome.IsDone));
    }

    [Fact]
    public void A_lone_member_with_a_damaged_value_serves_its_other_keys()
    {
        using var cluster = Start(1);
        var node = cluster.Leader;
        Fill(cluster, keys: 40);

        Damage(node, key: 3);
        cluster.Until(() => node.Host.Status.Damage is not null, Minute);
        cluster.Tick(1000);

        Assert.Throws<DamageException>(() => Get(node, 3));
        Assert.Equal(ValueOf(4), Get(node, 4));
        Run(cluster, PutOf(3));
        Assert.Equal(ValueOf(3), Get(node, 3));
    }

    [Fact]
    public void Follower_rejects_reads_while_its_state_is_unloaded_to_install_a_snapshot()
    {
        using var cluster = Start(3, snapshotCount: 20);
        Fill(cluster, keys: 40);
        var laggard = cluster.Follower;
        laggard.Stop();
        Fill(cluster, keys: 120);
        laggard.UnloadBeforeInstallBytes = 1;
        var rejected = 0;
        cluster.PumpUnits = 1;
        cluster.Pumped = () =>
        {
            using var view = laggard.Member.OpenView();
            if (view.Stats.Keys == 0)
            {
                Assert.Throws<MemberRestartingException>(laggard.Host.OpenView);
                rejected++;
            }
        };

        laggard.Start();
        cluster.UntilSettled();

        Assert.InRange(rejected, 2, int.MaxValue);
        Assert.Equal(ValueOf(119), Get(laggard, 119));
    }
}
