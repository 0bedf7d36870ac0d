using Quorate.Raft;
using Quorate.Server.Tests.Nodes;
using Quorate.Storage;

namespace Quorate.Server.Tests.Backup;

public sealed class ScheduledBackupTests : IAsyncLifetime
{
    private readonly TempDirectory _temp = new();
    private readonly RunningNode _node;

    public ScheduledBackupTests()
    {
        _node = RunningNode.Lone(_temp.Path, Compat.None, "n1")[0];
        _node.Backup = new BackupOptions { Directory = Backups, Interval = TimeSpan.FromSeconds(1), Keep = 2 };
    }

    private string Backups => Path.Combine(_temp.Path, "backups");

    private string[] Files => [.. Directory.GetFiles(Backups).Order(StringComparer.Ordinal)];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _node.DisposeAsync();
        _temp.Dispose();
    }

    [Fact]
    public async Task Node_keeps_its_newest_backups_and_continues_the_schedule_after_a_restart()
    {
        await _node.StartAsync();
        await _node.PostAsync("/key?wait=1m", """{"a":"1"}""");
        var seen = new HashSet<string>();
        await Eventually.HoldsAsync(() =>
        {
            seen.UnionWith(Directory.GetFiles(Backups, "*-r2.db"));
            return Task.FromResult(seen.Count >= 3);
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
        await Eventually.HoldsAsync(async () => await MetricAsync("quorate_backup_age_seconds") != "+Inf");
        Assert.Equal($"{new FileInfo(kept[^1]).Length}", await MetricAsync("quorate_backup_size_bytes"));
        Assert.Equal(kept, Files);
    }

    [Fact]
    public async Task Failures_are_counted_and_retried_while_the_node_keeps_serving()
    {
        await _node.StartAsync();
        Directory.Move(Backups, Backups + ".away");
        await Eventually.HoldsAsync(async () => await MetricAsync("quorate_backup_failures_total") != "0");
        await _node.PostAsync("/key?wait=1m", """{"a":"1"}""");

        Directory.CreateDirectory(Backups);

        await Eventually.HoldsAsync(() => Task.FromResult(Directory.GetFiles(Backups, "*-r2.db").Length > 0));
    }

    [Theory]
    [InlineData("n1/backups", "must be outside the data directory")]
    [InlineData("file/backups", "cannot write to --backup-dir")]
    public async Task Unusable_directory_fails_the_startup(string path, string message)
    {
        await File.WriteAllTextAsync(Path.Combine(_temp.Path, "file"), "");
        _node.Backup = new BackupOptions { Directory = Path.Combine(_temp.Path, path) };

        Assert.Contains(message, (await Assert.ThrowsAsync<IOException>(_node.StartAsync)).Message);
    }

    [Fact]
    public void Pruning_spares_other_files_other_members_and_higher_revisions()
    {
        var directory = BackupDirectory.Open(Backups, "data", reserveBytes: 0);
        string[] kept =
        [
            NameOf(1, "01", 900), NameOf(1, "03", 4), NameOf(1, "04", 5), NameOf(1, "02", 3) + ".copy",
            NameOf(2, "01", 1),
        ];
        foreach (var path in kept.Append(NameOf(1, "02", 3)))
        {
            File.WriteAllText(path, "");
        }

        directory.Prune(new NodeId(1), new SavedBackup(kept[2], default, Revision: 5, Bytes: 0), keep: 2);

        Assert.Equal(kept.Order(StringComparer.Ordinal), Files);

        string NameOf(int member, string day, int revision) =>
            Path.Combine(Backups, $"quorate-{member:x16}-203001{day}T000000Z-r{revision}.db");
    }

    [Fact]
    public void Backup_that_is_damaged_or_too_large_leaves_no_file()
    {
        var directory = BackupDirectory.Open(Backups, "data", reserveBytes: 0);
        byte[] database = [.. new BoltWriter([new("key", [])]).Write().SelectMany(static pages => pages)];

        Assert.Contains("SHA-256", Assert.Throws<InvalidDataException>(() => Save(remaining: 0)).Message);
        Assert.Contains("MiB free", Assert.Throws<IOException>(() => Save(remaining: 1L << 60)).Message);
        Assert.Empty(Files);

        void Save(long remaining) => directory.Save(
            new NodeId(1), default, revision: 1, [(database, remaining), (new byte[32], 0)], CancellationToken.None);
    }

    private async Task<string> MetricAsync(string name) =>
        (await _node.Client.GetStringAsync("/metrics")).Split('\n')
        .Single(line => line.StartsWith($"{name} ", StringComparison.Ordinal))[(name.Length + 1)..];
}
