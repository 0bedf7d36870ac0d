using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Cli.Tests.Fakes;
using Quorate.Server;

namespace Quorate.Cli.Tests.Backups;

/// <summary>Backups to an S3 server that fails in chosen ways. <see cref="S3DrillTests"/> uses a real one.</summary>
public sealed class S3BackupTests : IAsyncLifetime
{
    private const string Url = "s3://bucket/a b+c/x.db";
    private readonly TempFolder _folder = new();
    private readonly string _endpoint = Ports.TakeAddress();
    private readonly FakeS3 _s3 = new();
    private QuorateServer? _node;

    public Task InitializeAsync() => _s3.StartAsync();

    public async Task DisposeAsync()
    {
        await (_node?.DisposeAsync() ?? default);
        await _s3.DisposeAsync();
        _folder.Dispose();
    }

    [Theory]
    [InlineData(Url)]
    [InlineData(Url + ".gpg")]
    [Trait("Tier", "System")]
    public async Task Multipart_backup_and_its_restore_succeed_despite_server_errors_and_broken_connections(string url)
    {
        await StartNodeAsync();
        for (var key = 0; key < 9; key++)
        {
            await AtNodeAsync("put", $"{key}", new string('v', 1 << 20));
        }

        var requests = 0;
        _s3.Reject = _ => ++requests % 2 == 1 && requests < 10 ? 503 : null;
        _s3.ResponseBytesMax = 5_000_000;

        var saved = await AtNodeAsync(["snapshot", "save", url, .. KeyFlagFor(url)]);
        var restored = await RunAsync(
            ["snapshot", "restore", url, "--data-dir", Path.Combine(_folder, "data"), .. KeyFlagFor(url)]);

        Assert.True(saved.ExitCode == 0, saved.Error);
        Assert.Equal([url["s3://bucket/".Length..]], _s3.Objects.Keys);
        Assert.Equal(8 << 20, _s3.LargestRequestBytes);
        Assert.Contains("Restored 9 keys", restored.Out + restored.Error);
    }

    [Fact]
    public async Task Upload_rejected_by_S3_is_aborted_and_leaves_the_existing_object_unchanged()
    {
        await StartNodeAsync();
        _s3.Objects["a b+c/x.db"] = [1];
        _s3.Reject = static request => request.Method == "PUT" ? 403 : null;

        var run = await AtNodeAsync("snapshot", "save", Url);

        Assert.Contains("access was denied", run.Error);
        Assert.Equal(5, run.ExitCode);
        Assert.Empty(_s3.Uploads);
        Assert.Equal([1], Assert.Single(_s3.Objects).Value);
    }

    [Theory]
    [InlineData(Url)]
    [InlineData(Url + ".gz")]
    [InlineData(Url + ".gpg")]
    [InlineData(Url + ".gz.gpg")]
    public async Task Uploaded_backup_is_deleted_if_the_stored_copy_is_corrupt(string url)
    {
        await StartNodeAsync();
        _s3.DamagesObjects = true;

        var run = await AtNodeAsync(["snapshot", "save", url, .. KeyFlagFor(url)]);

        Assert.Contains("the stored copy is damaged", run.Error);
        Assert.Equal(5, run.ExitCode);
        Assert.Contains("does not exist", (await RunAsync("snapshot", "status", url)).Error);
    }

    [Fact]
    public async Task List_reads_every_page_of_one_prefix_and_sorts_by_time()
    {
        string[] backups = [ForeignKey(9, 2019), ForeignKey(1, 2020) + ".gz", "p/manual.db", ForeignKey(5, 2022)];
        foreach (var key in backups.Concat(["p/notes.txt", "p/deeper/x.db", "prod.db"]))
        {
            _s3.Objects[key] = [1];
        }

        var run = await RunAsync("snapshot", "list", "s3://bucket/p", "--json");

        Assert.Equal(
            backups.Select(static key => $"s3://bucket/{key}"),
            JsonNode.Parse(run.Out)!.AsArray().Select(static backup => (string)backup!["path"]!));
    }

    [Fact]
    public async Task Status_reports_failing_backups_until_a_backup_succeeds()
    {
        string[] running = ["p/a.db", "p/b.db", ForeignKey(1, 2999)];
        Array.ForEach([.. running, ForeignKey(2, 2020)], key => _s3.Uploads[key] = []);
        _s3.Objects[ForeignKey(3, 2020)] = [1];
        _s3.Reject = static request => request.Method is "PUT" or "DELETE" ? 403 : null;
        await StartNodeAsync("--backup-dir=s3://bucket/p --backup-interval=1s --backup-keep=1");

        Assert.Matches("backups are failing: cannot upload .* denied", await AwaitStatusAsync("backup=failing"));

        _s3.Reject = static request =>
            request.Method is "GET" or "DELETE" && !request.QueryString.HasValue ? 403 : null;
        Assert.Contains("last-backup=none", await AwaitStatusAsync("could not be verified"));

        _s3.Reject = static _ => null;
        await AwaitStatusAsync("backup=ok last-backup=2");
        await Wait.UntilAsync(() => _s3.Objects.Count == 2 && _s3.Uploads.Count == running.Length);
        Assert.Contains(ForeignKey(3, 2020), _s3.Objects.Keys);
        Assert.Empty(running.Except(_s3.Uploads.Keys));
        Assert.Matches(@"ok +\w+ ago .* s3://bucket/p/", (await AtNodeAsync("status", "-w", "wide")).Out);
    }

    [Theory]
    [InlineData("gs://bucket/x", "do not support the URL scheme 'gs'")]
    [InlineData("file:///x", "do not support the URL scheme 'file'")]
    [InlineData("s3:/bucket/x", "must have the form")]
    [InlineData("s3://", "must have the form")]
    [InlineData("s3://id:hunter2@bucket/x", "without credentials")]
    [InlineData("s3://bucket/a/../x", "must not contain")]
    public async Task Unsupported_urls_are_never_treated_as_file_paths(string url, string message)
    {
        TestRun[] runs =
        [
            await AtNodeAsync("snapshot", "save", url), await RunAsync("snapshot", "list", url),
            await RunAsync("snapshot", "status", url), await RunAsync("snapshot", "restore", url),
            await RunAsync("db", "inspect", url), new(2, "", StartLineRun.Of($"--backup-dir={url}").Fault),
        ];

        Assert.All(runs, run => Assert.Equal(
            (2, true, false), (run.ExitCode, run.Error.Contains(message), run.Error.Contains("hunter2"))));
    }

    private static string ForeignKey(int member, int year) =>
        $"p/quorate-{member:x16}-{year}0101T000000Z-0000abcd-r1.db";

    private string[] KeyFlagFor(string url) =>
        Path.GetExtension(url) == ".gpg" ? ["--backup-key-file", TestKey.Current.WriteTo(_folder)] : [];

    private async Task<string> AwaitStatusAsync(string text)
    {
        var output = "";
        await Wait.UntilAsync(async () =>
            await AtNodeAsync("status") is var run && (output = run.Out + run.Error).Contains(text));
        return output;
    }

    private async Task StartNodeAsync(string flags = "")
    {
        var (settings, faults) = StartLineRun.Of(
            $"--in-memory=true --listen-client-urls=http://{_endpoint} "
                + $"--listen-peer-urls=http://{Ports.TakeAddress()} {flags}",
            [.. _s3.Variables.Select(static pair => (pair.Split('=')[0], pair.Split('=')[1]))]);
        Assert.Empty(faults);
        _node = await QuorateServer.StartAsync(
            settings.ToServerOptions(), settings.ToMemberOptions(), NullLoggerFactory.Instance, meters: null,
            CancellationToken.None);
    }

    private Task<TestRun> AtNodeAsync(params string[] words) =>
        RunAsync([.. words, "--endpoints", _endpoint, "--wait=1m", "--command-timeout=1m"]);

    private Task<TestRun> RunAsync(params string[] words) => TestRun.OfAsync(words, environment: _s3.Variables);
}
