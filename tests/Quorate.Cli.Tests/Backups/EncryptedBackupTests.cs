using System.IO.Compression;
using System.Text;
using System.Text.Json.Nodes;
using Quorate.Cli.Tests.Fakes;
using Quorate.Server;

namespace Quorate.Cli.Tests.Backups;

/// <summary>Encrypted backups of a real node, in a directory and in S3.</summary>
[Trait("Tier", "Extended")]
public sealed class EncryptedBackupTests : IAsyncLifetime
{
    private const string Secret = "a-value-that-must-stay-secret";
    private const string Bucket = "s3://bucket/p";
    private static readonly TestKey Key = TestKey.Current;

    private readonly TempFolder _folder = new();
    private readonly string _endpoint = Ports.TakeAddress(), _peer = Ports.TakeAddress();
    private readonly FakeS3 _s3 = new();
    private readonly TestLog _log = new();
    private QuorateServer? _node;

    private string Backups => PathOf("backups");

    private string KeyFile => PathOf($"{Key.Id}.key");

    private string KeyFlag => $"--backup-key-file={KeyFile}";

    public Task InitializeAsync()
    {
        Key.WriteTo(_folder);
        Directory.CreateDirectory(Backups);
        return _s3.StartAsync();
    }

    public async Task DisposeAsync()
    {
        await StopNodeAsync();
        await _s3.DisposeAsync();
        _folder.Dispose();
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Scheduled_backups_reveal_neither_values_nor_the_key_and_can_be_restored(bool isS3, bool isGzip)
    {
        var destination = isS3 ? Bucket : Backups;
        await StartNodeAsync(destination, KeyFile, $"--backup-gzip={isGzip}");
        await PutSecretAsync();

        await AwaitBackupAsync(destination, "-r2-");
        var status = await AtNodeAsync("status");
        var table = await AtNodeAsync("status", "-w", "wide");
        var json = await AtNodeAsync("status", "--json");
        await StopNodeAsync();
        var newest = (await ListAsync(destination))[^1];
        var restored = await RunAsync("snapshot", "restore", newest, "--data-dir", PathOf("restored"), KeyFlag);

        Assert.EndsWith($"-r2-k{Key.Id}.db{(isGzip ? ".gz" : "")}.gpg", newest);
        Assert.Contains("Restored 1 key", restored.Out + restored.Error);
        Assert.Contains($" backup-key={Key.Id}", status.Out);
        Assert.Contains(Key.Id, table.Out);
        Assert.DoesNotContain(Key.Text, string.Join('\n', [status.Out, table.Out, json.Out, .. _log.Lines]));

        byte[][] stored = isS3 ? [.. _s3.Objects.Values] : [.. Directory.GetFiles(Backups).Select(File.ReadAllBytes)];
        Assert.DoesNotContain(stored.Concat(_s3.Seen.Select(static request => request.Body)), HasSecret);
        Assert.Contains(stored.Select(Key.Decrypt).Select(content => isGzip ? Gunzip(content) : content), HasSecret);
    }

    [Fact]
    public async Task Retention_spans_changes_of_the_key_and_a_member_without_one_warns()
    {
        await StartNodeAsync(Backups, keyFile: "");
        var plain = await AwaitBackupAsync(Backups, ".db");
        await StopNodeAsync();
        string[] copies = [$"{plain}.gpg", plain.Replace(".db", $"-k{Key.Id}.db")];
        Array.ForEach(copies, static copy => File.WriteAllText(copy, "made with gpg"));

        foreach (var key in (TestKey[])[TestKey.Other, Key])
        {
            await StartNodeAsync(Backups, key.WriteTo(_folder));
            await Wait.UntilAsync(async () => (await ListAsync(Backups)).Except(copies)
                .All(path => path.EndsWith($"-k{key.Id}.db.gpg", StringComparison.Ordinal)));
            await StopNodeAsync();
        }

        Assert.Matches(@"-r1\.db$", plain);
        Assert.All(copies, static copy => Assert.True(File.Exists(copy)));

        await StartNodeAsync(Backups, keyFile: "", interval: "1d");
        await Wait.UntilAsync(async () =>
        {
            var run = await AtNodeAsync("status");
            return (run.Out + run.Error).Contains("not encrypted on this member, although the last one has the key");
        });
    }

    [Theory]
    [InlineData("x.db.gpg")]
    [InlineData("x.db.gz.gpg")]
    public async Task Every_command_that_reads_a_backup_accepts_the_key(string name)
    {
        var file = await SaveAsync(name, "--with-members");
        string[][] commands =
        [
            ["snapshot", "status", file], ["snapshot", "members", file], ["db", "inspect", file],
            ["snapshot", "restore", file, "--data-dir", PathOf("restored")],
        ];

        foreach (var command in commands)
        {
            var without = await RunAsync(command);
            var with = await TestRun.OfAsync(command, environment: $"QUORATE_BACKUP_KEY_FILE={KeyFile}");

            Assert.Equal((1, ""), (without.ExitCode, without.Out));
            Assert.Contains("is encrypted: add --backup-key-file FILE", without.Error);
            Assert.True(with.ExitCode == 0, with.Error);
        }

        Assert.False(HasSecret(File.ReadAllBytes(file)));
        Assert.Equal([file], await ListAsync(Backups));
    }

    [Fact]
    public async Task Content_is_recognized_in_a_pipe_and_an_unencrypted_backup_is_read_despite_a_key()
    {
        var stored = File.ReadAllBytes(await SaveAsync("x.db.gz.gpg"));
        var compressed = Key.Decrypt(stored);

        foreach (var input in (byte[][])[stored, Gzip(stored), compressed, Gunzip(compressed)])
        {
            var run = await TestRun.OfAsync(["snapshot", "status", "-", "--json", KeyFlag], input: input);

            Assert.True(run.ExitCode == 0, run.Error);
            Assert.Equal(2, (int)JsonNode.Parse(run.Out)!["revision"]!);
        }
    }

    [Theory]
    [InlineData("x.db.gpg")]
    [InlineData("x.db.gz.gpg")]
    public async Task Nothing_is_restored_from_a_damaged_backup_even_without_the_hash_check(string name)
    {
        var file = await SaveAsync(name);
        var stored = File.ReadAllBytes(file);

        // A change to the last byte leaves the content intact, so only the integrity check can detect it.
        foreach (var at in (int[])[3, 20, stored.Length / 2, stored.Length - 1])
        {
            byte[] flipped = [.. stored];
            flipped[at] ^= 1;
            foreach (var damaged in (byte[][])[flipped, stored[..at]])
            {
                File.WriteAllBytes(file, damaged);

                var run = await RunAsync(
                    "snapshot", "restore", file, "--data-dir", PathOf("restored"), "--skip-hash-check", KeyFlag);

                Assert.Equal((1, ""), (run.ExitCode, run.Out));
                Assert.Contains("damaged", run.Error);
                Assert.False(Path.Exists(PathOf("restored")));
            }
        }
    }

    [Fact]
    public async Task Backup_from_the_first_release_with_encryption_is_restored()
    {
        var file = Path.Combine(Checkout.Root, "tests", "fixtures", "encrypted.db.gz.gpg");

        var run = await RunAsync("snapshot", "restore", file, "--data-dir", PathOf("restored"), KeyFlag);

        Assert.Contains("Restored 2 keys at revision 3", run.Out + run.Error);
    }

    [Fact]
    public async Task Errors_name_the_key_that_a_scheduled_backup_needs()
    {
        var file = PathOf($"quorate-0000000000000001-20300101T000000Z-0000abcd-r1-k{Key.Id}.db.gpg");
        File.WriteAllBytes(file, Key.Encrypt(new byte[100])[..^1]);

        var none = await RunAsync("snapshot", "status", file);
        var wrong = await RunAsync("snapshot", "status", file, "--backup-key-file", TestKey.Other.WriteTo(_folder));
        var right = await RunAsync("snapshot", "status", file, KeyFlag);

        Assert.Contains($"is encrypted with the key {Key.Id}: add --backup-key-file", none.Error);
        Assert.Contains($"it needs the key {Key.Id}, but the given key is {TestKey.Other.Id}", wrong.Error);
        Assert.Contains("the file is damaged", right.Error);
    }

    [Theory]
    [InlineData("x.db", true, "must end in .gpg")]
    [InlineData("x.db.gpg.gz", true, "must end in .gpg")]
    [InlineData("x.db.gpg", false, "needs a key")]
    [InlineData("X.DB.GPG", false, "needs a key")]
    public async Task Name_must_say_whether_the_backup_is_encrypted(string name, bool hasKey, string expected)
    {
        foreach (var target in (string[])[Path.Combine(Backups, name), $"{Bucket}/{name}"])
        {
            string[] flags = hasKey ? [KeyFlag] : [];

            var run = await AtNodeAsync(["snapshot", "save", target, .. flags]);

            Assert.Equal(2, run.ExitCode);
            Assert.Contains(expected, run.Error);
        }

        Assert.Empty(Directory.GetFiles(Backups));
        Assert.Empty(_s3.Seen);
    }

    [Fact]
    public async Task Upload_that_cannot_be_read_back_is_not_deleted_as_damaged()
    {
        await StartNodeAsync();
        _s3.ResponseBytesMax = 100;
        _s3.Reject = static request => request.Headers.Range.Count > 0 ? 403 : null;

        var run = await AtNodeAsync("snapshot", "save", $"{Bucket}/x.db.gpg", KeyFlag);

        Assert.Contains("could not be verified: cannot download", run.Error);
        Assert.NotEmpty(Key.Decrypt(Assert.Single(_s3.Objects).Value));
    }

    private static bool HasSecret(byte[] bytes) => bytes.AsSpan().IndexOf(Encoding.UTF8.GetBytes(Secret)) >= 0;

    private static byte[] Gzip(byte[] content)
    {
        var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionMode.Compress))
        {
            gzip.Write(content);
        }

        return compressed.ToArray();
    }

    private static byte[] Gunzip(byte[] compressed)
    {
        var content = new MemoryStream();
        using var gzip = new GZipStream(new MemoryStream(compressed), CompressionMode.Decompress);
        gzip.CopyTo(content);
        return content.ToArray();
    }

    private string PathOf(string name) => Path.Combine(_folder, name);

    private async Task PutSecretAsync() => Assert.Equal(0, (await AtNodeAsync("put", "key", Secret)).ExitCode);

    private async Task<string> SaveAsync(string name, params string[] flags)
    {
        await StartNodeAsync();
        await PutSecretAsync();
        var file = Path.Combine(Backups, name);
        var run = await AtNodeAsync(["snapshot", "save", file, KeyFlag, .. flags]);
        Assert.Contains($"Encrypted with the key {Key.Id}", run.Out + run.Error);
        return file;
    }

    private async Task<string[]> ListAsync(string destination) =>
    [
        .. JsonNode.Parse((await RunAsync("snapshot", "list", destination, "--json")).Out)!.AsArray()
            .Select(static backup => (string)backup!["path"]!),
    ];

    private async Task<string> AwaitBackupAsync(string destination, string part)
    {
        string? found = null;
        await Wait.UntilAsync(async () =>
        {
            found = (await ListAsync(destination)).LastOrDefault(path => path.Contains(part));
            return found is not null;
        });
        return found!;
    }

    // Paths are passed as variables, because they may contain spaces.
    private async Task StartNodeAsync(
        string destination = "", string keyFile = "", string flags = "", string interval = "1s")
    {
        var schedule = destination == "" ? "" : $"--backup-interval={interval} --backup-keep=1";
        var (settings, faults) = StartLineRun.Of(
            $"--listen-client-urls=http://{_endpoint} --listen-peer-urls=http://{_peer} {schedule} {flags}",
            [
                ("QUORATE_DATA_DIR", PathOf("data")), ("QUORATE_BACKUP_DIR", destination),
                ("QUORATE_BACKUP_KEY_FILE", keyFile),
                .. _s3.Variables.Select(static pair => (pair.Split('=')[0], pair.Split('=')[1])),
            ]);
        Assert.Empty(faults);

        // A backup in progress must finish during shutdown, because the tests then read the destination.
        settings.Node.DrainTimeout = TimeSpan.FromMinutes(1);
        _node = await QuorateServer.StartAsync(
            settings.ToServerOptions(), settings.ToMemberOptions(), _log, meters: null, CancellationToken.None);
    }

    private async Task StopNodeAsync()
    {
        await (_node?.DisposeAsync() ?? default);
        _node = null;
    }

    private Task<TestRun> AtNodeAsync(params string[] words) =>
        RunAsync([.. words, "--endpoints", _endpoint, "--wait=1m", "--command-timeout=1m"]);

    private Task<TestRun> RunAsync(params string[] words) => TestRun.OfAsync(words, environment: _s3.Variables);
}
