using System.Buffers.Binary;
using System.Numerics;
using Quorate.Node.Tests.Members;
using Quorate.Storage;

namespace Quorate.Node.Tests.Stored;

/// <summary>A directory stays readable by the release that wrote it for as long as possible.</summary>
public sealed class RollbackTests : IDisposable
{
    private const string IdentityPath = $"{TestNode.Path}/identity";
    private readonly TestCluster _cluster = TestCluster.OfList(1);

    [Theory]
    [InlineData(3)]
    [InlineData(4)]
    public void Startup_converts_the_directory_only_if_its_flags_are_accepted(byte format)
    {
        var node = StopWithFormat(format);
        var before = ReadIdentity();
        node.Options = new() { Name = "other", DataDirectory = TestNode.Path, InitialCluster = [] };

        Assert.Throws<MemberStartException>(() => node.Start());
        Assert.Equal(before, ReadIdentity());

        node.Options = null;
        node.Start();
        Assert.Equal(5, ReadIdentity()[8]);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(4)]
    public void Startup_that_fails_on_damage_does_not_convert_the_directory(byte format)
    {
        var node = StopWithFormat(format);
        var before = ReadIdentity();
        foreach (var name in node.Files.List("data/wal").Where(name => Path.GetExtension(name) == ".wal"))
        {
            node.Files.Delete($"data/wal/{name}");
        }

        Assert.Throws<DamageException>(() => node.Start());

        Assert.Equal(before, ReadIdentity());
    }

    public void Dispose() => _cluster.Dispose();

    private TestNode StopWithFormat(byte format)
    {
        var node = _cluster.UntilLed();
        node.Stop();
        var page = ReadIdentity()[..4096];
        page[8] = format;
        var end = BinaryPrimitives.ReadInt32LittleEndian(page.AsSpan(12)) - sizeof(uint);
        var checksum = ~page[..end].Aggregate(uint.MaxValue, BitOperations.Crc32C);
        BinaryPrimitives.WriteUInt32LittleEndian(page.AsSpan(end), checksum);
        using var file = node.Files.Open(IdentityPath, writable: true);
        file.Write(0, page);
        file.Write(page.Length, page);
        return node;
    }

    private byte[] ReadIdentity()
    {
        using var file = _cluster[1].Files.Open(IdentityPath, writable: false);
        var bytes = new byte[file.Length];
        file.Read(0, bytes);
        return bytes;
    }
}
