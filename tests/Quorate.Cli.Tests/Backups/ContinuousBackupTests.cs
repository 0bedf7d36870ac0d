using System.Text.Json.Nodes;
using Quorate.Cli.Tests.Fakes;
using Quorate.Server;

namespace Quorate.Cli.Tests.Backups;

/// <summary>A node that saves its changes to a directory, or to an S3 server that fails in chosen ways.</summary>
public sealed class ContinuousBackupTests : IAsyncLifetime
{
    private const string Bucket = "s3://bucket/p";
    private readonly TempFolder _folder = new();
    private readonly string _endpoint = Ports.TakeAddress(), _peer = Ports.TakeAddress();
    private readonly FakeS3 _s3 = new();
    private readonly TestLog _log = new();
    private QuorateServer? _node;
    private string _destination = Bucket;

    private string[] Changes =>
        [.. _s3.Objects.Keys.Where(static key => key.Contains(".changes/")).Order(StringComparer.Ordinal)];

    public Task InitializeAsync() => _s3.StartAsync();

    public async Task DisposeAsync()
    {
        await StopNodeAsync();
        await _s3.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task Changes_in_a_directory_are_merged_across_a_restart()
    {
        _destination = Path.Combine(_folder, "backups");
        await StartNodeAsync();
        await PutAndAwaitSaveAsync("a");
        await StopNodeAsync();
        await StartNodeAsync();
        await PutAndAwaitSaveAsync("b");
        Assert.Contains(_log.Lines, static line => line.Contains("as after a restart"));

        await PutAndAwaitSaveAsync("c");

        Assert.Equal((4, 3), await MergeAsync());
        Assert.Matches(@"would-lose[\s\S]*, after revision 4", (await AtNodeAsync("status", "-w", "wide")).Out);
    }

    [Fact]
    public async Task Encrypted_increments_take_one_upload_request_and_are_not_listed_as_backups()
    {
        var key = TestKey.Current.WriteTo(_folder);
        await StartNodeAsync("--backup-gzip=true", $"--backup-key-file={key}");

        await PutAndAwaitSaveAsync("a");

        Assert.All(Changes, name => Assert.EndsWith($"-k{TestKey.Current.Id}.inc.gz.gpg", name));
        Assert.All(Changes, name => Assert.Equal(0x1f, TestKey.Current.Decrypt(_s3.Objects[name])[0]));
        Assert.Equal(2, _s3.Seen.Count(static request => request.Method == "POST"));
        Assert.Single(await ListAsync());
        Assert.Equal((2, 1), await MergeAsync("--backup-key-file", key));
    }

    [Fact]
    public async Task Outage_holds_back_no_compaction_and_is_followed_by_a_base()
    {
        await StartNodeAsync();
        await PutAndAwaitSaveAsync("a");
        _s3.Reject = static _ => 403;
        await AtNodeAsync("put", "b", "1");
        await AwaitStatusAsync("backup=failing");

        Assert.Equal(0, (await AtNodeAsync("compact", "3")).ExitCode);
        Assert.Contains("changes-revision=2 ", (await AtNodeAsync("status")).Out);
        _s3.Reject = static _ => null;

        await AwaitStatusAsync("changes-revision=3 ");
        Assert.EndsWith("-r3.db", Changes[^1]);
        Assert.Contains(_log.Lines, static line => line.Contains("compacted to revision 3, beyond the saved 2"));
        Assert.Equal((3, 2), await MergeAsync());
    }

    [Fact]
    public async Task Files_do_not_pile_up_while_they_cannot_be_read_back_and_are_never_continued()
    {
        await StartNodeAsync();
        await PutAndAwaitSaveAsync("a");
        var denials = 0;
        _s3.Reject = request => request is { Method: "GET", QueryString.HasValue: false } && ++denials > 0 ? 403 : null;
        var verified = Changes;

        await AtNodeAsync("put", "b", "1");
        await Wait.UntilAsync(() => Volatile.Read(ref denials) >= 3);
        var unverified = Assert.Single(Changes.Except(verified));
        _s3.Reject = static _ => null;
        await PutAndAwaitSaveAsync("c");
        _s3.Objects.TryRemove(unverified, out _);

        Assert.Equal((4, 3), await MergeAsync());
    }

    [Fact]
    public async Task Deleted_increment_is_noticed_and_followed_by_a_base()
    {
        await StartNodeAsync();
        await PutAndAwaitSaveAsync("a");
        await PutAndAwaitSaveAsync("b");

        _s3.Objects.TryRemove(Changes[0], out _);

        await _log.AwaitAsync("is missing");
        await _log.AwaitAsync("Saved the base");
        Assert.Equal((3, 2), await MergeAsync());
    }

    [Fact]
    public async Task Retention_deletes_the_changes_with_their_backup_even_after_the_setting_is_removed()
    {
        await StartNodeAsync();
        await PutAndAwaitSaveAsync("a");
        await StopNodeAsync();
        var first = Assert.Single(await ListAsync());
        var increment = Changes[0];
        for (var number = 100; number < 150; number++)
        {
            _s3.Objects[increment.Replace("/00000001-", $"/{number:D8}-")] = [1];
        }

        Assert.InRange(Changes.Length, 51, int.MaxValue);

        await StartNodeAsync("--backup-changes-interval=0", "--backup-interval=1s", "--backup-keep=1");

        await Wait.UntilAsync(async () => !(await ListAsync()).Contains(first));
        Assert.Empty(Changes);
    }

    [Fact]
    public void Interval_without_a_destination_is_rejected() =>
        Assert.Contains("needs --backup-dir", StartLineRun.Of("--backup-changes-interval=10s").Fault);

    // Returns the revision and the number of keys of the merged backup.
    private async Task<(long, int)> MergeAsync(params string[] key)
    {
        var output = Path.Combine(_folder, key is [] ? "merged.db" : "merged.db.gpg");
        var merge = await RunAsync(["snapshot", "merge", (await ListAsync())[^1], output, .. key]);
        Assert.True(merge.ExitCode == 0, merge.Error);
        var status = JsonNode.Parse((await RunAsync(["snapshot", "status", output, "--json", .. key])).Out)!;
        return ((long)status["revision"]!, (int)status["totalKey"]!);
    }

    private async Task<string[]> ListAsync() =>
    [
        .. JsonNode.Parse((await RunAsync("snapshot", "list", _destination, "--json")).Out)!.AsArray()
            .Select(static backup => (string)backup!["path"]!),
    ];

    private async Task PutAndAwaitSaveAsync(string key)
    {
        var put = JsonNode.Parse((await AtNodeAsync("put", key, "1", "--json")).Out)!;
        await AwaitStatusAsync($"changes-revision={put["header"]!["revision"]} ");
    }

    private Task AwaitStatusAsync(string text) =>
        Wait.UntilAsync(async () => (await AtNodeAsync("status")).Out.Contains(text));

    // Waits for the first backup, so that later writes are only in its changes.
    private async Task StartNodeAsync(params string[] flags)
    {
        string[] all =
        [
            .. flags, "--backup-changes-interval=1s", $"--backup-dir={_destination}",
            $"--data-dir={Path.Combine(_folder, "data")}", $"--listen-client-urls=http://{_endpoint}",
            $"--listen-peer-urls=http://{_peer}",
        ];
        var (settings, faults) = StartLineRun.Of(
            string.Join(' ', all.DistinctBy(static flag => flag.Split('=')[0])),
            [.. _s3.Variables.Select(static pair => (pair.Split('=')[0], pair.Split('=')[1]))]);
        Assert.Empty(faults);
        _node = await QuorateServer.StartAsync(
            settings.ToServerOptions(), settings.ToMemberOptions(), _log, meters: null, CancellationToken.None);
        await AwaitStatusAsync("last-backup=2");
    }

    private async Task StopNodeAsync() => await (Interlocked.Exchange(ref _node, null)?.DisposeAsync() ?? default);

    private Task<TestRun> AtNodeAsync(params string[] words) =>
        RunAsync([.. words, "--endpoints", _endpoint, "--wait=1m", "--command-timeout=1m"]);

    private Task<TestRun> RunAsync(params string[] words) => TestRun.OfAsync(words, environment: _s3.Variables);
}
