using System.Text.Json.Nodes;
using Quorate.Cli.Tests.Fakes;
using Quorate.Server;

namespace Quorate.Cli.Tests.Backups;

/// <summary>A node that saves its changes to a directory, or to an S3 server that fails in chosen ways.</summary>
[Trait("Tier", "Extended")]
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

    [Theory]
    [InlineData("delete", "is missing")]
    [InlineData("cut", "has 0 bytes instead of")]
    [InlineData("cut the backup", "has 0 bytes instead of")]
    public async Task Deleted_or_cut_file_is_noticed_and_followed_by_a_base(string fault, string text)
    {
        await StartNodeAsync();
        await PutAndAwaitSaveAsync("a");
        await PutAndAwaitSaveAsync("b");
        var key = fault == "cut the backup" ? _s3.Objects.Keys.Except(Changes).Single() : Changes[0];

        _s3.Objects[key] = [];
        if (fault == "delete")
        {
            _s3.Objects.TryRemove(key, out _);
        }

        await _log.AwaitAsync(text);
        await _log.AwaitAsync("Saved the base");
        Assert.Equal((3, 2), await MergeAsync());
    }

    [Fact]
    public async Task Directory_that_is_away_is_an_outage_and_needs_no_base()
    {
        _destination = Path.Combine(_folder, "backups");
        await StartNodeAsync();
        await PutAndAwaitSaveAsync("a");

        // Windows cannot move a directory while the node lists it.
        var away = $"{_destination}.away";
        await Wait.UntilAsync(() => Record.Exception(() => Directory.Move(_destination, away)) is null);
        await _log.AwaitAsync("The continuous backup failed");
        Directory.Move(away, _destination);
        await PutAndAwaitSaveAsync("b");

        Assert.DoesNotContain(_log.Lines, static line => line.Contains("is missing") || line.Contains("the base"));
    }

    [Fact]
    public async Task Increments_continue_while_a_backup_is_written_and_move_to_its_folder()
    {
        await StartNodeAsync("--backup-interval=2s", "--backup-keep=1");
        var (begun, release) = (new TaskCompletionSource(), new TaskCompletionSource());
        _s3.Intercept = async (http, serve) =>
        {
            if (http.Request.Query.ContainsKey("partNumber") && begun.TrySetResult())
            {
                await release.Task;
            }

            await serve();
        };
        await begun.Task;
        var first = Assert.Single(await ListAsync());

        await PutAndAwaitSaveAsync("a");
        Assert.Equal([first], await ListAsync());
        release.SetResult();

        await _log.AwaitAsync($"Deleted the backup {first}");
        await StopNodeAsync();
        Assert.Equal((2, 1), await MergeAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Clean_stop_saves_the_last_changes(bool isShared)
    {
        _destination = isShared ? Bucket : Path.Combine(_folder, "backups");
        await StartNodeAsync("--backup-changes-interval=1h");
        await AtNodeAsync("put", "a", "1");

        await StopNodeAsync();

        Assert.Equal((2, 1), await MergeAsync());
    }

    [Fact]
    public async Task Stop_does_not_wait_for_a_destination_that_hangs()
    {
        await StartNodeAsync();
        await PutAndAwaitSaveAsync("a");
        _s3.Intercept = static (http, _) => Task.Delay(Timeout.Infinite, http.RequestAborted);
        await AtNodeAsync("put", "b", "1");

        await StopNodeAsync();

        Assert.Single(_log.Lines, static line => line.Contains("after revision 2 were not backed up"));
    }

    [Fact]
    public async Task Backup_of_another_cluster_is_reported_until_it_is_gone()
    {
        await StartNodeAsync("--backup-interval=1s");
        var name = $"quorate-{7:x16}-{DateTime.UtcNow.AddSeconds(2):yyyyMMdd'T'HHmmss'Z'}-{7:x8}-r9.db";

        _s3.Objects[$"p/{name}"] = [1];

        await _log.AwaitAsync($"Another cluster has saved the backup {Bucket}/{name}");
        Assert.Equal(0, (await AtNodeAsync("status", "--check")).ExitCode);
        Assert.True(await HasWarningAsync());
        _s3.Objects.TryRemove($"p/{name}", out _);
        await Wait.UntilAsync(async () => !await HasWarningAsync());

        async Task<bool> HasWarningAsync() => (await AtNodeAsync("status", "--json")).Out.Contains("Another cluster");
    }

    [Fact]
    public async Task Key_that_is_no_secret_fails_the_check_but_keeps_working()
    {
        var key = Path.Combine(_folder, "backup.key");
        await File.WriteAllTextAsync(key, $"{new string('#', 40)}\n{TestKey.Current.Text}\n");
        await StartNodeAsync($"--backup-key-file={key}");
        await PutAndAwaitSaveAsync("a");

        var check = await AtNodeAsync("status", "--check", "--json");

        Assert.Equal((1, true), (check.ExitCode, check.Out.Contains("backup_key_exposed")));
        Assert.Contains(_log.Lines, static line => line.Contains("Others may be able to decrypt"));
        Assert.Equal((2, 1), await MergeAsync("--backup-key-file", key));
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
        _s3.Uploads[increment.Replace(".inc", ".db")] = [];

        await StartNodeAsync("--backup-changes-interval=0", "--backup-interval=1s", "--backup-keep=1");

        await Wait.UntilAsync(async () => !(await ListAsync()).Contains(first));
        Assert.Empty(Changes);
        Assert.DoesNotContain(_s3.Uploads.Keys, static key => key.Contains(".changes/"));
    }

    [Fact]
    public void Interval_without_a_destination_is_rejected() =>
        Assert.Contains("needs --backup-dir", StartLineRun.Of("--backup-changes-interval=10s").Fault);

    // Returns the revision and the number of keys of the merged backup.
    private async Task<(long, int)> MergeAsync(params string[] key)
    {
        var output = Path.Combine(_folder, key is [] ? "merged.db" : "merged.db.gpg");
        var merge = await RunAsync(["snapshot", "merge", _destination, output, .. key]);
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
