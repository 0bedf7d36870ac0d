using System.Net;
using Quorate.Client;
using Quorate.Node;
using Quorate.Storage;

namespace Quorate.Server.Tests.Nodes;

/// <summary>A data directory whose files are deleted or replaced, or do not belong together.</summary>
[Trait("Tier", "Extended")]
public sealed class DataDirectoryTests
{
    [TheoryNeeding(Needs.Linux)]
    [InlineData("", false)]
    [InlineData("wal", false)]
    [InlineData("snapshots", false)]
    [InlineData("", true)]
    [InlineData("wal", true)]
    public async Task Lone_member_whose_files_are_gone_rejects_writes_but_its_data_can_be_saved(
        string folder, bool isReplaced)
    {
        await using var node = new RunningNode { SnapshotCount = 10, RequestTimeout = TimeSpan.FromHours(1) };
        await node.StartAsync();
        await PutAsync(node, count: 25);
        var path = Path.Join(node.MemberOptions.DataDirectory, folder);
        await Wait.UntilAsync(() => Directory.GetFiles(PathOf(node, "snapshots"), "*.snap").Length > 0);

        var moved = Path.Join(node.Root, "moved");
        Directory.Move(path, moved);
        await (isReplaced ? Checkout.RunAsync("cp", "-a", moved, path) : Task.CompletedTask);
        Directory.Delete(moved, recursive: true);

        await Wait.UntilAsync(async () => (await node.GetAsync("/readyz")).Status != HttpStatusCode.OK);
        var rejected = await node.PostAsync("/key", """{"late":"1"}""");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, rejected.Status);
        Assert.Contains("quorate snapshot save", rejected.Text);
        Assert.Equal(HttpStatusCode.OK, (await node.GetAsync("/livez")).Status);
        await using var client = NewPatientClient(node);
        await using (var saved = File.Create(Path.Join(node.Root, "rescued.db")))
        {
            await client.Maintenance.SaveSnapshotAsync(client.Endpoints[0], saved);
        }

        using var file = new RealFileSystem().Open(Path.Join(node.Root, "rescued.db"), writable: false);
        Assert.Equal(25, new BackupFile(file).CountKeys());
    }

    [TheoryNeeding(Needs.Linux)]
    [InlineData("*.snap")]
    [InlineData("*.snap", "*.seg")]
    public async Task Deleted_checkpoint_is_written_again(params string[] patterns)
    {
        await using var node = new RunningNode { SnapshotCount = 10 };
        await node.StartAsync();
        await PutAsync(node, count: 25);
        await Wait.UntilAsync(() => Directory.GetFiles(PathOf(node, "snapshots"), "*.snap").Length > 0);

        // After a restart with a high count, no checkpoint is due or in progress.
        await node.StopAsync();
        node.SnapshotCount = 100_000;
        await node.StartAsync();
        patterns.SelectMany(one => Directory.GetFiles(PathOf(node, "snapshots"), one)).ToList().ForEach(File.Delete);

        await Wait.UntilAsync(() => node.Server.Member.Status().Damage is not null
            && Directory.GetFiles(PathOf(node, "snapshots"), "*.snap").Length > 0);
        await PutAsync(node, count: 1);
        await node.StopAsync();
        using var salvage = new SalvageRun(new RealFileSystem(), node.MemberOptions.DataDirectory, generation: null);
        Assert.Equal((true, 25), (salvage.Report(null, false).Intact, salvage.Report(null, false).Keys));
    }

    [TheoryNeeding(Needs.Linux)]
    [InlineData("older WAL")]
    [InlineData("preallocated WAL")]
    [InlineData("values")]
    public async Task Deleting_one_file_loses_nothing_at_the_next_restart(string which)
    {
        await using var node = new RunningNode { ScrubRest = TimeSpan.FromHours(1), SnapshotCount = 10 };
        var snapshots = PathOf(node, "snapshots");
        await node.StartAsync();
        await PutAsync(node, count: 25);
        await Wait.UntilAsync(() => Directory.GetFiles(snapshots, "*.snap").Length > 0);
        await node.StopAsync();
        node.SnapshotCount = 100_000;
        await node.StartAsync();
        await FillWalAsync(segments: 1);

        // If the idle node has already saved its last entry, the next checkpoint replaces a file of the same name.
        var known = ListFiles(snapshots, "*.snap");
        var wal = Directory.GetFiles(PathOf(node, "wal"), "*.wal");

        // A preallocated file gets its name shortly before the node opens it.
        var newest = Path.GetRelativePath(Path.GetTempPath(), wal.Max()!);
        await Wait.UntilAsync(() => new DirectoryInfo("/proc/self/fd").EnumerateFileSystemInfos()
            .Any(descriptor => descriptor.LinkTarget?.EndsWith(newest, StringComparison.Ordinal) == true));
        File.Delete(which switch
        {
            "older WAL" => wal.Min()!,
            "preallocated WAL" => wal.Max()!,
            _ => Directory.GetFiles(snapshots, "*.seg").Min()!,
        });

        await Wait.UntilAsync(() => node.Server.Member.Status().Damage is not null);
        await (which == "preallocated WAL"
            ? FillWalAsync(segments: 3)
            : Wait.UntilAsync(() => ListFiles(snapshots, "*.snap").Except(known).Any()));
        var revision = node.Server.Member.Status().Revision;
        await node.StopAsync();
        await node.StartAsync();
        Assert.Equal("""{"k0":"v"}""", (await node.GetAsync("/key/k0?wait=1m")).Text);
        Assert.Equal(revision, node.Server.Member.Status().Revision);

        async Task FillWalAsync(int segments)
        {
            const int PutsPerSegment = 16;
            await using var client = NewPatientClient(node);
            for (var left = segments * PutsPerSegment; left > 0; left--)
            {
                await client.Kv.PutAsync("large", new string('v', node.MemberOptions.SegmentBytes / PutsPerSegment));
            }

            // The next segments are preallocated in the background.
            await Wait.UntilAsync(() => Directory.GetFiles(PathOf(node, "wal"), "*.wal").Length >= 4);
        }
    }

    [TheoryNeeding(Needs.Linux)]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Cluster_continues_without_a_leader_or_follower_whose_directory_is_deleted(int victim)
    {
        var nodes = RunningNode.Cluster("n1", "n2", "n3");
        await using RunningNode first = nodes[0], second = nodes[1], healthy = nodes[2];
        await RunningNode.StartWithStableLeaderAsync(nodes, electionTimeout: TimeSpan.FromSeconds(2));

        Directory.Move(nodes[victim].MemberOptions.DataDirectory, Path.Join(nodes[victim].Root, "moved"));

        await Wait.UntilAsync(() => nodes[victim].Server.Member is { Raft.Leader.Value: 0 } member
            && member.Status().MissingPath is not null);
        var last = nodes[victim].Server.Member.Raft.Last;
        await PutAsync(healthy, count: 1);
        await Wait.UntilAsync(() => nodes[victim].Server.Member.IsCutOff);
        Assert.Equal(last, nodes[victim].Server.Member.Raft.Last);
        Assert.Contains("was deleted or replaced", (await nodes[victim].GetAsync("/status")).Text);
    }

    [TheoryNeeding(Needs.Unix)]
    [InlineData(1, 100_000, "current")]
    [InlineData(1, 10, "current")]
    [InlineData(1, 10, "missing")]
    [InlineData(1, 10, "old")]
    [InlineData(3, 100_000, "current")]
    public async Task Startup_and_the_offline_commands_reject_an_outdated_WAL_and_accept_the_right_one_again(
        int members, int snapshotCount, string position)
    {
        var nodes = RunningNode.Cluster([.. Enumerable.Range(1, members).Select(static n => $"n{n}")]);
        try
        {
            var (node, data) = (nodes[^1], nodes[^1].MemberOptions.DataDirectory);
            var (wal, old, current) = (PathOf(node, "wal"), Path.Join(node.Root, "old"), Path.Join(node.Root, "new"));
            node.SnapshotCount = snapshotCount;
            await Task.WhenAll(nodes.Select(static one => one.StartAsync()));
            await PutAsync(node, count: 1);
            await node.StopAsync();
            await Checkout.RunAsync("cp", "-a", wal, old);
            var positionFile = PathOf(node, "snapshots", WalPosition.FileName);
            var oldPosition = await File.ReadAllBytesAsync(positionFile);
            await node.StartAsync();
            await PutAsync(node, count: 25);
            await Wait.UntilAsync(
                () => snapshotCount > 25 || Directory.GetFiles(PathOf(node, "snapshots"), "*.snap").Length > 0);
            await node.StopAsync();
            Directory.Move(wal, current);
            Directory.Move(old, wal);

            // An earlier release writes no position, and leaves an existing one unchanged.
            if (position == "missing")
            {
                File.Delete(positionFile);
            }
            else if (position == "old")
            {
                await File.WriteAllBytesAsync(positionFile, oldPosition);
            }

            await File.WriteAllTextAsync(PathOf(node, "snapshots", "unfinished.tmp"), "");
            var before = ListFiles(data);

            var fault = await Assert.ThrowsAsync<StorageException>(node.StartAsync);

            Assert.Equal(before, ListFiles(data));
            Assert.Contains("is outdated", fault.Message);
            using (var salvage = new SalvageRun(new RealFileSystem(), data, generation: null))
            {
                Assert.Contains(salvage.Report(null, false).Damage, finding => finding.What == fault.Message);
                Assert.NotEmpty(salvage.State.Losses.Gaps);
            }

            using (var directory = DataDirectory.OpenUnchanged(new RealFileSystem(), data))
            {
                Assert.Equal(
                    fault.Message, Assert.Throws<StorageException>(() => DirectorySurvey.Read(directory)).Message);
            }

            Directory.Move(wal, old);
            Directory.Move(current, wal);
            await node.StartAsync();
            Assert.Equal("""{"k24":"v"}""", (await node.GetAsync("/key/k24?wait=1m")).Text);
        }
        finally
        {
            await RunningNode.DisposeAllAsync(nodes);
        }
    }

    private static QuorateClient NewPatientClient(RunningNode node) => new(new QuorateClientOptions
    {
        Endpoints = [node.ClientUrl],
        CallTimeout = Wait.Limit,
        ConnectTimeout = Wait.Limit,
        LeaderTimeout = Wait.Limit,
    });

    private static List<(string, DateTime)> ListFiles(string folder, string pattern = "*") =>
    [
        .. Directory.GetFiles(folder, pattern, SearchOption.AllDirectories).Order(StringComparer.Ordinal)
            .Select(static path => (path, File.GetLastWriteTimeUtc(path))),
    ];

    private static string PathOf(RunningNode node, params string[] names) =>
        Path.Join([node.MemberOptions.DataDirectory, .. names]);

    private static async Task PutAsync(RunningNode node, int count)
    {
        foreach (var key in Enumerable.Range(0, count))
        {
            await Wait.UntilAsync(
                async () => (int)(await node.PostAsync("/key?wait=1m", $$"""{"k{{key}}":"v"}""")).Status < 300);
        }
    }
}
