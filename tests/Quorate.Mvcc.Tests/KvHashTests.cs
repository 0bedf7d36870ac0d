using System.Buffers.Binary;
using System.Numerics;
using static Quorate.Mvcc.Tests.StoreDriver;

namespace Quorate.Mvcc.Tests;

/// <summary>The hash equals etcd's, however far compaction has progressed.</summary>
public sealed class KvHashTests
{
    private const int Cycle = 71;

    // The expected values of etcd's own HashKV test, which repeatedly puts keys, hashes at a revision and compacts to
    // it.
    private static readonly (uint Hash, long Compact, long Revision)[] OfEtcd =
    [
        (4082599214, -1, 35), (2279933401, 35, 106), (3284231217, 106, 177), (126286495, 177, 248),
        (900108730, 248, 319), (2475485232, 319, 390), (1226296507, 390, 461), (2503661030, 461, 532),
        (4155130747, 532, 603), (106915399, 603, 674), (406914006, 674, 745), (1882211381, 745, 816),
        (806177088, 816, 887), (664311366, 887, 958), (1496914449, 958, 1029), (2434525091, 1029, 1100),
        (3988652253, 1100, 1171), (1122462288, 1171, 1242),
    ];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Hash_matches_the_value_from_etcd(bool rewrites)
    {
        using var store = new StoreDriver();
        var first = 0;
        foreach (var (hash, compact, revision) in OfEtcd)
        {
            for (var i = first; i <= first + Cycle; i++)
            {
                store.Put(KeyOf(i), $"{i}");
            }

            Assert.Equal(new KvHash(hash, new Revision(compact), new Revision(revision)), HashOf(store, revision));
            store.Apply(new CompactCommand(revision));
            if (rewrites)
            {
                store.CompactFully();
            }

            first += Cycle;
        }
    }

    [Fact]
    public void Hash_includes_tombstones_and_omits_the_same_versions_as_etcd_after_compaction()
    {
        using var store = new StoreDriver();
        store.Put("a", "1");
        store.Put("b", "2");
        store.Delete("a");
        byte[] a = [.. Key(2, 0), .. Message("a", 2, 2, 1, "1")];
        byte[] b = [.. Key(3, 0), .. Message("b", 3, 3, 1, "2")];
        byte[] gone = [.. Key(4, 0), (byte)'t', 0x0A, 1, (byte)'a'];
        Assert.Equal(Crc([.. a, .. b, .. gone]), HashOf(store, 4).Hash);

        store.Apply(new CompactCommand(3));
        Assert.Equal(Crc([.. a, .. b]), HashOf(store, 3).Hash);
        Assert.Equal(Crc([.. b, .. gone]), HashOf(store, 0).Hash);

        // Test a special case in etcd's hash: all keys are deleted at the requested revision. The hash then covers
        // every stored version, except for a tombstone at the compact revision.
        store.Delete("b");
        byte[] last = [.. Key(5, 0), (byte)'t', 0x0A, 1, (byte)'b'];
        Assert.Equal(Crc([.. a, .. b, .. gone, .. last]), HashOf(store, 5).Hash);
        store.Apply(new CompactCommand(4));
        Assert.Equal(Crc([.. b]), HashOf(store, 4).Hash);
        Assert.Equal(Crc([.. b, .. last]), HashOf(store, 5).Hash);
    }

    [Fact]
    public void Compacted_or_future_revision_has_no_hash()
    {
        using var store = new StoreDriver();
        store.Put("a", "1");
        store.Put("a", "2");
        store.Apply(new CompactCommand(3));
        using var view = store.State.OpenView();

        Assert.Null(view.BeginHash(2, out var compacted));
        Assert.Null(view.BeginHash(4, out var future));

        Assert.Equal((ReadError.Compacted, ReadError.FutureRevision), (compacted, future));
    }

    private static KvHash HashOf(StoreDriver store, long revision)
    {
        using var view = store.State.OpenView();
        var scan = view.BeginHash(revision, out _);
        Assert.NotNull(scan);
        while (scan.Step(bytesMax: 100))
        {
        }

        return scan.Result;
    }

    private static string KeyOf(int i) => (i % (2 * Cycle), i % Cycle) switch
    {
        (30, _) => "zenek",
        (_, 30) => "xavery",
        _ => new[] { "alice", "bob", "celine", "dominik", "eve", "frederica", "gorge" }[i % 7],
    };

    private static byte[] Key(long revision, long sub)
    {
        var key = new byte[17];
        BinaryPrimitives.WriteInt64BigEndian(key, revision);
        key[8] = (byte)'_';
        BinaryPrimitives.WriteInt64BigEndian(key.AsSpan(9), sub);
        return key;
    }

    private static byte[] Message(string key, byte create, byte mod, byte version, string value) =>
    [
        0x0A, (byte)key.Length, .. Bytes(key).Span, 0x10, create, 0x18, mod, 0x20, version,
        0x2A, (byte)value.Length, .. Bytes(value).Span,
    ];

    private static uint Crc(byte[] bytes)
    {
        var crc = uint.MaxValue;
        foreach (var one in (byte[])[.. "key"u8, .. bytes])
        {
            crc = BitOperations.Crc32C(crc, one);
        }

        return ~crc;
    }
}
