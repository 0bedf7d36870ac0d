using Quorate.Raft;
using static Quorate.TestKit.CrashingFileSystem;

namespace Quorate.Storage.Tests;

public sealed class DataDirectoryTests
{
    private readonly CrashingFileSystem _disk = new();

    [Fact]
    public void Identity_round_trips()
    {
        var identity = new DirectoryIdentity(42, new NodeId(7), new UInt128(1, 2), "näme")
        {
            Alias = "älias",
            Token = "töken",
        };
        DataDirectory.Create(_disk, "data", identity, Start()).Dispose();

        using var directory = DataDirectory.Open(_disk, "data");

        Assert.Equal(identity, directory.Identity);
        Assert.Equal("data/wal", Slashes(directory.WalPath));
        Assert.Equal("data/snapshots", Slashes(directory.SnapshotPath));
        Assert.Empty(directory.Peers);
        Assert.Null(directory.Recovery);
        Assert.Empty(directory.TakeFacts());
    }

    [Fact]
    public void Second_open_is_rejected_until_the_first_is_closed()
    {
        var first = Create();

        var fault = Assert.Throws<IdentityException>(() => DataDirectory.Open(_disk, "data"));
        Assert.StartsWith("data is in use by another process", fault.Message);

        first.Dispose();
        DataDirectory.Open(_disk, "data").Dispose();
    }

    [Theory]
    [InlineData("n1", "", "n1", true)]
    [InlineData("n1", "made", "n1", true)]
    [InlineData("n1", "made", "made", true)]
    [InlineData("n1", "made", "other", false)]
    [InlineData("n1", "", "", false)]
    public void IsNamed_accepts_both_the_current_and_the_original_member_name(
        string name, string alias, string asked, bool expected)
    {
        var identity = new DirectoryIdentity(42, new NodeId(7), 1, name) { Alias = alias };

        Assert.Equal(expected, identity.IsNamed(asked));
    }

    [Fact]
    public void Renaming_keeps_the_original_name_as_an_alias()
    {
        var made = new DirectoryIdentity(1, new NodeId(1), 9, "made") { Token = "t" };

        var first = made.TakenOver(2, new NodeId(2), "second");
        var again = first.TakenOver(3, new NodeId(3), "third");
        var back = first.TakenOver(3, new NodeId(3), "made");

        Assert.Equal(new DirectoryIdentity(2, new NodeId(2), 9, "second") { Alias = "made" }, first);
        Assert.Equal("made", again.Alias);
        Assert.Equal("", back.Alias);
    }

    [Fact]
    public void Newly_created_log_is_not_mistaken_for_a_lost_log()
    {
        Create().Dispose();

        using var directory = DataDirectory.Open(_disk, "data");
        using var wal = directory.OpenLog(Options);

        Assert.True(wal.HasFrames);
        Assert.Equal(EntryId.Zero, wal.OpenGroup(GroupId.First).Recovered.Mark);
        Assert.Equal(default, wal.OpenGroup(GroupId.First).Recovered.HardState);
    }

    [Theory]
    [InlineData("segments")]
    [InlineData("all")]
    [InlineData("zeros")]
    public void Missing_log_is_reported_as_damage(string what)
    {
        Create().Dispose();
        var first = Assert.Single(_disk.Paths, path => path.EndsWith(".wal", StringComparison.Ordinal));
        if (what == "zeros")
        {
            _disk.Damage(first, 4096, new byte[16_384 - 4096]);
        }
        else
        {
            _disk.Delete(first);
        }

        if (what == "all")
        {
            _disk.Delete("data/wal/slots");
        }

        using var directory = DataDirectory.Open(_disk, "data");
        for (var i = 0; i < 2; i++)
        {
            var fault = Assert.Throws<DamageException>(() => directory.OpenLog(Options));
            Assert.Contains(what == "zeros" ? "batch 1 is missing or damaged" : "the WAL is missing", fault.Message);
        }
    }

    [Fact]
    public void Identity_with_any_byte_flipped_is_read_from_its_other_copy_and_rewritten()
    {
        Create().Dispose();
        var whole = _disk.Content("data/identity");
        var copy = BitConverter.ToInt32(whole, 12);
        for (var offset = 0; offset < copy; offset++)
        {
            foreach (var place in new[] { offset, (whole.Length / 2) + offset })
            {
                _disk.Flip("data/identity", place);

                using var directory = DataDirectory.Open(_disk, "data");

                Assert.Equal("näme", directory.Identity.Name);
                Assert.Equal(
                    "data/identity",
                Slashes(Assert.Single(directory.TakeFacts().OfType<StorageFact.DamageMended>()).Path));
                Assert.Equal(whole, _disk.Content("data/identity"));
            }
        }
    }

    [Fact]
    public void Byte_flipped_in_both_identity_copies_is_reported_as_damage_or_as_a_newer_format()
    {
        Create().Dispose();
        var whole = _disk.Content("data/identity");
        var copy = BitConverter.ToInt32(whole, 12);
        for (var offset = 0; offset < copy; offset++)
        {
            FlipBoth(offset);
            var fault = Assert.ThrowsAny<StorageException>(() => DataDirectory.Open(_disk, "data"));
            Assert.Equal(offset is >= 8 and < 12, fault is IdentityException);
            FlipBoth(offset);
        }

        DataDirectory.Open(_disk, "data").Dispose();

        void FlipBoth(int offset)
        {
            _disk.Flip("data/identity", offset);
            _disk.Flip("data/identity", (whole.Length / 2) + offset);
        }
    }

    [Fact]
    public void Single_copy_identity_from_an_earlier_build_is_rewritten_with_two_copies()
    {
        Create().Dispose();
        var whole = _disk.Content("data/identity");
        var early = whole[..BitConverter.ToInt32(whole, 12)];
        early[8] = 2;
        BitConverter.TryWriteBytes(early.AsSpan(early.Length - 4), Crc32C.Of(early.AsSpan()[..^4]));
        _disk.Cut("data/identity", early.Length);
        _disk.Damage("data/identity", 0, early);

        using var directory = DataDirectory.Open(_disk, "data");

        Assert.Equal("näme", directory.Identity.Name);
        Assert.Empty(directory.TakeFacts());
        Assert.Equal(whole, _disk.Content("data/identity"));
    }

    [Fact]
    public void Directory_without_an_identity_file_cannot_be_opened_as_a_data_directory()
    {
        Assert.False(DataDirectory.Exists(_disk, "data"));
        Assert.Throws<IdentityException>(() => DataDirectory.Open(_disk, "data"));
    }

    [Fact]
    public void Open_reports_damage_if_a_log_exists_without_an_identity_file()
    {
        Create().Dispose();
        _disk.Delete("data/identity");

        Assert.Contains(
            "the file is missing, but wal is not empty",
            Assert.Throws<DamageException>(() => DataDirectory.Open(_disk, "data")).Message);
    }

    [Fact]
    public void Creating_a_directory_twice_is_rejected()
    {
        Create().Dispose();

        Assert.Throws<IdentityException>(Create);
    }

    [Fact]
    public void Create_reports_damage_if_a_log_exists_without_an_identity_file()
    {
        Create().Dispose();
        _disk.Delete("data/identity");

        Assert.Throws<DamageException>(Create);
    }

    [Fact]
    public void Create_reports_a_missing_identity_file_as_damage_even_after_a_change_of_cluster()
    {
        using (var directory = Create())
        {
            directory.TakeOver(43, new NodeId(8), "n8", Options);
        }

        _disk.Delete("data/identity");

        Assert.Throws<DamageException>(Create);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Crash_during_creation_leaves_a_complete_directory_or_none(bool keepsCache)
    {
        var (made, begun) = (0, 0);
        for (var calls = 0; ; calls++)
        {
            var disk = new CrashingFileSystem { CallsUntilCrash = calls };
            var crashed = Record.Exception(() => Create(disk)) is CrashException;
            Crash(disk, keepsCache);

            var whole = DataDirectory.Exists(disk, "data");
            using (var directory = whole ? DataDirectory.Open(disk, "data") : Create(disk))
            {
                directory.OpenLog(Options).Dispose();
                directory.OpenSnapshots();
            }

            Assert.False(disk.FileExists("data/unfinished"));
            if (!crashed)
            {
                Assert.True(made > 0 && begun > 5);
                return;
            }

            made += whole ? 1 : 0;
            begun += whole ? 0 : 1;
        }
    }

    [Fact]
    public void Crash_leftovers_are_removed_and_unknown_files_are_reported_and_kept()
    {
        Create().Dispose();
        string[] names = ["identity.tmp", "peers.tmp", "peers-3", "wal-2/x", "mine", "wal-02/y", "lock.tmp"];
        foreach (var name in names)
        {
            _disk.Create($"data/{name}").Dispose();
        }

        using var directory = DataDirectory.Open(_disk, "data");

        Assert.Equal(
            ["data/identity", "data/lock.tmp", "data/mine", "data/wal-02/y", "data/wal/0000000000000001.wal",
                "data/wal/slots"],
            _disk.Paths.Order(StringComparer.Ordinal));
        Assert.Equal(
            ["data/lock.tmp", "data/mine", "data/wal-02"],
            directory.TakeFacts().OfType<StorageFact.UnknownFile>().Select(fact => Slashes(fact.Path)));
    }

    [Theory]
    [InlineData("member/wal/0")]
    [InlineData("passwd")]
    public void Directory_with_unrelated_files_is_rejected_and_left_unchanged(string name)
    {
        _disk.Create($"data/{name}").Dispose();

        var refused = Assert.Throws<IdentityException>(() => Create());

        Assert.True(refused.IsForeign);
        Assert.Contains(
            "data is not empty and is not a Quorate data directory: it contains "
            + $"{name.Split('/')[0]}.", refused.Message,
            StringComparison.Ordinal);
        Assert.Equal([$"data/{name}"], _disk.Paths);
    }

    [Fact]
    public void Directory_with_only_system_files_is_accepted()
    {
        foreach (var name in new[] { "lost+found/x", ".snapshot", "lock", "client-port", "identity.tmp" })
        {
            _disk.Create($"data/{name}").Dispose();
        }

        Create().Dispose();

        Assert.True(DataDirectory.Exists(_disk, "data"));
    }

    [Fact]
    public void Saved_peer_addresses_are_discarded_when_the_directory_gets_a_new_identity()
    {
        MemberAddress[] noted = [new("n 1", ["http://a:1", "http://b:1"]), new("n=2", ["http://c:1"])];
        using var directory = Create();
        Assert.Empty(directory.Addresses);

        AddressFile.Write(_disk, "data", noted);

        Assert.Equal(
            ["n 1 http://a:1 http://b:1", "n=2 http://c:1"],
            directory.Addresses.Select(one => $"{one.Member} {string.Join(' ', one.PeerUrls)}"));
        directory.TakeOver(43, new NodeId(8), "other", Options);
        Assert.Empty(directory.Addresses);
        Assert.Empty(directory.TakeFacts().OfType<StorageFact.AddressesUnreadable>());
    }

    [Theory]
    [InlineData("")]
    [InlineData("{")]
    [InlineData("[1]")]
    [InlineData("{\"n1\":7}")]
    [InlineData("{\"n1\":[7]}")]
    public void Malformed_address_file_is_reported_as_unreadable_and_ignored(string text)
    {
        using var directory = Create();
        using (var file = _disk.Create($"data/{AddressFile.Name}"))
        {
            file.Write(0, System.Text.Encoding.UTF8.GetBytes(text));
        }

        Assert.Empty(directory.Addresses);
        Assert.Single(directory.TakeFacts().OfType<StorageFact.AddressesUnreadable>());
    }

    [Fact]
    public void Latest_data_directory_id_of_each_peer_survives_a_crash()
    {
        using (var directory = Create())
        {
            directory.NotePeer(new PeerNote(new NodeId(9), 1));
            directory.NotePeer(new PeerNote(new NodeId(8), 2));
            directory.NotePeer(new PeerNote(new NodeId(9), 3));
        }

        _disk.Crash();

        using var again = DataDirectory.Open(_disk, "data");
        Assert.Equal([new PeerNote(new NodeId(8), 2), new PeerNote(new NodeId(9), 3)], again.Peers);
    }

    [Fact]
    public void Damaged_peers_file_is_set_aside_and_does_not_prevent_startup()
    {
        using (var directory = Create())
        {
            directory.NotePeer(new PeerNote(new NodeId(9), 1));
        }

        var notes = _disk.Content("data/peers");
        for (var offset = 0; offset < notes.Length; offset++)
        {
            _disk.Flip("data/peers", offset);

            using (var directory = DataDirectory.Open(_disk, "data"))
            {
                Assert.Empty(directory.Peers);
                Assert.Equal(
                    "data/peers.damaged",
                    Slashes(Assert.Single(directory.TakeFacts().OfType<StorageFact.DamageFound>()).Path));
                directory.NotePeer(new PeerNote(new NodeId(9), 1));
            }

            Assert.Equal(notes, _disk.Content("data/peers"));
        }
    }

    private static WalOptions Options => new() { SegmentBytes = 16_384 };

    private static DirectoryStart Start() => new() { Log = Options };

    private static void Crash(CrashingFileSystem disk, bool keepsCache)
    {
        if (keepsCache)
        {
            disk.Kill();
        }
        else
        {
            disk.Crash();
        }
    }

    private static DataDirectory Create(CrashingFileSystem disk) => DataDirectory.Create(
        disk, "data", new DirectoryIdentity(42, new NodeId(7), new UInt128(1, 2), "näme"), Start());

    private DataDirectory Create() => Create(_disk);
}
