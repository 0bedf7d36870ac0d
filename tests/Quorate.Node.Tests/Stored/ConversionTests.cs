using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Mvcc;
using Quorate.Node.Tests.Members;
using Quorate.Storage;

namespace Quorate.Node.Tests.Stored;

/// <summary>Tests converting old snapshots, from data directory formats 1 to 3, into segment files.</summary>
public sealed class ConversionTests
{
    private const string Folder = "/snapshots";

    // The segment size is so small that converting a fixture's snapshot produces several segment files.
    private static readonly StateMachineOptions Options = new() { SegmentBytes = 600, ChunkBytes = 4096 };

    [Theory]
    [InlineData("4a9c240-faults", "trimmed")]
    [InlineData("e9e18f4-cluster", "n1")]
    [InlineData("2aa57f0-auth", "n1")]
    public void Snapshot_conversion_loses_no_data_on_a_crash_or_full_disk_at_any_step(string fixture, string name)
    {
        var (old, identity) = LoadSnapshots(fixture, name);
        var state = ReadState(old.Copy(), identity, out _);
        Action<CrashingFileSystem>[] crashes =
        [
            disk => disk.Kill(), disk => disk.Crash(), disk => disk.Crash(write => write.Bytes[..^1]),
        ];
        var wasConverted = new HashSet<bool>();
        for (var (calls, crashed) = (0, true); crashed; calls++)
        {
            foreach (var crash in crashes)
            {
                var disk = old.Copy();
                disk.CallsUntilCrash = calls;
                var fault = Record.Exception(() => Convert(Open(disk, identity)));
                crashed = fault is not null;
                Assert.True(fault is null or CrashException, $"{fault}");
                crash(disk);
                CheckAndConvertAgain(disk);
            }

            var full = old.Copy();
            var store = Open(full, identity);
            full.CallsUntilFull = calls;
            Convert(store);
            full.CallsUntilFull = int.MaxValue;
            CheckAndConvertAgain(full);
        }

        Assert.Equal(2, wasConverted.Count);

        void CheckAndConvertAgain(CrashingFileSystem disk)
        {
            Assert.Equal(state, ReadState(disk, identity, out var segments));
            wasConverted.Add(segments > 0);
            Convert(Open(disk, identity));
            Assert.Equal(state, ReadState(disk, identity, out segments));
            Assert.InRange(segments, 2, 20);
            Assert.Equal(segments, disk.Paths.Count(IsSegment));
        }
    }

    [Fact]
    public void Node_starts_on_a_full_disk_and_converts_its_snapshot_later()
    {
        const string name = "2aa57f0-auth";
        var disk = StoredContent.Load(new CrashingFileSystem(), name, "n1");
        disk.Room = disk.Paths.Sum(path => disk.Content(path).Length);
        using var cluster = new TestCluster();
        var node = cluster.Add(1);
        node.Seen = _ => disk;
        node.Options = new MemberOptions { Name = "n1", DataDirectory = "/data/n1", InitialCluster = [] };

        node.Start();
        cluster.Tick(5);

        Assert.True(node.Holds("snapshot/text"));
        Assert.Equal(0, CountSegments());

        node.Stop();
        disk.Room = long.MaxValue;
        node.Start();

        Assert.True(node.Holds("snapshot/text"));
        Assert.NotEqual(0, CountSegments());
        node.Stop();
        StoredContent.Check(disk, StoredFixture.Read(name), "n1");

        long CountSegments()
        {
            using var view = node.Member.OpenView();
            return view.Stats.Segments;
        }
    }

    private static bool IsSegment(string path) => path.EndsWith(".seg", StringComparison.Ordinal);

    // Copies only the fixture's snapshot files to a new disk. Converting snapshots does not use the WAL, and copying
    // the WAL for each simulated crash would be slow.
    private static (CrashingFileSystem Disk, LogIdentity Identity) LoadSnapshots(string fixture, string name)
    {
        var (files, disk) = (StoredContent.Load(new MemoryFileSystem(), fixture, name), new CrashingFileSystem());
        using var directory = DataDirectory.Open(files, $"/data/{name}");
        directory.OpenSnapshots();
        disk.CreateDirectory(Folder);
        foreach (var snapshot in files.List(directory.SnapshotPath))
        {
            using var source = files.Open(Path.Join(directory.SnapshotPath, snapshot), writable: false);
            using var target = disk.Create(Path.Join(Folder, snapshot));
            var bytes = new byte[source.Length];
            source.Read(0, bytes);
            target.Write(0, bytes);
            target.Sync();
        }

        disk.SyncDirectory(Folder);
        return (disk, directory.Identity.Log);
    }

    private static CheckpointStore Open(IFileSystem disk, LogIdentity identity) =>
        new(SnapshotDirectory.Open(disk, Folder, identity), Options, valueCacheBytes: 0);

    private static void Convert(CheckpointStore store)
    {
        new StateRecovery(store, stepBytes: 512).Migrate(NullLogger.Instance);
        while (store.DeleteGarbage())
        {
        }
    }

    private static byte[] ReadState(IFileSystem disk, LogIdentity identity, out long segments)
    {
        using var machine = new StateRecovery(Open(disk, identity), stepBytes: 512).Load().Machine;
        segments = machine.Stats.Segments;
        return StoredContent.BytesOf(machine);
    }
}
