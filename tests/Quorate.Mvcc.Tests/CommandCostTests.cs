using static Quorate.Mvcc.Tests.StoreDriver;

namespace Quorate.Mvcc.Tests;

/// <summary>Only commands that can neither scan a range nor wait for the disk may be applied inline.</summary>
public sealed class CommandCostTests
{
    private static readonly PutCommand Put = new(Bytes("key"), Bytes("value"));
    private static readonly TxnOperation Write = new TxnOperation.Put(Put);
    private static readonly TxnOperation Get = new TxnOperation.Range(new RangeQuery(Bytes("key")));
    private static readonly TxnCompare Unchanged =
        new(Bytes("key"), default, CompareTarget.ModRevision, CompareRelation.Equal, Number: 7);

    [Theory]
    [InlineData(null)]
    [InlineData("alice")]
    public void Command_cost_is_the_number_of_its_single_key_operations(string? user)
    {
        Command[] commands =
        [
            Put,
            new LeaseGrantCommand(1, 10),
            new LeaseRenewCommand(1),
            new TxnCommand([Unchanged], [Write], [Get]),
            new TxnCommand([Unchanged, Unchanged], [Delete(""), Write], [Get]),
        ];

        Assert.Equal(
            [1, 1, 1, 3, 5],
            commands.Select(command => CommandCost.CountOperations(CommandCodec.ToBytes(command, new(user)))));
    }

    [Fact]
    public void A_command_that_reads_a_value_or_scans_a_range_is_not_applied_inline()
    {
        Command[] commands =
        [
            Put with { IgnoreValue = true },
            new DeleteRangeCommand(Bytes("a"), Bytes("z")),
            new LeaseRevokeCommand(1),
            new TxnCommand([Unchanged, Unchanged with { RangeEnd = Bytes("z") }], [Write], []),
            new TxnCommand([Unchanged with { Target = CompareTarget.Value, Number = 0 }], [Write], []),
            new TxnCommand([Unchanged], [Write], [Get, new TxnOperation.Put(Put with { IgnoreValue = true })]),
            new TxnCommand([], [Write, Delete("z")], []),
            new TxnCommand([], [new TxnOperation.Txn(new TxnCommand([], [Delete("z")], []))], []),
        ];

        Assert.All(commands, command => Assert.False(CommandCodec.IsBrief(CommandCodec.ToBytes(command))));
    }

    [Fact]
    public void A_truncated_transaction_is_not_applied_inline()
    {
        var whole = CommandCodec.ToBytes(new TxnCommand([Unchanged], [Write, Delete("")], [Get]));

        Assert.All(Enumerable.Range(0, whole.Length), cut => Assert.False(CommandCodec.IsBrief(whole.AsSpan(0, cut))));
    }

    private static TxnOperation.DeleteRange Delete(string rangeEnd) =>
        new(new DeleteRangeCommand(Bytes("other"), Bytes(rangeEnd)));
}
