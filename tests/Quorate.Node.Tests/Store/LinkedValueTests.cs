using System.Text;
using Quorate.Mvcc;
using Quorate.Node.Tests.Members;
using Quorate.Storage;
using static Quorate.Node.Tests.Store.StoreSteps;

namespace Quorate.Node.Tests.Store;

/// <summary>
/// A checkpoint does not copy large values from the WAL into a store segment (<c>.seg</c>). It hard-links the WAL file
/// that holds them (<c>.val</c>), and records their positions in a <c>.map</c> file. These tests use real files and
/// hard links.
/// </summary>
public sealed class LinkedValueTests : IDisposable
{
    private const int FileBytes = 256 << 10;
    private const int ValueBytes = 16_000;
    private const int KeysPerFile = 14;

    private readonly string _root = Directory.CreateTempSubdirectory("quorate-linked-").FullName;
    private readonly TestCluster _cluster = TestCluster.OfList(1);
    private readonly TestNode _node;
    private int _keys;

    public LinkedValueTests()
    {
        _node = _cluster[1];
        _node.Seen = static _ => new RealFileSystem();
        _node.Build = new StateMachineOptions { SegmentBytes = FileBytes };
        _node.Options = OptionsKeeping(entries: 0);
        Restart();
        PutLarge(7 * KeysPerFile);
    }

    [Fact]
    public void Checkpoints_leave_most_large_values_in_WAL_files_instead_of_copying_them()
    {
        var before = SizeOf("*.seg");

        PutLarge(10 * KeysPerFile);

        Assert.InRange(SizeOf("*.seg") - before, 0, 10 * KeysPerFile * ValueBytes / 8);
        Restart();
        AssertAllReadable();
    }

    [Fact]
    public void Values_that_fill_just_over_70_percent_of_a_WAL_file_stay_in_it()
    {
        // A file holds nine, and the checkpoint that begins at the first one copies that.
        const int Count = 90, Bytes = 23_500;
        var before = SizeOf("*.seg");

        for (var put = 0; put < Count; put++)
        {
            Run(_cluster, PutOf(_keys + put, Bytes));
        }

        Assert.InRange(SizeOf("*.seg") - before, 0, Count * Bytes / 3);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void WAL_file_recycling_never_overwrites_a_file_that_a_checkpoint_has_hard_linked(bool restarts)
    {
        var linked = Files("*.val").ToDictionary(static path => path, File.ReadAllBytes);
        Assert.NotEmpty(linked);
        if (restarts)
        {
            Restart();
        }

        // Make the node recycle WAL files, which requires files that no checkpoint has hard-linked. Write only half a
        // WAL file between checkpoints: that is too little data for a checkpoint to hard-link the file.
        for (var round = 0; round < 12; round++)
        {
            PutLarge(KeysPerFile / 2);
            _cluster.Tick(300);
        }

        Assert.All(linked, static file => Assert.True(file.Value.AsSpan().SequenceEqual(File.ReadAllBytes(file.Key))));
        AssertAllReadable();
    }

    [Fact]
    public void Checkpoint_saves_a_value_from_memory_if_its_copy_in_the_WAL_is_damaged()
    {
        PutLarge(KeysPerFile / 2);
        var marker = Encoding.ASCII.GetBytes($"<{_keys - 1}>");
        Assert.Contains(Files("*.wal"), path => Rot.FlipFirst(new RealFileSystem(), path, marker));

        PutLarge(4 * KeysPerFile);

        Assert.Single(Find($"={_keys - (4 * KeysPerFile) - 1}>", "*.val"));
        AssertAllReadable();
    }

    [Fact]
    public void Hard_linked_WAL_files_are_deleted_once_their_values_are_overwritten_and_compacted()
    {
        Assert.NotEmpty(Files("*.val"));
        for (var key = 0; key < _keys; key++)
        {
            Run(_cluster, PutOf(key, bytes: 10));
        }

        Run(_cluster, new CompactCommand());

        _cluster.Until(() => Files("*.val").Length + Files("*.map").Length == 0);
    }

    [Fact]
    public void Purging_a_key_erases_its_old_value_from_disk_even_if_it_is_in_a_hard_linked_WAL_file()
    {
        byte[] key = [.. "password"u8];
        PutLarge(KeysPerFile / 2);
        Run(_cluster, new PutCommand(key, "correct horse"u8.ToArray()));
        Run(_cluster, new PutCommand(key, "rotated"u8.ToArray()));
        Run(_cluster, new CompactCommand());
        PutLarge(8 * KeysPerFile);
        Assert.EndsWith(".val", Assert.Single(Find("correct horse", "*")), StringComparison.Ordinal);

        Run(_cluster, PurgeOf(key));

        _cluster.Until(() => Files("erased").Length > 0);
        Assert.Empty(Find("correct horse", "*"));
        AssertAllReadable();
    }

    [Theory]
    [InlineData("*.val")]
    [InlineData("*.map")]
    public void Running_node_loses_no_values_if_a_hard_linked_WAL_file_or_its_map_file_is_deleted(string pattern)
    {
        var path = Files(pattern)[0];

        File.Delete(path);

        _cluster.Until(() => !File.Exists(Path.ChangeExtension(path, ".seg")), 3 * Minute);
        Restart();
        AssertAllReadable();
    }

    [Theory]
    [InlineData(30)]
    [InlineData(4096 + 30)]
    public void Map_file_with_one_flipped_bit_loses_no_values_and_is_replaced_after_a_restart(int offset)
    {
        PutLarge(4 * KeysPerFile);
        var path = Files("*.map")[0];
        var bytes = File.ReadAllBytes(path);
        bytes[offset] ^= 1;
        File.WriteAllBytes(path, bytes);

        Restart();

        AssertAllReadable();
        _cluster.Until(() => !File.Exists(path), 3 * Minute);
    }

    [Theory]
    [InlineData(".val")]
    [InlineData(".map")]
    [InlineData(".val", ".map")]
    public void Salvage_reports_as_lost_only_the_values_whose_hard_linked_WAL_file_or_map_file_is_missing(
        params string[] extensions)
    {
        PutLarge(8 * KeysPerFile);
        _node.Stop();
        var (path, intact) = (Files("*.val")[0], Salvage());

        Array.ForEach(extensions, extension => File.Delete(Path.ChangeExtension(path, extension)));

        var report = Salvage();
        Assert.Equal((true, _keys), (intact.Intact, intact.Keys));
        Assert.InRange(report.Lost.Count, KeysPerFile - 1, KeysPerFile + 1);
        Assert.Equal(_keys, report.Keys + report.Lost.Count);
    }

    [Fact]
    public void Damaged_value_in_a_hard_linked_WAL_file_fails_to_read_and_salvage_recovers_all_other_values()
    {
        const int key = (6 * KeysPerFile) + 5;
        PutLarge(8 * KeysPerFile);
        var path = Assert.Single(Find($"<{key}>", "*"));

        Rot.FlipFirst(new RealFileSystem(), path, Encoding.ASCII.GetBytes($"<{key}>"));

        Assert.Contains(".val", Assert.Throws<DamageException>(() => Get(_node, key)).What, StringComparison.Ordinal);
        _node.Stop();
        Assert.Equal($"key{key}", Encoding.ASCII.GetString(Assert.Single(Salvage().Lost).Key.Span));
    }

    [Fact]
    public void Node_starts_with_a_damaged_value_in_a_file_that_the_WAL_still_shares()
    {
        _node.Options = OptionsKeeping(entries: 1000);
        Restart();
        PutLarge(8 * KeysPerFile);
        _node.Stop();
        var damaged = Enumerable.Range(0, _keys).Last(key => Find($"<{key}>", "*.val").Length > 0);
        var marker = $"<{damaged}>";
        Rot.FlipFirst(new RealFileSystem(), Assert.Single(Find(marker, "*.wal")), Encoding.ASCII.GetBytes(marker));

        Restart();

        Assert.Throws<DamageException>(() => Get(_node, damaged));
        Assert.All(
            Enumerable.Range(0, _keys).Except([damaged]),
            key => Assert.Equal(ValueOf(key, ValueBytes), Get(_node, key)));
    }

    [Theory]
    [InlineData(".val")]
    [InlineData(".map")]
    public void Stray_link_file_next_to_a_segment_that_has_all_its_values_is_ignored(string extension)
    {
        _node.Stop();
        File.Copy(Files($"*{extension}")[0], Path.ChangeExtension(Files("*.seg")[0], extension));

        Assert.True(Salvage().Intact);
        Restart();
        AssertAllReadable();
    }

    [Fact]
    public void Space_for_a_checkpoint_is_reserved_even_on_an_empty_disk_while_WAL_files_are_linked()
    {
        _node.Room = new DiskRoom(1L << 40, 1L << 40);

        PutLarge(2 * KeysPerFile);

        Assert.True(SizeOf("ballast") >= 2 * FileBytes);
    }

    public void Dispose()
    {
        _cluster.Dispose();
        Directory.Delete(_root, recursive: true);
    }

    private MemberOptions OptionsKeeping(int entries) => new()
    {
        Name = _node.Name,
        DataDirectory = _root,
        InitialCluster = [new(_node.Name, [_node.Url])],
        SegmentBytes = FileBytes,
        KeepEntries = entries,
        ValueCacheBytes = 0,
    };

    private SalvageReport Salvage()
    {
        using var run = new SalvageRun(new RealFileSystem(), _root, generation: null);
        return run.Report(backup: null, keepsUncertain: false);
    }

    private void Restart()
    {
        _node.Stop();
        _node.Start();
        _cluster.UntilLed();
        _cluster.Tick(100);
    }

    private void PutLarge(int count)
    {
        for (var i = 0; i < count; i++)
        {
            Run(_cluster, PutOf(_keys++, ValueBytes));
        }
    }

    private void AssertAllReadable() =>
        Assert.All(Enumerable.Range(0, _keys), key => Assert.Equal(ValueOf(key, ValueBytes), Get(_node, key)));

    private string[] Files(string pattern) =>
        [.. Directory.GetFiles(_root, pattern, SearchOption.AllDirectories).Order(StringComparer.Ordinal)];

    private long SizeOf(string pattern) => Files(pattern).Sum(static path => new FileInfo(path).Length);

    private string[] Find(string text, string pattern) => Array.FindAll(Files(pattern), path =>
        Path.HasExtension(path) && File.ReadAllBytes(path).AsSpan().IndexOf(Encoding.ASCII.GetBytes(text)) >= 0);
}
