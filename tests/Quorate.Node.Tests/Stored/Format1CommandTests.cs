using Quorate.Mvcc;
using Quorate.Storage;

namespace Quorate.Node.Tests.Stored;

/// <summary>
/// Tests the conversion of commands stored in format 1, whose bytes would be misread in the current format.
/// </summary>
public sealed class Format1CommandTests
{
    private static readonly byte[] Key = [7];

    [Theory]
    [InlineData(0L, null)]
    [InlineData(5L, 5L)]
    [InlineData(-7L, -1L)]
    [InlineData(long.MinValue, -1L)]
    public void Compact_command_keeps_its_meaning_after_conversion(long stored, long? expected)
    {
        var converted = Format1Command.Convert([1, 4, .. BitConverter.GetBytes(stored)]);

        Assert.Equal(CommandCodec.ToBytes(new CompactCommand(expected)), converted);
    }

    [Fact]
    public void Conversion_replaces_a_negative_read_revision_with_zero()
    {
        Assert.Equal(CommandCodec.ToBytes(Txn(0)), Format1Command.Convert(AsFormat1(Txn(-5))));
        Assert.Equal(CommandCodec.ToBytes(Txn(3)), Format1Command.Convert(AsFormat1(Txn(3))));
    }

    [Fact]
    public void Truncated_command_is_still_rejected_after_conversion()
    {
        var stored = AsFormat1(Txn(-5));
        for (var length = 0; length < stored.Length; length++)
        {
            Assert.False(CommandCodec.TryRead(Format1Command.Convert(stored.AsSpan(0, length)).AsSpan(), out _, out _));
        }
    }

    private static byte[] AsFormat1(Command command)
    {
        var bytes = CommandCodec.ToBytes(command);
        return [1, bytes[1], .. bytes.AsSpan(3)];
    }

    private static TxnCommand Txn(long revision)
    {
        var read = new TxnOperation.Range(new RangeQuery(Key) { Revision = revision });
        var compare = new TxnCompare(Key, Key, CompareTarget.Value, CompareRelation.Equal, Value: Key);
        return new TxnCommand(
            [compare],
            [new TxnOperation.Put(new PutCommand(Key, Key)), read],
            [new TxnOperation.Txn(new TxnCommand([compare, compare], [], [read]))]);
    }
}
