using System.Buffers;
using System.Text;

namespace Quorate.Mvcc.Tests;

/// <summary>
/// Tests the snapshot format in docs/format/state.md, including saving a snapshot during writes and loading one in
/// pieces.
/// </summary>
public sealed class SnapshotTests
{
    [Fact]
    public void Empty_state_matches_the_documented_format()
    {
        using var store = new StoreDriver();

        var expected = "51524D5354415445 0200 "
            + "04 6D657461 0100 "
            + "12000000 0100 0000000000000000 0000000000000000 "
            + "12000000 0200 0100000000000000 0000000000000000 "
            + "0A000000 0300 0000000000000000 "
            + "06000000 0400 01000000 "
            + "06000000 0500 00040000 00000000 "
            + "02 6B76 0100 00000000 "
            + "07 6D656D62657273 0100 00000000 "
            + "00";
        var bytes = StoreDriver.SnapshotOf(store.State);
        Assert.Equal(expected.Replace(" ", ""), Convert.ToHexString(bytes[..^4]));
        Assert.Equal(StateFormat.Checksum(0, bytes.AsSpan()[..^4]), BitConverter.ToUInt32(bytes.AsSpan()[^4..]));
    }

    [Fact]
    public void State_with_a_put_and_a_delete_matches_the_documented_format()
    {
        using var store = new StoreDriver();
        store.Put("k", "v1");
        store.Delete("k");

        var rows = "2C000000 0200000000000000 00000000 00 "
            + "0200000000000000 0100000000000000 0000000000000000 01000000 6B 7631"
            + "2A000000 0300000000000000 00000000 01 "
            + "0000000000000000 0000000000000000 0000000000000000 01000000 6B"
            + "00000000 07";
        Assert.Contains(rows.Replace(" ", ""), Convert.ToHexString(StoreDriver.SnapshotOf(store.State)));
    }

    [Fact]
    public void A_snapshot_written_during_writes_has_the_state_from_when_it_began()
    {
        using var store = Filled(300);
        var expected = StoreDriver.SnapshotOf(store.State);
        var applied = store.State.Applied;
        using var snapshot = store.State.BeginSnapshot();
        var target = new ArrayBufferWriter<byte>();
        for (var i = 0; snapshot.WriteNext(target, 200); i++)
        {
            store.Put($"key{i % 400}", new string('x', 100));
            store.Apply(new CompactCommand());
            store.CompactFully();
        }

        Assert.Equal(applied, snapshot.Applied);
        Assert.Equal(expected, target.WrittenSpan.ToArray());
        Assert.False(snapshot.WriteNext(target, 200));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(4096)]
    public void A_snapshot_loads_to_the_same_state_regardless_of_read_size(int pieceBytes)
    {
        using var store = Filled(50);
        var bytes = StoreDriver.SnapshotOf(store.State);

        using var loaded = StoreDriver.Load(bytes, pieceBytes);

        Assert.Equal(store.State.ToString(), loaded.ToString());
        Assert.Equal(bytes, StoreDriver.SnapshotOf(loaded, bytesMax: 1));
    }

    [Fact]
    public void A_loaded_state_behaves_like_the_original()
    {
        using var store = Filled(50);
        store.Apply(new CompactCommand(store.State.CurrentRevision.Value - 10));
        using var loaded = new StoreDriver(StoreDriver.Load(StoreDriver.SnapshotOf(store.State)));

        foreach (var driver in new[] { store, loaded })
        {
            driver.Put("key1", "again");
            driver.Delete("key2");
            driver.Apply(new CompactCommand());
            driver.Put("key2", "back");
        }

        Assert.Equal(store.State.ToString(), loaded.State.ToString());
        Assert.Equal(StoreDriver.SnapshotOf(store.State), StoreDriver.SnapshotOf(loaded.State));
    }

    [Fact]
    public void A_snapshot_truncated_anywhere_is_rejected()
    {
        using var store = Filled(3);
        var bytes = StoreDriver.SnapshotOf(store.State);
        for (var cut = 0; cut < bytes.Length; cut++)
        {
            var refused = Assert.Throws<StateFormatException>(() => StoreDriver.Load(bytes.AsSpan(0, cut)));
            Assert.Contains("truncated", refused.Message);
        }

        Assert.Throws<StateFormatException>(() => StoreDriver.Load([.. bytes, 0]));
    }

    [Fact]
    public void A_snapshot_with_any_bit_flipped_is_rejected()
    {
        using var store = Filled(3);
        var bytes = StoreDriver.SnapshotOf(store.State);
        for (var bit = 0; bit < bytes.Length * 8; bit++)
        {
            var damaged = (byte[])bytes.Clone();
            damaged[bit / 8] ^= (byte)(1 << (bit % 8));
            Assert.Throws<StateFormatException>(() => StoreDriver.Load(damaged));
        }
    }

    [Fact]
    public void Inspecting_and_loading_a_corrupt_snapshot_report_the_same_error()
    {
        using var store = Filled(3);
        var bytes = StoreDriver.SnapshotOf(store.State);
        for (var bit = 0; bit < (bytes.Length - sizeof(uint)) * 8; bit++)
        {
            var changed = (byte[])bytes.Clone();
            changed[bit / 8] ^= (byte)(1 << (bit % 8));
            Sign(changed);

            var loading = Xunit.Record.Exception(() => StoreDriver.Load(changed).Dispose());
            var inspecting = Xunit.Record.Exception(() => Inspect(changed));

            Assert.True(loading is null or StateFormatException, $"bit {bit}: {loading}");
            Assert.Equal(loading?.Message, inspecting?.Message);
        }
    }

    [Fact]
    public void A_loaded_state_enforces_the_member_limit_in_its_snapshot_instead_of_the_default()
    {
        using var store = Filled(1);
        var bytes = StoreDriver.SnapshotOf(store.State);
        var limit = bytes.AsSpan().IndexOf<byte>([6, 0, 0, 0, 5, 0]) + 6;
        Assert.Equal(MemberTable.MembersMax, BitConverter.ToInt32(bytes, limit));
        BitConverter.TryWriteBytes(bytes.AsSpan(limit), 1);
        Sign(bytes);

        using var loaded = new StoreDriver(StoreDriver.Load(bytes));

        Assert.Equal(ApplyError.None, loaded.Apply(new MemberPublishCommand(5, "again", [])).Error);
        Assert.Equal(ApplyError.TooManyMembers, loaded.Apply(new MemberPublishCommand(6, "six", [])).Error);
        Assert.Equal(1, BitConverter.ToInt32(StoreDriver.SnapshotOf(loaded.State), limit));
    }

    [Theory]
    [InlineData("QRMSTATE", "QRMSTATF", "does not start with QRMSTATE")]
    [InlineData("QRMSTATE\u0002", "QRMSTATE\u0001", "format version 1")]
    [InlineData("\u0002kv\u0001", "\u0002kv\u0007", "'kv' has version 7")]
    [InlineData("\u0002kv\u0001", "\u0002xy\u0003", "table 'xy' (version 3), which this version does not support")]
    [InlineData("\u0006\0\0\0\u0005\0", "\u0006\0\0\0\u0009\0", "field 9 of table 'meta'")]
    [InlineData("\u0002kv\u0001", "\u0004meta\u0001", "'meta' is out of order")]
    public void Snapshot_load_error_names_the_part_that_it_does_not_recognize(
        string text, string other, string expected)
    {
        using var store = Filled(1);
        var bytes = Encoding.Latin1.GetString(StoreDriver.SnapshotOf(store.State)).Replace(text, other);

        var refused = Assert.Throws<StateFormatException>(() => StoreDriver.Load(Encoding.Latin1.GetBytes(bytes)));

        Assert.Contains(expected, refused.Message);
    }

    [Fact]
    public void An_oversized_table_row_is_rejected_as_soon_as_its_length_is_read()
    {
        using var loader = new StateLoader(StoreDriver.Tiny);
        byte[] bytes = [.. "QRMSTATE"u8, 2, 0, 4, .. "meta"u8, 1, 0, 255, 255, 255, 127];

        var refused = Assert.Throws<StateFormatException>(() => loader.Feed(bytes));

        Assert.Contains("too long", refused.Message);
        Assert.Contains("already found", Assert.Throws<StateFormatException>(() => loader.Feed([0])).Message);
        Assert.Throws<StateFormatException>(loader.Complete);
    }

    [Fact]
    public void Completing_a_snapshot_loader_a_second_time_throws()
    {
        using var store = Filled(1);
        using var loader = new StateLoader(StoreDriver.Tiny);
        loader.Feed(StoreDriver.SnapshotOf(store.State));
        using var loaded = loader.Complete();

        Assert.Throws<ObjectDisposedException>(loader.Complete);
        loader.Dispose();
        Assert.Equal(store.State.Hash, loaded.Hash);
    }

    private static void Inspect(byte[] bytes)
    {
        var inspector = new StateInspector(StoreDriver.Tiny);
        inspector.Feed(bytes);
        inspector.Complete();
    }

    private static void Sign(byte[] bytes) =>
        BitConverter.TryWriteBytes(bytes.AsSpan()[^4..], StateFormat.Checksum(0, bytes.AsSpan()[..^4]));

    private static StoreDriver Filled(int keys)
    {
        var store = new StoreDriver();
        for (var i = 0; i < keys; i++)
        {
            store.Put($"key{i}", new string('v', i));
            store.Put($"key{i / 2}", "w");
        }

        store.Delete("key1");
        store.Gather(CommittedKind.ConfigChange, StoreDriver.Bytes("config"));
        store.Gather(new MemberPublishCommand(5, "five", ["http://five"]));
        store.Flush();
        return store;
    }
}
