using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Quorate.Cli.Tests.Fakes;
using Quorate.Mvcc;
using Quorate.Server;
using Quorate.Storage;

namespace Quorate.Cli.Tests.Backups;

/// <summary><c>snapshot merge</c> on stored files; tests/fixtures/README.md lists their content.</summary>
public sealed class MergeTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly string _backup, _output;

    // Two increments, a base and another increment.
    private readonly string[] _changes;

    public MergeTests()
    {
        using var archive = new GZipStream(
            File.OpenRead(Path.Combine(Checkout.Root, "tests", "fixtures", "changes.tar.gz")),
            CompressionMode.Decompress);
        TarFile.ExtractToDirectory(archive, _folder, overwriteFiles: false);
        _backup = Directory.GetFiles(_folder).Single();
        _changes = [.. Directory.GetFiles(Directory.GetDirectories(_folder).Single()).Order(StringComparer.Ordinal)];
        _output = Path.Combine(_folder, "merged.db");
    }

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(-1, null, "7: b=4 c=3 leased=x")]
    [InlineData(1, null, "5: b=2 leased=x")]
    [InlineData(2, null, "6: b=2 c=3 leased=x")]
    [InlineData(-1, "1", "1:")]
    [InlineData(-1, "3", "3: a=1 b=2")]
    [InlineData(1, "4", "4: a=1 b=2 leased=x")]
    [InlineData(-1, "2027-01-03T00:00:00Z", "7: b=4 c=3 leased=x")]
    public async Task Stored_changes_are_merged_up_to_the_newest_a_named_file_or_a_point(
        int file, string? at, string expected)
    {
        var run = await MergeAsync(file < 0 ? _backup : _changes[file], at is null ? [] : ["--at", at]);

        Assert.True(run.ExitCode == 0, run.Error);
        Assert.Equal(expected, Read(Describe));
    }

    [Fact]
    public async Task Merge_has_the_tables_of_the_last_file_and_the_times_of_all()
    {
        await MergeAsync(_changes[1]);

        var data = Path.Combine(_folder, "data");
        var restore = await TestRun.OfAsync(["snapshot", "restore", _output, "--data-dir", data, "--json"]);
        Assert.Contains("\"users\":1", restore.Out);
        Assert.Equal(600, Read(static view => view.Leases.Leases.Single().TimeToLive));
        Assert.Contains("app/", Encoding.Latin1.GetString(await File.ReadAllBytesAsync(_output)));

        // Revision 5 was written after the first increment.
        await MergeAsync(_backup, "--at", "2027-01-02T15:29:39Z");
        Assert.Equal("4: a=1 b=2 leased=x", Read(Describe));
    }

    [Theory]
    [InlineData("missing", "is missing")]
    [InlineData("flipped", "checksum does not match")]
    [InlineData("empty", "not a bbolt file")]
    [InlineData("replaced", "not the file that the next increment continues")]
    public async Task Broken_chain_fails_and_suggests_a_command_that_merges_the_files_before(string fault, string text)
    {
        var bytes = await File.ReadAllBytesAsync(fault == "replaced" ? _backup : _changes[2]);
        bytes[^100] ^= fault == "flipped" ? (byte)1 : (byte)0;
        File.Delete(_changes[2]);
        if (fault != "missing")
        {
            await File.WriteAllBytesAsync(_changes[2], fault == "empty" ? [] : bytes);
        }

        var run = await MergeAsync(_backup);

        Assert.Equal((1, false), (run.ExitCode, File.Exists(_output)));
        Assert.Contains(text, run.Error);
        Assert.Matches($"snapshot merge .*{Regex.Escape(Path.GetFileName(_changes[1]))}.* after revision 5", run.Error);
    }

    [Theory]
    [InlineData(null, "4:")]
    [InlineData("3", "3:")]
    public async Task Branch_after_a_rollback_is_merged_and_the_other_is_named(string? at, string expected)
    {
        File.Move(_changes[0], _changes[0].Replace("00000001-", "00000099-"));

        var run = await MergeAsync(_backup, at is null ? [] : ["--at", at]);

        Assert.StartsWith(expected, Read(Describe));
        Assert.Matches($"revision fell from 7 .*{Regex.Escape(Path.GetFileName(_changes[3]))}", run.Error);
    }

    [Fact]
    public async Task Backup_of_another_member_is_named_if_its_changes_reach_further()
    {
        var failedFirst = Regex.Replace(_backup, "quorate-[0-9a-f]{16}-2027", $"quorate-{1:x16}-2027");
        File.Copy(_backup, failedFirst);

        var run = await MergeAsync(failedFirst);

        Assert.Matches($"later writes, up to revision 7 .*{Regex.Escape(Path.GetFileName(_backup))}", run.Error);
        Assert.DoesNotContain("later writes", (await MergeAsync(_backup)).Error);
    }

    [Fact]
    public async Task Increment_of_a_newer_format_is_an_error()
    {
        // The bucket "quorate" has one entry: the version "1", then the revision 7.
        var bytes = await File.ReadAllBytesAsync(_changes[3]);
        bytes[bytes.AsSpan().IndexOf<byte>([(byte)'1', 0, 0, 0, 0, 0, 0, 0, 7])] = (byte)'2';
        SHA256.HashData(bytes.AsSpan(..^SHA256.HashSizeInBytes), bytes.AsSpan(^SHA256.HashSizeInBytes));
        await File.WriteAllBytesAsync(_changes[3], bytes);

        var run = await MergeAsync(_backup);

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("from a newer version", run.Error);
    }

    [Fact]
    public async Task Revision_beyond_the_changes_is_an_error()
    {
        var run = await MergeAsync(_backup, "--at", "8");

        Assert.Equal((2, false), (run.ExitCode, File.Exists(_output)));
        Assert.Contains("after the last revision, 7", run.Error);
    }

    [Fact]
    public async Task Backup_without_changes_is_copied_with_a_note()
    {
        Directory.Delete(Path.GetDirectoryName(_changes[0])!, recursive: true);

        var run = await MergeAsync(_backup);

        Assert.Contains("has no changes", run.Error);
        Assert.Equal(HashOf(_backup), HashOf(_output));

        static uint HashOf(string path)
        {
            using var file = new RealFileSystem().Open(path, writable: false);
            return new BackupFile(file).Hash;
        }
    }

    [Fact]
    public async Task Merge_never_replaces_a_backup_or_its_changes()
    {
        foreach (var target in new[] { _backup, _changes[2] })
        {
            var before = await File.ReadAllBytesAsync(target);

            var run = await TestRun.OfAsync(["snapshot", "merge", _changes[1], target]);

            Assert.Equal(2, run.ExitCode);
            Assert.Equal(before, await File.ReadAllBytesAsync(target));
        }
    }

    [Fact]
    public async Task Restore_notes_unmerged_changes_and_rejects_an_increment()
    {
        var restore = await RestoreAsync(_backup);
        var increment = await RestoreAsync(_changes[0]);
        await MergeAsync(_backup);
        var merged = await RestoreAsync(_output);

        Assert.Equal((0, 1, 0), (restore.ExitCode, increment.ExitCode, merged.ExitCode));
        Assert.Matches("up to revision 7 .* snapshot merge ", restore.Error);
        Assert.Matches("is an increment.* snapshot merge ", increment.Error);
        Assert.DoesNotContain("merge", merged.Error);

        Task<TestRun> RestoreAsync(string file) => TestRun.OfAsync(
            ["snapshot", "restore", file, "--data-dir", Path.Combine(_folder, Path.GetRandomFileName())]);
    }

    private static string Describe(ReadView view) => $"{view.Revision}:" + string.Concat(
        from version in view.ReadVersions()
        group version by Encoding.UTF8.GetString(version.Kv.Key.Span) into key
        where !key.Last().IsDelete
        orderby key.Key
        select $" {key.Key}={Encoding.UTF8.GetString(key.Last().Kv.Value.Span)}");

    private Task<TestRun> MergeAsync(string source, params string[] options) =>
        TestRun.OfAsync(["snapshot", "merge", source, _output, .. options]);

    private T Read<T>(Func<ReadView, T> read)
    {
        using var file = new RealFileSystem().Open(_output, writable: false);
        var backup = new BackupFile(file);
        backup.VerifyDigest();
        using var machine = backup.ToState().Load(new StateMachineOptions());
        using var view = machine.OpenView();
        return read(view);
    }
}
