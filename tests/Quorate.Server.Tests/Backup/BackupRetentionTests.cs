using System.Globalization;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Server.Services;
using Quorate.Server.Tests.Nodes;
using Quorate.Storage;

namespace Quorate.Server.Tests.Backup;

/// <summary>Tests which backups are deleted. The backup destination and the disk are simulated in memory.</summary>
[Trait("Tier", "Extended")]
public sealed class BackupRetentionTests : IAsyncLifetime
{
    private const long MiB = 1 << 20;
    private readonly Destination _destination = new();
    private DateTimeOffset _now = DateTimeOffset.UnixEpoch;
    private MemberStatus _status = null!;
    private long _dataBytes;

    private long FreeBytes => (100 * MiB) - _dataBytes - _destination.Files.Values.Sum();

    private IEnumerable<long> Revisions =>
        _destination.Files.Keys.Select(static name => BackupName.Parse(name)!.Revision).Order();

    public async Task InitializeAsync()
    {
        await using var node = new RunningNode();
        await node.StartAsync();
        _status = node.Server.Member.Status();
    }

    public Task DisposeAsync() => Task.CompletedTask;

    [Fact]
    public void Each_deleted_backup_is_logged_with_the_retention()
    {
        using var log = new TestLog();
        var catalog = new BackupCatalog(_destination, space: null, new BackupOptions { Keep = 1 }, log.CreateLogger());
        Save(catalog, revision: 1, bytes: 1);
        var first = _destination.Files.Keys.Single();

        Save(catalog, revision: 2, bytes: 1);

        Assert.Contains(log.Lines, line => line.Contains(first) && line.Contains("--backup-keep-daily 0"));
    }

    [Fact]
    public void Changes_are_deleted_newest_first_in_steps_and_only_then_their_backup()
    {
        var catalog = NewCatalog(keep: 1);
        Save(catalog, revision: 1, bytes: 1);
        var changes = AddChanges(_destination.Files.Keys.Single(), count: 30);
        var oldest = changes.Keys.First();

        Save(catalog, revision: 2, bytes: 1);
        Assert.Equal([1, 2], Revisions);
        Assert.Equal((10, oldest), (changes.Count, changes.Keys.First()));
        catalog.DeleteExpired();

        Assert.Equal([2], Revisions);
        Assert.Empty(changes);
    }

    [Fact]
    public void Changes_stay_while_an_uncompressed_copy_of_their_backup_is_kept()
    {
        var catalog = NewCatalog(keep: 2);
        Save(catalog, revision: 1, bytes: 1);
        var backup = _destination.Files.Keys.Single();
        _destination.Files[$"{backup}.gz"] = 1;
        var changes = AddChanges(backup, count: 1);

        Save(catalog, revision: 2, bytes: 1);

        Assert.Equal([1, 2], Revisions);
        Assert.Single(changes);
    }

    [Fact]
    public void Changes_delete_no_backup_and_leave_space_for_the_next()
    {
        var catalog = NewCatalog(keep: 9, _ => new DiskRoom(FreeBytes, 100 * MiB));
        Save(catalog, revision: 1, bytes: 20 * MiB);
        Save(catalog, revision: 2, bytes: 20 * MiB);
        var folder = (Destination)_destination.ChangesOf(_destination.Files.Keys.Last());
        folder.NextBytes = 15 * MiB;

        // 60 MiB are free, and 30 must stay free for the data.
        Assert.Throws<IOException>(() => catalog.WriteChanges(folder, "base", [([], folder.NextBytes)], default));

        Assert.Equal([1, 2], Revisions);
    }

    // The test tracks which writes each backup holds. Every simulated restore produces the same member and cluster ids,
    // as happens when an operator repeats the same restore command.
    [Fact]
    public void No_backed_up_write_is_lost_through_elections_failures_restores_and_rollbacks()
    {
        _destination.IsShared = true;
        for (var seed = 0; seed < 100; seed++)
        {
            _destination.Files.Clear();
            var (random, held) = (new Random(seed), new Dictionary<string, int[]>());
            var (keep, generation, nextWrite) = (random.Next(1, 4), 0, 1);
            List<int> writes = [0];
            var catalogs = Enumerable.Range(0, 3).Select(_ => NewCatalog(keep)).ToArray();
            for (var step = 0; step < 40; step++)
            {
                if (random.Next(6) == 0 && held.Count > 0 && writes.Count > 1)
                {
                    var isRollback = random.Next(2) == 0;
                    BackUp(failureRate: 0);
                    writes = writes[..random.Next(1, writes.Count)];
                    generation += isRollback ? 0 : 1;
                    BackUp(failureRate: isRollback ? 0 : 1);
                }

                writes.AddRange(Enumerable.Range(nextWrite += 100, random.Next(20)));
                BackUp(failureRate: 0.3);
            }

            // Without further faults, the number of backups stops growing.
            var counts = Enumerable.Range(0, 12).Select(at => BackUp(failureRate: 0, at % 3)).ToArray();
            Assert.Equal(counts[^4], counts[^1]);

            int BackUp(double failureRate, int? member = null)
            {
                var leader = member ?? random.Next(3);
                _status = StatusOf(leader, generation);
                _destination.Fails = () => random.NextDouble() < failureRate;
                if (Record.Exception(() => Save(catalogs[leader], writes.Count, bytes: 1)) is { } fault)
                {
                    Assert.IsType<IOException>(fault);
                }
                else
                {
                    held[catalogs[leader].Latest!.Name.ToString()] = [.. writes];
                }

                var kept = _destination.Files.Keys.SelectMany(name => held.GetValueOrDefault(name, []));
                Assert.True(kept.ToHashSet().IsSupersetOf(held.Values.SelectMany(static all => all)), $"seed {seed}");
                return _destination.Files.Count;
            }
        }
    }

    // The model chooses from all backups ever saved, whereas the catalog sees only those that it has not yet deleted.
    [Fact]
    public void Daily_and_weekly_retention_match_a_calendar_model()
    {
        _destination.IsShared = true;
        for (var seed = 0; seed < 60; seed++)
        {
            var (random, saved) = (new Random(seed), new List<(long Revision, DateTime At)>());
            var options = new BackupOptions
            {
                Keep = random.Next(1, 5),
                KeepDaily = random.Next(6),
                KeepWeekly = random.Next(4),
            };
            _destination.Files.Clear();
            _now = new DateTimeOffset(2026, 12, random.Next(1, 29), 0, 0, 0, TimeSpan.FromHours(random.Next(-12, 13)));
            for (var revision = 1; revision <= 60; revision++)
            {
                _now = _now.AddHours(random.Next(random.Next(15) == 0 ? 500 : 16));
                (_status, _destination.TimesListed) = (StatusOf(random.Next(3), generation: 0), random.Next(1, 3));

                Save(new BackupCatalog(_destination, space: null, options, NullLogger.Instance), revision, bytes: 1);

                saved.Insert(0, (revision, _now.UtcDateTime));
                var daily = saved.DistinctBy(one => one.At.Date).Take(options.KeepDaily);
                var weekly = saved.DistinctBy(one => (ISOWeek.GetYear(one.At), ISOWeek.GetWeekOfYear(one.At)));
                var kept = saved.Take(options.Keep).Union(daily).Union(weekly.Take(options.KeepWeekly));
                Assert.True(kept.Select(one => one.Revision).Order().SequenceEqual(Revisions), $"seed {seed}");
            }
        }
    }

    [Fact]
    public void Backup_that_could_not_be_read_back_is_deleted_only_if_it_proves_damaged()
    {
        var catalog = NewCatalog(keep: 4);
        Save(catalog, revision: 1, bytes: 1);
        _destination.ReadError = static _ => new IOException();
        Assert.Throws<IOException>(() => Save(catalog, revision: 2, bytes: 1));
        Assert.Throws<IOException>(() => Save(catalog, revision: 3, bytes: 1));
        Assert.Equal(1, catalog.Latest!.Name.Revision);

        _destination.ReadError = static revision => revision == 3 ? new InvalidDataException() : null;
        Save(catalog, revision: 4, bytes: 1);
        Save(catalog, revision: 5, bytes: 1);

        Assert.Equal([1, 2, 4, 5], Revisions);
    }

    [Fact]
    public void Pruning_deletes_only_the_backups_of_this_member_and_its_current_data_directory()
    {
        _status = StatusOf(member: 0, generation: 0);
        var own = new BackupName(_status.Raft.Self, (uint)_status.DirectoryId, _now, Revision: 1, IsGzip: false);
        var peer = own with { Member = _status.Members[1].Id, Directory = (uint)_status.Members[1].Directory };
        var encrypted = own with { IsGzip = true, KeyId = "0123abcd" };
        string[] spared =
        [
            $"{own}.copy", $"{peer}", $"{own with { Directory = 77 }}", $"{own with { Directory = null }}",
            $"{own}.gpg", $"{encrypted}"[..^".gpg".Length],
        ];
        Array.ForEach([.. spared, $"{own}", $"{encrypted}"], name => _destination.Files[name] = 1);
        var catalog = NewCatalog(keep: 1);

        Save(catalog, revision: 5, bytes: 1);

        Assert.Equal(spared.Append($"{catalog.Latest!.Name}").Order(), _destination.Files.Keys.Order());
    }

    // Backups must leave 30 MiB of the 100 MiB disk free: a reserve of 5 MiB, and 25 MiB for the data to grow.
    [Fact]
    public void Old_backups_are_deleted_when_the_data_needs_their_space_but_the_newest_stays()
    {
        var catalog = NewCatalog(keep: 24, _ => new DiskRoom(FreeBytes, 100 * MiB));
        for (var revision = 1; revision <= 6; revision++)
        {
            Save(catalog, revision, 20 * MiB);
        }

        Assert.Contains("for the data", Assert.Throws<IOException>(() => Save(catalog, 7, 51 * MiB)).Message);
        Assert.Equal([4, 5, 6], Revisions);

        _dataBytes = 11 * MiB;
        catalog.YieldSpace(CancellationToken.None);
        Assert.Equal([5, 6], Revisions);

        _dataBytes = 60 * MiB;
        catalog.YieldSpace(CancellationToken.None);
        Assert.Equal([6], Revisions);
    }

    [Fact]
    public void Full_data_disk_does_not_cause_backups_on_another_disk_to_be_deleted()
    {
        var catalog = NewCatalog(keep: 24, path => new DiskRoom(path == "data" ? 0 : FreeBytes, 100 * MiB));
        Save(catalog, 1, 45 * MiB);
        Save(catalog, 2, 45 * MiB);

        Assert.Contains("10 MiB free", Assert.Throws<IOException>(() => Save(catalog, 3, 6 * MiB)).Message);
        catalog.YieldSpace(CancellationToken.None);

        Assert.Equal([1, 2], Revisions);
    }

    private MemberStatus StatusOf(int member, int generation)
    {
        var members = Enumerable.Range(1, 3)
            .Select(id => new MemberInfo(new NodeId((ulong)id), "", []) { Directory = (uint)((3 * generation) + id) })
            .ToArray();
        return _status with
        {
            Members = members,
            DirectoryId = members[member].Directory,
            Raft = _status.Raft with { Self = members[member].Id },
        };
    }

    private BackupCatalog NewCatalog(int keep, Func<string, DiskRoom?>? measure = null) => new(
        _destination, measure is null ? null : new BackupSpace("backups", "data", 5 * MiB, measure),
        new BackupOptions { Keep = keep }, NullLogger.Instance);

    private SortedDictionary<string, long> AddChanges(string backup, int count)
    {
        var files = ((Destination)_destination.ChangesOf(backup)).Files;
        for (var number = 1; number <= count; number++)
        {
            files[$"{new ChangesName(number, _now, new NodeId(1), 1, IsBase: false, IsGzip: false, KeyId: null)}"] = 1;
        }

        return files;
    }

    private void Save(BackupCatalog catalog, long revision, long bytes)
    {
        (_now, _destination.NextBytes) = (_now.AddHours(1), bytes);
        catalog.Refresh(_status, _now, CancellationToken.None);
        catalog.Save(_status, _now, revision, [([], bytes)], onSaved: null, CancellationToken.None);
    }

    private sealed class Destination : IBackupDestination
    {
        public SortedDictionary<string, long> Files { get; } = new(StringComparer.Ordinal);

        public Func<bool> Fails { get; set; } = static () => false;

        public Func<long, Exception?> ReadError { get; set; } = static _ => null;

        public int TimesListed { get; set; } = 1;

        public long NextBytes { get; set; }

        public bool IsShared { get; set; }

        public Dictionary<string, Destination> Folders { get; } = [];

        public string PathOf(string name) => name;

        public IBackupDestination ChangesOf(string backup)
        {
            Folders.TryAdd(ChangesName.FolderOf(backup), new Destination());
            return Folders[ChangesName.FolderOf(backup)];
        }

        public IReadOnlyList<StoredFile> List(CancellationToken cancellationToken)
        {
            MayFail();
            var files = Files.Select(static file => new StoredFile(file.Key, file.Value, default));
            return [.. files.SelectMany(file => Enumerable.Repeat(file, TimesListed))];
        }

        // An injected failure happens after the file is created, so a failed save leaves a file behind. The test
        // ignores such files when it checks which writes are backed up.
        public long Save(
            string name, Action<Stream> write, Func<long> expectedBytes, CancellationToken cancellationToken)
        {
            write(Stream.Null);
            Assert.Equal(NextBytes, expectedBytes());
            Files[name] = NextBytes;
            Verify(name, NextBytes, cancellationToken);
            return NextBytes;
        }

        public void Verify(string name, long bytes, CancellationToken cancellationToken)
        {
            MayFail();
            if (ReadError(BackupName.Parse(name)!.Revision) is { } error)
            {
                throw error;
            }
        }

        public void Delete(string name, CancellationToken cancellationToken)
        {
            MayFail();
            Files.Remove(name);
        }

        public void DeleteUnfinished(Func<string, bool> isAbandoned, CancellationToken cancellationToken) => MayFail();

        public void Dispose() => Files.Clear();

        private void MayFail()
        {
            if (Fails())
            {
                throw new IOException("injected");
            }
        }
    }
}
