using System.Text;
using System.Text.Json.Nodes;
using Quorate.Cli;
using Quorate.Cli.Platform;
using Quorate.Storage;

namespace Quorate.Server.Tests.Backup;

/// <summary>How <c>snapshot merge</c> and <c>verify</c> choose among the backups in a destination.</summary>
public sealed class DestinationTests : IDisposable
{
    private static readonly DateTimeOffset Start = new(2020, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly TempFolder _folder = new();
    private readonly string _place, _output;
    private readonly SimulatedCluster _production;

    public DestinationTests()
    {
        _place = Directory.CreateDirectory(Path.Combine(_folder, "backups")).FullName;
        _output = Path.Combine(_folder, "merged.db");
        _production = new SimulatedCluster(_place, id: 1);
    }

    public void Dispose()
    {
        _production.Dispose();
        _folder.Dispose();
    }

    [Fact]
    [Trait("Tier", "Extended")]
    public async Task Drill_gives_the_state_of_the_model_or_says_why_not()
    {
        var (merged, asked) = (0, 0);
        for (var seed = 0; seed < 30; seed++)
        {
            var random = new Random(seed);
            var place = Directory.CreateDirectory(Path.Combine(_folder, $"{seed}")).FullName;
            using var production = new SimulatedCluster(place, id: 1);
            using var other = seed % 3 == 0 ? new SimulatedCluster(place, id: 2) : null;
            var compacts = seed % 2 == 0;
            RunWithFaults(production, other, random, compacts);
            for (var trial = 0; trial < 4; trial++)
            {
                var saved = production.Writes.FindAll(write => write.Revision <= production.SavedRevision);
                var (time, revision, value) = trial == 0 ? saved[^1] : saved[random.Next(saved.Count)];
                string[] point = trial switch
                {
                    0 => [],
                    1 => ["--at", $"{revision}"],
                    _ => ["--at", $"{time.AddMilliseconds(1):O}"],
                };

                var run = await MergeAsync([place], point);

                var where = $"seed {seed}, {string.Join(' ', point)}: {run.Error}";
                var hasAsked = run.Error.Contains("different histories");
                var isCompacted = compacts && trial > 0 && run.Error.Contains("is not in this snapshot");
                Assert.True(run.ExitCode == 0 ? ReadValue() == value : hasAsked || isCompacted, where);
                Assert.True(other is not null || !hasAsked, where);
                (merged, asked) = (merged + (run.ExitCode == 0 ? 1 : 0), asked + (hasAsked ? 1 : 0));
            }
        }

        Assert.InRange(merged, 70, 100);
        Assert.InRange(asked, 20, 40);
    }

    [Fact]
    public async Task Manual_future_and_damaged_backups_do_not_hide_later_changes()
    {
        var backup = _production.SaveBackup(member: 1, At(0));
        _production.Put(At(1));
        var future = _production.SaveBackup(member: 2, At(0).AddYears(70));
        var manual = _production.SaveManually("before-upgrade.db");
        _production.Put(At(2));
        _production.SaveChanges(member: 1, At(3));
        var damaged = _production.SaveBackup(member: 1, At(4));
        await File.WriteAllBytesAsync(damaged, []);

        var run = await MergeAsync([_place]);

        Assert.Equal("1-1", ReadValue());
        Assert.Contains($"chose {backup}", run.Error);
        Assert.All([future, manual, damaged], path => Assert.Contains($"passed over {path}", run.Error));
        foreach (var named in new[] { future, manual })
        {
            Assert.Contains("later writes, up to revision 3", (await MergeAsync([named])).Error);
        }
    }

    [Fact]
    public async Task Damaged_chain_is_not_replaced_by_a_shorter_one()
    {
        _production.SaveBackup(member: 1, At(0));
        _production.Put(At(1));
        var shorter = _production.SaveBackup(member: 2, At(2));
        _production.Put(At(3));
        await File.WriteAllBytesAsync(_production.SaveChanges(member: 1, At(4)), []);

        var run = await MergeAsync([_place]);

        Assert.Equal((1, false), (run.ExitCode, File.Exists(_output)));
        Assert.Contains(Path.GetFileName(shorter), run.Error);
        Assert.Equal(1, (await VerifyAsync()).ExitCode);
    }

    [Fact]
    public async Task File_whose_content_differs_from_its_name_is_rejected()
    {
        _production.SaveBackup(member: 1, At(0));
        _production.Put(At(1));
        var first = _production.SaveChanges(member: 1, At(2));
        _production.Put(At(3));
        File.Copy(first, _production.SaveChanges(member: 1, At(4)), overwrite: true);

        Assert.Contains("holds revision 2, but its name says 3", (await MergeAsync([_place])).Error);
    }

    [Fact]
    public async Task Folder_without_its_backup_still_counts()
    {
        _production.SaveBackup(member: 1, At(0));
        var lost = _production.SaveBackup(member: 1, At(1));
        _production.Put(At(2));
        _production.SaveChanges(member: 1, At(3));
        File.Delete(lost);
        Assert.Contains($"file not found: {lost}", (await MergeAsync([_place])).Error);

        _production.SaveChanges(member: 1, At(4), hasRestarted: true);

        Assert.Equal(0, (await MergeAsync([_place])).ExitCode);
    }

    [Fact]
    public async Task Members_with_their_own_directories_are_compared()
    {
        var other = Directory.CreateDirectory(Path.Combine(_folder, "n2")).FullName;
        _production.SaveBackup(member: 1, At(0));
        _production.Put(At(1));
        var later = _production.SaveBackup(member: 2, At(2));
        File.Move(later, Path.Combine(other, Path.GetFileName(later)));

        var run = await MergeAsync([_place, other]);

        Assert.Equal((0, "1-0"), (run.ExitCode, ReadValue()));
        Assert.Equal(2, (await RunAsync(["snapshot", "merge", _place, other])).ExitCode);
        Assert.Equal(2, (await RunAsync(["snapshot", "merge", _place])).ExitCode);
    }

    [Fact]
    public async Task Two_clusters_are_listed_with_commands_that_choose_each()
    {
        using var drill = new SimulatedCluster(_place, id: 2);
        foreach (var cluster in new[] { _production, drill })
        {
            cluster.SaveBackup(member: 1, At(0));
            cluster.Put(At(1));
            cluster.SaveChanges(member: 1, At(2));
        }

        var run = await MergeAsync([_place]);

        Assert.Equal((1, false), (run.ExitCode, File.Exists(_output)));
        List<string> values = [];
        foreach (var backup in Directory.GetFiles(_place).Order(StringComparer.Ordinal))
        {
            Assert.Contains(backup, run.Error);
            await MergeAsync([backup]);
            values.Add(ReadValue());
        }

        Assert.Equal(["1-0", "2-0"], values);
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(5, 0)]
    public async Task Later_cluster_is_chosen_only_if_it_is_not_behind(int writes, int exitCode)
    {
        _production.Put(At(0));
        _production.SaveBackup(member: 1, At(1));
        using var successor = new SimulatedCluster(_place, id: 2);
        Enumerable.Range(0, writes).ToList().ForEach(_ => successor.Put(At(60)));
        successor.SaveBackup(member: 1, At(61));

        Assert.Equal(exitCode, (await MergeAsync([_place])).ExitCode);
    }

    [Fact]
    public async Task Drill_with_all_writes_of_an_idle_cluster_does_not_win_over_its_later_backups()
    {
        using var drill = new SimulatedCluster(_place, id: 1) { DirectoryId = 2 };
        _production.Put(At(0));
        _production.SaveBackup(member: 1, At(1));
        drill.Put(At(0));
        drill.Put(At(9));
        drill.SaveBackup(member: 1, At(10));

        _production.SaveBackup(member: 1, At(20));
        _production.SaveBackup(member: 1, At(30));

        Assert.Contains("different histories", (await MergeAsync([_place])).Error);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(9)]
    public async Task Time_before_a_restore_gives_the_writes_that_the_restore_lost(int writesBeforeBackup)
    {
        using var restored = new SimulatedCluster(_place, id: 2);
        var old = _production.SaveBackup(member: 1, At(0));
        _production.Put(At(1));
        _production.Put(At(2));
        _production.SaveChanges(member: 1, At(3));
        Enumerable.Range(0, writesBeforeBackup).ToList().ForEach(_ => restored.Put(At(60)));
        restored.SaveBackup(member: 1, At(61));
        Enumerable.Range(0, 9).ToList().ForEach(_ => restored.Put(At(62)));
        restored.SaveChanges(member: 1, At(63));

        foreach (var source in new[] { _place, old })
        {
            var run = await MergeAsync([source], "--at", $"{At(30):O}");

            Assert.Equal((0, "1-1"), (run.ExitCode, ReadValue()));
        }
    }

    [Fact]
    public async Task Point_in_another_chain_fails_for_a_file_and_names_that_chain()
    {
        var dead = _production.SaveBackup(member: 1, At(0));
        _production.SaveBackup(member: 2, At(0));
        _production.Put(At(5));
        var covering = Path.GetFileName(_production.SaveChanges(member: 2, At(10)));

        foreach (var point in new[] { $"{At(7):O}", "2" })
        {
            var run = await MergeAsync([dead], "--at", point);

            Assert.Equal((2, false), (run.ExitCode, File.Exists(_output)));
            Assert.Contains(covering, run.Error);
        }

        Assert.Contains("nothing was saved after", (await MergeAsync([_place], "--at", $"{At(99):O}")).Error);
        Assert.Contains("in the future", (await MergeAsync([_place], "--at", "2999-01-01T00:00:00Z")).Error);
    }

    [Fact]
    public async Task Verify_prints_both_ends_keeps_nothing_and_checks_the_age()
    {
        _production.Put(At(0));
        _production.Put(At(1));
        _production.Compact(revision: 3);
        _production.SaveBackup(member: 1, At(2));
        _production.Put(At(3));
        _production.SaveBackup(member: 1, At(4));
        var before = Directory.GetFileSystemEntries(_folder, "*", SearchOption.AllDirectories);

        var json = JsonNode.Parse((await VerifyAsync("--json")).Out)!;
        var old = await VerifyAsync("--max-age", "1h");

        Assert.Equal((4, 3), ((int)json["newest"]!["revision"]!, (int)json["oldest"]!["revision"]!));
        Assert.Equal("2020-01-01T00:00:01Z", (string?)json["oldest"]!["time"]);
        Assert.Equal((1, true), (old.ExitCode, old.Error.Contains("more than --max-age")));
        Assert.Equal(before, Directory.GetFileSystemEntries(_folder, "*", SearchOption.AllDirectories));
        _production.SaveChanges(member: 1, DateTimeOffset.UtcNow);
        Assert.Equal(0, (await VerifyAsync("--max-age", "1h")).ExitCode);
    }

    [Fact]
    public async Task Destination_without_scheduled_backups_is_an_error()
    {
        _production.SaveManually("manual.db");

        Assert.Contains("for a manual one, name a file", (await MergeAsync([_place])).Error);
        Assert.Contains("directory not found", (await MergeAsync([_place + "-away"])).Error);
    }

    private static DateTimeOffset At(double seconds) => Start.AddSeconds(seconds);

    // Member 3 dies, and the others restart and miss saves. The other cluster runs for a part of the time.
    private static void RunWithFaults(SimulatedCluster cluster, SimulatedCluster? other, Random random, bool compacts)
    {
        const int Seconds = 24;
        var (diesAt, otherStart) = (random.Next(Seconds), random.Next(1, Seconds / 2));
        int[] members = [1, 2, 3];
        Array.ForEach(members, member => cluster.SaveBackup(member, At(0)));
        for (var second = 1; second <= Seconds; second++)
        {
            for (var write = random.Next(second == 1 ? 1 : 0, 3); write > 0; write--)
            {
                cluster.Put(At(second - (0.2 * write)));
            }

            if (compacts && random.Next(6) == 0)
            {
                cluster.Compact(cluster.Revision - random.Next(2));
            }

            foreach (var member in members.Where(member => member < 3 || second < diesAt))
            {
                _ = (second == Seconds && member == 1 ? 9 : random.Next(12)) switch
                {
                    0 => cluster.SaveBackup(member, At(second)),
                    1 => cluster.SaveChanges(member, At(second), hasRestarted: true),
                    2 => cluster.SaveManually($"manual-{second}.db"),
                    < 8 => null,
                    _ => cluster.SaveChanges(member, At(second)),
                };
            }

            if (other is not null && second >= otherStart && second < otherStart + 5)
            {
                Enumerable.Range(0, 1 + random.Next(20)).ToList().ForEach(_ => other.Put(At(second)));
                _ = second == otherStart ? other.SaveBackup(1, At(second)) : other.SaveChanges(1, At(second));
            }
        }
    }

    private static Task<Run> RunAsync(string[] words) => Task.Run(() =>
    {
        var (output, error) = (new StringWriter(), new StringWriter());
        var context = new CliContext
        {
            Out = output,
            Error = error,
            RawOut = Stream.Null,
            RawIn = Stream.Null,
            IsInteractive = false,
            OutputIsTerminal = false,
            Environment = static _ => null,
        };
        return new Run(QuorateCommand.Run(words, context), $"{output}", $"{error}");
    });

    private Task<Run> MergeAsync(string[] sources, params string[] options)
    {
        File.Delete(_output);
        return RunAsync(["snapshot", "merge", .. sources, _output, .. options]);
    }

    private Task<Run> VerifyAsync(params string[] options) =>
        RunAsync(["snapshot", "verify", _place, .. options]);

    private string ReadValue()
    {
        using var file = new RealFileSystem().Open(_output, writable: false);
        return Encoding.ASCII.GetString(new BackupFile(file).ToState().Versions.Last().Kv.Value.Span);
    }

    private sealed record Run(int ExitCode, string Out, string Error);
}
