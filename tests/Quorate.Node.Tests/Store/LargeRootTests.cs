using Quorate.Mvcc;
using Quorate.Node.Tests.Members;
using Quorate.Storage;
using static Quorate.Node.Tests.Store.StoreSteps;

namespace Quorate.Node.Tests.Store;

/// <summary>Checkpoints of a store whose leases make the root larger than a segment.</summary>
public sealed class LargeRootTests : IDisposable
{
    private const int Leases = 800, KeysPerSegment = 16, SnapshotCount = 1000;

    private TestCluster _cluster = null!;
    private int _keys;

    private TestNode Node => _cluster[1];

    private string NewestRoot => Rot.FilesOf(Node, "snapshots", ".snap").Max(StringComparer.Ordinal)!;

    [Fact]
    public void A_burst_frees_memory_without_a_root_and_one_is_saved_afterwards_despite_a_heartbeat_writer()
    {
        const int BeatsMax = 20, TicksPerBeat = 20;
        StartWithLeases(members: 1);
        var root = NewestRoot;

        Put(5 * KeysPerSegment);
        PutUntilNextSegment();

        Assert.Equal(root, NewestRoot);
        for (var beats = 0; NewestRoot == root; beats++)
        {
            Assert.True(beats < BeatsMax, "No root was saved.");
            Run(_cluster, PutOf(_keys++, bytes: 1));
            _cluster.Tick(TicksPerBeat);
        }
    }

    [Fact]
    public void A_long_burst_still_saves_a_root_after_the_configured_number_of_entries()
    {
        StartWithLeases(members: 1);
        var root = NewestRoot;

        Put(SnapshotCount + KeysPerSegment);

        Assert.NotEqual(root, NewestRoot);
    }

    [Fact]
    public void Every_checkpoint_has_a_root_while_disk_space_is_low()
    {
        const long MiB = 1 << 20;
        StartWithLeases(members: 3);
        Node.Room = new DiskRoom(FreeBytes: 20 * MiB, TotalBytes: 1000 * MiB);
        _cluster.Tick(Minute / 10);

        for (var round = 0; round < 3; round++)
        {
            var root = NewestRoot;
            PutUntilNextSegment();
            Assert.NotEqual(root, NewestRoot);
        }
    }

    [Fact]
    public void A_purge_during_a_burst_is_erased_before_the_burst_ends()
    {
        StartWithLeases(members: 1);
        Run(_cluster, new PutCommand("secret"u8.ToArray(), "old"u8.ToArray()));
        Put(3 * KeysPerSegment);
        Run(_cluster, new PutCommand("secret"u8.ToArray(), "new"u8.ToArray()));

        Run(_cluster, PurgeOf([.. "secret"u8]));
        Put(SnapshotCount / 2);

        Assert.Single(Rot.FilesOf(Node, "snapshots", "erased"));
    }

    // The model is the number of acknowledged puts. Each copy of the disk is a crash, some of them inside a checkpoint.
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_restart_at_any_step_recovers_all_values_and_deletes_the_segments_that_no_root_lists(int seed)
    {
        const int StepsPerCrash = 40;
        StartWithLeases(members: 1);
        var random = new Random(seed);
        var listed = Segments(Node);
        List<(MemoryFileSystem Disk, int Keys, string[] Unlisted)> crashes = [];
        _cluster.PumpUnits = 1;
        _cluster.Pumped = () =>
        {
            if (random.Next(StepsPerCrash) == 0)
            {
                crashes.Add((Node.CopyDisk(), _keys, [.. Segments(Node).Except(listed)]));
            }
        };
        Put(5 * KeysPerSegment);
        _cluster.Pumped = static () => { };

        Assert.Contains(crashes, static crash => crash.Unlisted.Length > 1);
        foreach (var (disk, keys, unlisted) in crashes)
        {
            Node.Stop();
            Node.PutDisk(disk);
            Node.Start();
            _cluster.UntilSettled();
            Assert.All(Enumerable.Range(0, keys), key => Assert.Equal(ValueOf(key), Get(Node, key)));
            _cluster.Until(() => !Segments(Node).Intersect(unlisted).Any());
        }
    }

    public void Dispose() => _cluster.Dispose();

    private void StartWithLeases(int members)
    {
        _cluster = Start(members, SnapshotCount);
        for (var id = 1; id <= Leases; id++)
        {
            _cluster.Leader.Propose(CommandCodec.ToBytes(new LeaseGrantCommand(id, TimeToLive: 86_400)));
        }

        Put(KeysPerSegment + 2);
        _cluster.Tick(Minute / 10);
    }

    private void Put(int count)
    {
        for (var end = _keys + count; _keys < end; _keys++)
        {
            Run(_cluster, PutOf(_keys));
        }
    }

    private void PutUntilNextSegment()
    {
        var (before, keysMax) = (Segments(Node), _keys + (2 * KeysPerSegment));
        while (!Segments(Node).Except(before).Any())
        {
            Assert.True(_keys < keysMax, "No checkpoint has begun.");
            Put(1);
        }
    }
}
