namespace Quorate.Mvcc.Tests;

public sealed class CommandValidatorTests
{
    private const string TooMany = "etcdserver: too many operations in txn request";

    [Fact]
    public void Good_commands_pass()
    {
        Command[] commands =
        [
            Put("k"),
            new PutCommand(Bytes("k"), default, IgnoreValue: true, IgnoreLease: true),
            new DeleteRangeCommand(Bytes("k"), Bytes("a")),
            new TxnCommand([], [], []),
            new CompactCommand(),
            new AlarmCommand(new Alarm(1, AlarmKind.NoSpace), IsRaised: false),
            new MemberPublishCommand(1, "n1", ["http://127.0.0.1:2379"]),
        ];

        Assert.All(commands, command => Assert.Null(CommandValidator.Validate(command)));
    }

    [Fact]
    public void An_empty_key_is_rejected_in_a_single_write_and_anywhere_in_a_transaction()
    {
        Command[] commands =
        [
            Put(""),
            new DeleteRangeCommand(default, Bytes("z")),
            Txn([Op(Put(""))], []),
            Txn([], [new TxnOperation.Range(new RangeQuery(default))]),
            Txn([], [new TxnOperation.DeleteRange(new DeleteRangeCommand(default))]),
            new TxnCommand([Compare("")], [], []),
            Txn([new TxnOperation.Txn(Txn([Op(Put(""))], []))], []),
        ];

        Assert.All(commands, command => Refuses(
            CommandFaultCode.KeyMissing, "etcdserver: key is not provided", command));
    }

    [Fact]
    public void A_put_cannot_combine_IgnoreValue_with_a_value_or_IgnoreLease_with_a_lease()
    {
        Refuses(
            CommandFaultCode.ValueProvided,
            "etcdserver: value is provided",
            new PutCommand(Bytes("k"), Bytes("v"), IgnoreValue: true));
        Refuses(
            CommandFaultCode.LeaseProvided,
            "etcdserver: lease is provided",
            new PutCommand(Bytes("k"), Bytes("v"), Lease: 1, IgnoreLease: true));
    }

    [Fact]
    public void A_command_at_the_size_limit_is_accepted_and_one_byte_more_is_rejected()
    {
        var head = CommandCodec.EncodedLength(Put("k"));
        var most = CommandLimits.BytesMax - head;

        Assert.Null(CommandValidator.Validate(new PutCommand(Bytes("k"), new byte[most])));
        Refuses(
            CommandFaultCode.TooLarge,
            "etcdserver: request is too large",
            new PutCommand(Bytes("k"), new byte[most + 1]));
    }

    [Fact]
    public void A_nested_transaction_shares_the_operation_limit_with_its_parent()
    {
        var nested = new TxnOperation.Txn(Txn(Puts("n", 28), []));

        Assert.Null(CommandValidator.Validate(Txn(Puts("k", 128), [])));
        Refuses(CommandFaultCode.TooManyOperations, TooMany, Txn([], Puts("k", 129)));
        Assert.Null(CommandValidator.Validate(Txn([nested, .. Puts("k", 99)], [])));
        Refuses(CommandFaultCode.TooManyOperations, TooMany, Txn([nested, .. Puts("k", 100)], []));
        Assert.Null(CommandValidator.Validate(Nested(129)));
        Refuses(CommandFaultCode.TooManyOperations, TooMany, Nested(130));
    }

    [Fact]
    public void Limit_on_range_operations_applies_to_the_total_of_all_nested_transactions()
    {
        var compare = Compare("a") with { RangeEnd = Bytes("z") };
        var read = new TxnOperation.Range(new RangeQuery(Bytes("a"), Bytes("z")));
        TxnCommand[] parts =
        [
            new([.. Enumerable.Repeat(compare, 32)], [], []),
            Txn([.. Enumerable.Repeat(read, 32)], []),
            Txn([], [.. Enumerable.Repeat(Delete("a", "z"), 32)]),
        ];

        Assert.All(parts, part =>
        {
            TxnOperation[] atLimit = [.. Enumerable.Repeat(new TxnOperation.Txn(part), 16)];
            Assert.Null(CommandValidator.Validate(Txn(atLimit, [])));
            Refuses(CommandFaultCode.TooManyOperations, TooMany, Txn(atLimit, [read]));
        });
    }

    [Fact]
    public void Limit_on_total_operations_includes_those_of_nested_transactions()
    {
        // 32 nested transactions and their 32 * 511 operations make 16,384.
        var read = new TxnOperation.Range(new RangeQuery(Bytes("a")));
        var inner = new TxnOperation.Txn(Txn([.. Enumerable.Repeat(read, 16)], []));
        var middle = new TxnOperation.Txn(Txn([.. Enumerable.Repeat(inner, 30)], [read]));
        TxnOperation[] atLimit = [.. Enumerable.Repeat(middle, 32)];

        Assert.Null(CommandValidator.Validate(Txn(atLimit, [])));
        Refuses(CommandFaultCode.TooManyOperations, TooMany, Txn(atLimit, [read]));
        Assert.Null(CommandValidator.Validate(
            Txn(atLimit, [read]), CommandBounds.Usual with { TxnOperationsMax = int.MaxValue }));
    }

    [Fact]
    public void One_execution_path_of_a_transaction_must_not_write_a_key_twice()
    {
        TxnCommand[] duplicates =
        [
            Txn([Op(Put("a")), Op(Put("a"))], []),
            Txn([], [Op(Put("a")), Op(Put("a"))]),
            Txn([Op(Put("b")), Delete("a", "c")], []),
            Txn([Delete("a", "c"), Op(Put("b"))], []),
            Txn([Op(Put("a")), new TxnOperation.Txn(Txn([Op(Put("a"))], []))], []),
            Txn([Op(Put("a")), new TxnOperation.Txn(Txn([Delete("a")], []))], []),
            Txn([Delete("a"), new TxnOperation.Txn(Txn([], [Op(Put("a"))]))], []),
            Txn([new TxnOperation.Txn(Txn([Op(Put("a"))], [])), new TxnOperation.Txn(Txn([], [Op(Put("a"))]))], []),
        ];

        Assert.All(duplicates, txn => Refuses(
            CommandFaultCode.DuplicateKey, "etcdserver: duplicate key given in txn request", txn));
    }

    [Fact]
    public void Branches_that_exclude_each_other_may_write_the_same_key()
    {
        Assert.Null(CommandValidator.Validate(Txn([Op(Put("a"))], [Op(Put("a"))])));
        Assert.Null(CommandValidator.Validate(
            Txn([new TxnOperation.Txn(Txn([Op(Put("a"))], [Op(Put("a"))]))], [])));
        Assert.Null(CommandValidator.Validate(Txn([Delete("a", "c"), Delete("b")], [])));
    }

    [Fact]
    public void A_transaction_may_delete_all_keys_and_then_put_a_key()
    {
        Assert.Null(CommandValidator.Validate(Txn([Delete("\0", "\0"), Op(Put("a"))], [])));
    }

    [Fact]
    public void Invalid_member_attribute_or_txn_compare_or_sort_option_is_rejected()
    {
        Refuses(
            CommandFaultCode.InvalidMember,
            "a member id is required to publish member attributes",
            new MemberPublishCommand(0, "n", []));
        Refuses(
            CommandFaultCode.InvalidMember,
            "a member's name and each of its URLs must have at most 1024 bytes",
            new MemberPublishCommand(1, new string('n', 1025), []));
        Refuses(
            CommandFaultCode.InvalidMember,
            "a member can have at most 64 client URLs",
            new MemberPublishCommand(1, "n", new string[65]));
        Refuses(
            CommandFaultCode.InvalidCompare,
            "etcdserver: invalid compare",
            new TxnCommand([Compare("k") with { Value = Bytes("v") }], [], []));
        Assert.Equal(
            "etcdserver: invalid sort option",
            CommandValidator.Validate(new RangeQuery(Bytes("k")) { Order = (SortOrder)3 })?.Message);
    }

    private static ReadOnlyMemory<byte> Bytes(string text) => StoreDriver.Bytes(text);

    private static PutCommand Put(string key) => new(Bytes(key), default);

    private static TxnOperation Op(PutCommand put) => new TxnOperation.Put(put);

    private static TxnOperation Delete(string key, string rangeEnd = "") =>
        new TxnOperation.DeleteRange(new DeleteRangeCommand(Bytes(key), Bytes(rangeEnd)));

    private static TxnOperation[] Puts(string prefix, int count) =>
        [.. Enumerable.Range(0, count).Select(i => Op(Put(prefix + i)))];

    private static TxnCompare Compare(string key) =>
        new(Bytes(key), default, CompareTarget.Version, CompareRelation.Equal);

    private static TxnCommand Txn(TxnOperation[] success, TxnOperation[] failure) => new([], success, failure);

    private static TxnCommand Nested(int depth) =>
        depth == 1 ? Txn([], []) : Txn([new TxnOperation.Txn(Nested(depth - 1))], []);

    private static void Refuses(CommandFaultCode code, string message, Command command) =>
        Assert.Equal(new CommandFault(code, message), CommandValidator.Validate(command));
}
