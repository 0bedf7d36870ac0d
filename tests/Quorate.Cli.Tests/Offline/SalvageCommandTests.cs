using System.Text;
using System.Text.Json;
using Quorate.Cli.Tests.Backups;
using Quorate.Cli.Tests.Fakes;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Server;
using Quorate.Storage;

namespace Quorate.Cli.Tests.Offline;

/// <summary><c>db verify</c>, <c>db salvage</c> and <c>recover</c> on real files.</summary>
[Trait("Tier", "Extended")]
public sealed class SalvageCommandTests : IDisposable
{
    private readonly MadeDirectory _made = new();

    // Creates the data directory of one member of a two-member cluster. It is restored from a backup, so that the
    // values are stored only in a segment file and not in the WAL.
    public SalvageCommandTests()
    {
        KeyVersion[] history = [Put("grüße", "outdated", 2), Put("grüße", "current", 3), Put("other", "1", 4)];
        var member = new MemberOptions
        {
            Name = "n1",
            DataDirectory = Data,
            InitialCluster = [new("n1", ["http://127.0.0.1:1"]), new("n2", ["http://127.0.0.1:2"])],
        };
        var state = new StateImport(new Revision(4), Revision.NeverCompacted, history, [], Hash: 0);
        BackupRestore.Run(state, member, new RealFileSystem(), new CryptoRandom());
    }

    private string Data => _made.PathOf("data");

    private string Backup => _made.PathOf("salvaged.db");

    [Fact]
    public async Task Damaged_current_value_is_listed_and_everything_else_is_restored()
    {
        var intact = await TestRun.OfAsync(["db", "verify", Data]);
        var segment = Flip("current");
        var before = MadeDirectory.Contents(Data);

        var verified = await TestRun.OfAsync(["db", "verify", "--data-dir", Data]);
        var recovered = await TestRun.OfAsync(["recover", "--data-dir", Data, "--yes"]);
        var salvaged = await TestRun.OfAsync(["db", "salvage", Data, Backup, "--json"]);
        await TestRun.OfAsync(["snapshot", "restore", Backup, "--data-dir", _made.PathOf("new")]);

        Assert.Equal((0, "No damage found: 2 keys at revision 4.\n"), (intact.ExitCode, intact.Out));
        Assert.Equal((1, 1, 0), (verified.ExitCode, recovered.ExitCode, salvaged.ExitCode));
        Assert.Contains(
            $"{segment} is damaged at offset 16: checksum mismatch in the value of key \"grüße\" at revision 3",
            verified.Out, StringComparison.Ordinal);
        Assert.Contains("quorate db salvage", recovered.Error, StringComparison.Ordinal);
        var lost = Assert.Single(JsonElement.Parse(salvaged.Out).GetProperty("lost").EnumerateArray());
        Assert.Equal(Bytes("grüße"), lost.GetProperty("key").GetBytesFromBase64());
        Assert.Equal(("other=1", -1), await LoadAsync(_made.PathOf("new")));
        Assert.Equal(before, MadeDirectory.Contents(Data));
    }

    [Theory]
    [InlineData("outdated", 3)]
    [InlineData("other", -1)]
    public async Task Recover_keeps_the_current_values_if_an_old_value_or_a_segment_index_is_damaged(
        string damaged, long compactRevision)
    {
        var segment = Flip(damaged);

        var run = await TestRun.OfAsync(["recover", "--data-dir", Data, "--yes"]);

        Assert.Equal(("", 0), (run.Error, run.ExitCode));
        Assert.Contains($"{segment} is damaged", run.Out, StringComparison.Ordinal);
        Assert.Equal(("grüße=current other=1", compactRevision), await LoadAsync(Data));
    }

    [Fact]
    public async Task Salvaged_backup_is_encrypted_if_a_key_is_given()
    {
        string[] key = ["--backup-key-file", TestKey.Current.WriteTo(_made.PathOf(""))];

        var misnamed = await TestRun.OfAsync(["db", "salvage", Data, Backup, .. key]);
        var salvaged = await TestRun.OfAsync(["db", "salvage", Data, $"{Backup}.gpg", .. key]);
        await TestRun.OfAsync(["snapshot", "restore", $"{Backup}.gpg", "--data-dir", _made.PathOf("new"), .. key]);

        Assert.Equal((2, false), (misnamed.ExitCode, File.Exists(Backup)));
        Assert.Matches("snapshot restore .* --backup-key-file", salvaged.Out);
        Assert.Equal(-1, File.ReadAllBytes($"{Backup}.gpg").AsSpan().IndexOf("current"u8));
        Assert.Equal(("grüße=current other=1", -1), await LoadAsync(_made.PathOf("new")));
    }

    [Fact]
    public async Task Damaged_old_value_is_left_out_of_the_history_instead_of_becoming_a_delete()
    {
        Flip("outdated");

        var run = await TestRun.OfAsync(["db", "salvage", Data, Backup]);
        await TestRun.OfAsync(["snapshot", "restore", Backup, "--data-dir", _made.PathOf("new")]);

        Assert.Equal(0, run.ExitCode);
        using var file = new RealFileSystem().Open(Backup, writable: false);
        Assert.DoesNotContain(new BackupFile(file).ToState().Versions, static version => version.IsDelete);
        Assert.Equal(("grüße=current other=1", 3), await LoadAsync(_made.PathOf("new")));
    }

    [FactNeeding(Needs.Unix)]
    public async Task Commands_agree_that_the_WAL_volume_is_not_mounted_and_an_empty_salvage_fails()
    {
        Directory.Move(Path.Join(Data, "wal"), _made.PathOf("disk"));
        Directory.CreateSymbolicLink(Path.Join(Data, "wal"), _made.PathOf("unmounted"));

        var verified = await TestRun.OfAsync(["db", "verify", Data]);
        var recovered = await TestRun.OfAsync(["recover", "--data-dir", Data, "--yes"]);
        var salvaged = await TestRun.OfAsync(["db", "salvage", Data, Backup]);

        Assert.All([verified, recovered, salvaged], static run =>
            Assert.Equal((1, true), (run.ExitCode, (run.Out + run.Error).Contains("Mount its volume"))));
        Assert.Contains("--keep-uncertain saves 2 keys", salvaged.Error, StringComparison.Ordinal);
        Assert.Equal(0, (await TestRun.OfAsync(["db", "salvage", Data, Backup, "--keep-uncertain"])).ExitCode);
    }

    [Fact]
    public async Task Salvage_rejects_an_existing_output_file_or_a_data_directory_that_is_in_use()
    {
        File.WriteAllText(Backup, "an earlier backup");
        using var running = DataDirectory.Open(new RealFileSystem(), Data);

        await RejectedAsync("already exists", Data, Backup);
        await RejectedAsync("must be outside", Data, Path.Join(Data, "new.db"));
        await RejectedAsync("is in use", Data, _made.PathOf("new.db"));
        await RejectedAsync("is not a data directory", Path.Join(Data, "wal"), _made.PathOf("new.db"));
        await RejectedAsync("and then the backup file", Data);

        static async Task RejectedAsync(string error, params string[] paths) => Assert.Contains(
            error, (await TestRun.OfAsync(["db", "salvage", .. paths])).Error, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "System")]
    public async Task Data_directories_in_every_earlier_format_are_salvaged_with_all_their_keys()
    {
        foreach (var name in StoredFixture.Names.Where(static name => !name.EndsWith("faults")))
        {
            StoredFixture.Extract(name, _made.PathOf(name));
            var fixture = StoredFixture.Read(name);
            var keys = fixture.KeysAt(fixture.Directories["n1"].Revision).Select(static kv => Pair(kv.Key, kv.Value));

            Assert.Equal(string.Join(' ', keys), (await LoadAsync(Path.Join(_made.PathOf(name), "n1"))).Keys);
        }
    }

    public void Dispose() => _made.Dispose();

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private static string Pair(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value) =>
        $"{Encoding.UTF8.GetString(key.Span)}={Encoding.UTF8.GetString(value.Span)}";

    private static KeyVersion Put(string key, string value, long revision) => new(
        new KeyValue
        {
            Key = Bytes(key),
            Value = Bytes(value),
            CreateRevision = new Revision(revision),
            ModRevision = new Revision(revision),
            Version = 1,
        },
        SubRevision: 0, IsDelete: false);

    // Reads a directory that must be intact.
    private static async Task<(string Keys, long CompactRevision)> LoadAsync(string path)
    {
        var run = await TestRun.OfAsync(["db", "salvage", path, $"{path}.db", "--json"]);
        Assert.Contains("\"intact\":true", run.Out + run.Error, StringComparison.Ordinal);
        using var file = new RealFileSystem().Open($"{path}.db", writable: false);
        using var machine = new BackupFile(file).ToState().Load(new StateMachineOptions());
        using var view = machine.OpenView();
        var all = view.Range(new RangeQuery(KeyRange.FromKey, KeyRange.FromKey)).Kvs;
        return (string.Join(' ', all.Select(static kv => Pair(kv.Key, kv.Value))), view.CompactRevision.Value);
    }

    private string Flip(string text)
    {
        var path = Assert.Single(Directory.GetFiles(Path.Join(Data, "snapshots"), "*.seg"));
        var bytes = File.ReadAllBytes(path);
        bytes[bytes.AsSpan().IndexOf(Bytes(text))] ^= 1;
        File.WriteAllBytes(path, bytes);
        return path;
    }
}
