using Quorate.Server.Tests.Nodes;
using Quorate.Storage;

namespace Quorate.Server.Tests.Backup;

[Trait("Tier", "Extended")]
public sealed class ScheduledBackupTests : IAsyncLifetime
{
    private readonly RunningNode _node = new();

    public ScheduledBackupTests()
    {
        _node.Backup = new BackupOptions { Directory = Backups, Interval = TimeSpan.FromSeconds(1), Keep = 2 };

        // Give a backup in progress time to finish during shutdown, because the tests then list the backup files.
        _node.DrainTimeout = TimeSpan.FromMinutes(1);
    }

    private string Backups => Path.Combine(_node.Root, "backups");

    private string[] Files => [.. Directory.GetFiles(Backups).Order(StringComparer.Ordinal)];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _node.DisposeAsync();

    [Fact]
    public async Task Node_keeps_its_newest_backups_and_continues_the_schedule_after_a_restart()
    {
        await _node.StartAsync();
        await _node.PostAsync("/key?wait=1m", """{"a":"1"}""");
        var seen = new HashSet<string>();
        await Wait.UntilAsync(() =>
        {
            seen.UnionWith(Directory.GetFiles(Backups, "*-r2.db"));
            return seen.Count >= 3;
        });
        await _node.StopAsync();

        var kept = Files;
        Assert.Equal(2, kept.Length);
        Assert.DoesNotContain(seen.Min(StringComparer.Ordinal), kept);
        using (var file = new RealFileSystem().Open(kept[^1], writable: false))
        {
            Assert.Equal(1, new BackupFile(file).CountKeys());
        }

        Assert.True(OperatingSystem.IsWindows()
            || File.GetUnixFileMode(kept[^1]) == (UnixFileMode.UserRead | UnixFileMode.UserWrite));

        _node.Backup = _node.Backup with { Interval = TimeSpan.FromDays(1) };
        await _node.StartAsync();
        await Wait.UntilAsync(async () => await MetricAsync("quorate_backup_size_bytes") != "0");
        Assert.Equal($"{new FileInfo(kept[^1]).Length}", await MetricAsync("quorate_backup_size_bytes"));
        Assert.Equal(kept, Files);
    }

    [Fact]
    public async Task Failed_backups_are_counted_in_metrics_and_retried_while_the_node_keeps_serving()
    {
        await _node.StartAsync();
        Directory.Move(Backups, Backups + ".away");
        await Wait.UntilAsync(async () => await MetricAsync("quorate_backup_failures_total") != "0");
        await _node.PostAsync("/key?wait=1m", """{"a":"1"}""");
        Assert.Equal("1", await MetricAsync("quorate_backup_failing"));
        Assert.Contains("Scheduled backups are failing", await _node.Client.GetStringAsync("/status"));

        Directory.CreateDirectory(Backups);

        await Wait.UntilAsync(() => Directory.GetFiles(Backups, "*-r2.db").Length > 0);
        await Wait.UntilAsync(async () => await MetricAsync("quorate_backup_failing") == "0");
    }

    [Theory]
    [InlineData("n1/backups", "must be outside the data directory")]
    [InlineData("file/backups", "cannot write to --backup-dir")]
    public async Task Startup_fails_if_the_backup_directory_is_unusable(string path, string message)
    {
        await File.WriteAllTextAsync(Path.Combine(_node.Root, "file"), "");
        _node.Backup = new BackupOptions { Directory = Path.Combine(_node.Root, path) };

        Assert.Contains(message, (await Assert.ThrowsAsync<IOException>(_node.StartAsync)).Message);
    }

    [FactNeeding(Needs.Unix)]
    public async Task Node_starts_without_its_backup_share_and_takes_backups_once_that_is_back()
    {
        var share = Path.Combine(_node.Root, "share");
        Directory.CreateSymbolicLink(Backups, share);

        await _node.StartAsync();
        await _node.PostAsync("/key?wait=1m", """{"a":"1"}""");
        await Wait.UntilAsync(async () => await MetricAsync("quorate_backup_failing") == "1");
        Directory.CreateDirectory(share);

        await Wait.UntilAsync(() => Directory.GetFiles(Backups, "*-r2.db").Length > 0);
    }

    [FactNeeding(Needs.Unix)]
    public async Task Node_starts_and_warns_if_its_backup_destination_and_its_audit_log_hang()
    {
        using var hanging = new HangingDestination();
        _node.Backup = new BackupOptions { Directory = "s3://bucket", OpenRemote = () => hanging };

        // Opening a named pipe blocks until it has a reader.
        _node.AuditLogFile = Path.Combine(_node.Root, "audit");
        await Checkout.RunAsync("mkfifo", _node.AuditLogFile);

        await _node.StartAsync();

        await Wait.UntilAsync(async () => await MetricAsync("quorate_backup_failing") == "1");
        var status = await _node.Client.GetStringAsync("/status");
        Assert.Contains("has not responded", status);
        Assert.Contains("The audit log is losing events", status);
        await File.OpenRead(_node.AuditLogFile).DisposeAsync();
    }

    [Fact]
    public async Task Embedded_node_rejects_a_url_as_its_backup_directory()
    {
        var embedded = new EmbeddedNodeOptions { Backup = new BackupOptions { Directory = "s3://bucket/x" } };
        _node.Backup = embedded.ToServerOptions(_node.Root).Backup;

        Assert.Contains("local directory", (await Assert.ThrowsAsync<ArgumentException>(_node.StartAsync)).Message);
    }

    [Fact]
    public async Task Node_whose_revision_is_behind_its_last_backup_keeps_that_backup_and_takes_a_new_one()
    {
        _node.Backup = _node.Backup with { Interval = TimeSpan.FromDays(1), Keep = 1, Gzip = true };
        await _node.StartAsync();
        await Wait.UntilAsync(async () => await MetricAsync("quorate_backup_size_bytes") != "0");
        await _node.StopAsync();
        var name = BackupName.Parse(Path.GetFileName(Assert.Single(Files)))!;
        var lost = Path.Combine(Backups, $"{name with { Revision = 900, TakenAt = name.TakenAt.AddHours(-1) }}");
        File.Move(Files[0], lost);
        await File.WriteAllTextAsync(Path.Combine(Backups, $".{name}.partial"), "");

        await _node.StartAsync();
        await Wait.UntilAsync(() => Directory.GetFiles(Backups, "*-r1.db.gz").Length > 0);
        await _node.StopAsync();

        Assert.Equal((2, lost), (Files.Length, Files[0]));
    }

    [Fact]
    public void Backup_that_is_damaged_or_incomplete_leaves_no_file()
    {
        using var directory = BackupDirectory.Open(Backups, "data", BackupContent.Unencrypted);
        byte[] damaged = [.. new BoltWriter([new("key", [])]).Write().SelectMany(pages => pages), .. new byte[32]];

        var fault = Assert.Throws<InvalidDataException>(() => Save(file => file.Write(damaged)));
        Assert.Throws<IOException>(() => Save(_ => throw new IOException()));

        Assert.Contains("SHA-256", fault.Message);
        Assert.Empty(Files);

        void Save(Action<Stream> write) => directory.Save("x.db", write, () => 0, CancellationToken.None);
    }

    private async Task<string> MetricAsync(string name) =>
        (await _node.Client.GetStringAsync("/metrics")).Split('\n')
        .Single(line => line.StartsWith($"{name} ", StringComparison.Ordinal))[(name.Length + 1)..];

    private sealed class HangingDestination : IBackupDestination
    {
        public bool IsShared => false;

        public string PathOf(string name) => name;

        public IBackupDestination ChangesOf(string backup) => this;

        public IReadOnlyList<StoredFile> List(CancellationToken cancellationToken)
        {
            cancellationToken.WaitHandle.WaitOne();
            throw new OperationCanceledException();
        }

        public long Save(
            string name, Action<Stream> write, Func<long> expectedBytes, CancellationToken cancellationToken) =>
            throw new NotSupportedException();

        public void Verify(string name, long bytes, CancellationToken cancellationToken) =>
            throw new NotSupportedException();

        public void Delete(string name, CancellationToken cancellationToken) => throw new NotSupportedException();

        public void DeleteUnfinished(Func<string, bool> isAbandoned, CancellationToken cancellationToken) =>
            throw new NotSupportedException();

        public void Dispose()
        {
        }
    }
}
