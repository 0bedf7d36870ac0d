using System.Buffers.Binary;

namespace Quorate.Mvcc;

/// <summary>Estimates from its bytes how long a command takes to apply; see docs/format/commands.md.</summary>
internal static class CommandCost
{
    /// <summary>The cost of a command that may scan a range or read a stored value, or that is unknown.</summary>
    public const int Unbounded = int.MaxValue;

    private const int RenewalsPerOperation = 4;
    private const int CompareLengthsOffset = 1 + 1 + sizeof(long);

    /// <summary>
    /// Estimates the command's cost as a number of single-key lookups, or returns <see cref="Unbounded"/>.
    /// </summary>
    public static int CountOperations(ReadOnlySpan<byte> command)
    {
        // A command with a request id counts as unbounded, because its cost depends on the table that detects duplicate
        // requests (SessionTable).
        if (command is not [CommandFormat.Version, _, var flags, ..] || !CommandHead.AreKnownWithoutRequestId(flags))
        {
            return Unbounded;
        }

        var headBytes = CommandHead.TryRead(command, out _, out _, out _);
        if (headBytes == 0)
        {
            return Unbounded;
        }

        var body = command[headBytes..];
        return command[1] switch
        {
            CommandFormat.Put => IsCheapPut(body) ? 1 : Unbounded,
            CommandFormat.Txn => CountTxn(body),
            CommandFormat.LeaseGrant or CommandFormat.LeaseRenew => 1,
            CommandFormat.LeaseRenewBatch => 1 + (body.Length / sizeof(long) / RenewalsPerOperation),
            _ => Unbounded,
        };
    }

    // A put with IgnoreValue reads the stored value, which may be on disk.
    private static bool IsCheapPut(ReadOnlySpan<byte> body) =>
        body is not [var flags, ..] || (flags & CommandFormat.IgnoreValueFlag) == 0;

    private static int CountTxn(ReadOnlySpan<byte> body)
    {
        if (body.Length < CommandFormat.TxnFixedBytes)
        {
            return Unbounded;
        }

        // The body begins with three counts: compares, success operations and failure operations.
        var compares = NumberAt(body, 0);
        var operations = NumberAt(body, 1) + NumberAt(body, 2);
        body = body[CommandFormat.TxnFixedBytes..];
        var count = 0;
        for (; count < compares + operations; count++)
        {
            var length = count < compares ? LengthIfCheapCompare(body) : LengthIfCheapOperation(body);
            if (length == 0 || length > body.Length)
            {
                return Unbounded;
            }

            body = body[(int)length..];
        }

        return Math.Max(1, count);
    }

    // Returns the encoded length of a compare on a numeric field of one key, and 0 for any other compare.
    private static long LengthIfCheapCompare(ReadOnlySpan<byte> compare)
    {
        if (compare.Length < CommandFormat.CompareFixedBytes || compare[0] == (byte)CompareTarget.Value)
        {
            return 0;
        }

        var lengths = compare[CompareLengthsOffset..];
        var hasOnlyKey = NumberAt(lengths, 1) + NumberAt(lengths, 2) == 0;
        return hasOnlyKey ? CommandFormat.CompareFixedBytes + NumberAt(lengths, 0) : 0;
    }

    // Returns an operation's encoded length if it is cheap to apply, and otherwise 0. Puts without IgnoreValue and
    // single-key deletes are cheap. So are all reads, because they run after apply, on the member that responds to the
    // client.
    private static long LengthIfCheapOperation(ReadOnlySpan<byte> operation) => operation switch
    {
        // Four length bytes follow the kind. A delete continues with its flags (1 byte), the length of its key (4), and
        // the length of its range end (4), which is 0 for a single key.
        [CommandFormat.Put, _, _, _, _, .. var put] when IsCheapPut(put) => MeasureOperation(operation),
        [CommandFormat.DeleteRange, _, _, _, _, _, _, _, _, _, 0, 0, 0, 0, ..] => MeasureOperation(operation),
        [CommandFormat.Range, _, _, _, _, ..] => MeasureOperation(operation),
        _ => 0,
    };

    private static long MeasureOperation(ReadOnlySpan<byte> operation) =>
        CommandFormat.OperationFixedBytes + NumberAt(operation[1..], 0);

    private static long NumberAt(ReadOnlySpan<byte> numbers, int at) =>
        BinaryPrimitives.ReadUInt32LittleEndian(numbers[(at * sizeof(uint))..]);
}
