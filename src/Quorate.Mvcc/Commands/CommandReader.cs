using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;

namespace Quorate.Mvcc;

/// <summary>
/// Decodes one command; see docs/format/commands.md. After the first error, every read returns an empty value, and
/// <see cref="Error"/> keeps that first error. Lengths and counts are checked against the remaining input before
/// anything is allocated.
/// </summary>
internal partial struct CommandReader(ReadOnlyMemory<byte> source)
{
    private static readonly UTF8Encoding StrictUtf8 =
        new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    private int _at;

    public string? Error { get; private set; }

    private readonly int Remaining => source.Length - _at;

    public Command? ReadCommand()
    {
        var headBytes = CommandHead.TryRead(source.Span, out _, out var kind, out _);
        if (headBytes == 0)
        {
            Fail("the command header is truncated or malformed");
            return null;
        }

        _at = headBytes;
        var command = ReadBody(kind);
        if (Error is null && Remaining > 0)
        {
            Fail($"{Remaining} unexpected bytes after the command");
        }

        return command;
    }

    /// <summary>Reads the entire input as the body of a <c>MemberPublishCommand</c>; null if it is malformed.</summary>
    public MemberPublishCommand? ReadMemberPublish() => ReadWhole(CommandFormat.MemberPublish) as MemberPublishCommand;

    /// <summary>Reads the entire input as the body of a range operation; null if it is malformed.</summary>
    public RangeQuery? ReadWholeRange()
    {
        var query = ReadRange();
        return Error is null && Remaining == 0 ? query : null;
    }

    private Command ReadBody(byte kind) => kind switch
    {
        CommandFormat.Put => ReadPut(),
        CommandFormat.DeleteRange => ReadDeleteRange(),
        CommandFormat.Txn => ReadTxn(depth: 1),
        CommandFormat.Commit => ReadCommit(),
        CommandFormat.Claim => ReadClaim(),
        CommandFormat.Release => new ReleaseCommand((ulong)Int64(), (ulong)Int64()),
        CommandFormat.CorrectClock => new CorrectClockCommand(Int64(), Int64()),
        CommandFormat.Forget => new ForgetCommand((ulong)Int64()),
        CommandFormat.Compact => ReadCompact(),
        CommandFormat.Purge => new PurgeCommand(Key(), Bytes(Length())),
        CommandFormat.ExpireHistory => new ExpireHistoryCommand(Int64()),
        CommandFormat.CompactPrefix => new CompactPrefixCommand(Bytes(Length()), Int64()),
        CommandFormat.MemberPublish => ReadPublish(),
        CommandFormat.Downgrade => new DowngradeCommand(Choice(1, "downgrade action") == 1),
        CommandFormat.Policy => ReadPolicy(),
        CommandFormat.FeatureLevel => new FeatureLevelCommand(UInt32()),
        CommandFormat.Alarm or CommandFormat.AnyAlarm => ReadAlarm(),
        CommandFormat.LeaseGrant => new LeaseGrantCommand(Int64(), Int64()),
        CommandFormat.LeaseRenew => new LeaseRenewCommand(Int64()),
        CommandFormat.LeaseRevoke => new LeaseRevokeCommand(Int64(), (ulong)Int64()),
        CommandFormat.LeaseRenewBatch => ReadRenewals(),
        CommandFormat.LeaseCheckpoint => new LeaseCheckpointCommand((ulong)Int64(), Int64(), (ulong)Int64(), Int64()),
        CommandFormat.Auth => ReadAuth(),
        CommandFormat.IssueToken => ReadIssueToken(),
        CommandFormat.RenewTokens => ReadRenewTokens(),
        _ => throw UnknownCommandException.Kind(kind),
    };

    private LeaseRenewBatchCommand ReadRenewals()
    {
        var isAfterOutage = Choice(1, "cause of a renewal") == 1;
        var ids = new long[Math.Max(1, Remaining / sizeof(long))];
        for (var at = 0; at < ids.Length; at++)
        {
            ids[at] = Int64();
        }

        return new LeaseRenewBatchCommand(ids, isAfterOutage);
    }

    private PutCommand ReadPut()
    {
        var flags = Flags(CommandFormat.PutFlags);
        var lease = Int64();
        var (key, value) = Pair();
        return new PutCommand(
            key,
            value,
            lease,
            IgnoreValue: (flags & CommandFormat.IgnoreValueFlag) != 0,
            IgnoreLease: (flags & CommandFormat.IgnoreLeaseFlag) != 0,
            PrevKv: (flags & CommandFormat.PrevKvFlag) != 0);
    }

    private DeleteRangeCommand ReadDeleteRange()
    {
        var flags = Flags(CommandFormat.PrevKvFlag);
        var (key, rangeEnd) = Pair();
        return new DeleteRangeCommand(key, rangeEnd, PrevKv: flags != 0);
    }

    private CompactCommand ReadCompact()
    {
        var revision = Int64();
        return new CompactCommand(revision == CommandFormat.CompactAtPresent ? null : revision);
    }

    private AlarmCommand ReadAlarm()
    {
        var isRaised = Choice(1, "alarm action") == 1;
        if (!Alarm.TryReadKind(Byte(), out var kind, out var clearsItself))
        {
            Fail($"unknown alarm {kind}");
        }

        return new AlarmCommand(new Alarm((ulong)Int64(), kind), isRaised, clearsItself);
    }

    private TxnCommand ReadTxn(int depth)
    {
        if (depth > CommandLimits.TxnDepthMax)
        {
            Fail($"transactions are nested more than {CommandLimits.TxnDepthMax} deep");
        }

        var compareCount = Count(CommandFormat.CompareFixedBytes);
        var successCount = Count(CommandFormat.OperationFixedBytes);
        var failureCount = Count(CommandFormat.OperationFixedBytes);
        var compares = new TxnCompare[Error is null ? compareCount : 0];
        for (var i = 0; i < compares.Length && Error is null; i++)
        {
            compares[i] = ReadCompare();
        }

        return new TxnCommand(compares, ReadOperations(successCount, depth), ReadOperations(failureCount, depth));
    }

    private TxnCompare ReadCompare()
    {
        var target = (CompareTarget)Choice((byte)CompareTarget.Lease, "compare target");
        var relation = (CompareRelation)Choice((byte)CompareRelation.NotEqual, "compare relation");
        var number = Int64();
        var keyLength = Length();
        var endLength = Length();
        var valueLength = Length();
        if (target == CompareTarget.Value ? number != 0 : valueLength != 0)
        {
            Fail("a compare has both a number and a value");
        }

        return new TxnCompare(Bytes(keyLength), Bytes(endLength), target, relation, number, Bytes(valueLength));
    }

    private TxnOperation[] ReadOperations(int count, int depth)
    {
        var operations = new TxnOperation[Error is null ? count : 0];
        for (var i = 0; i < operations.Length && Error is null; i++)
        {
            operations[i] = ReadOperation(depth);
        }

        return operations;
    }

    private TxnOperation ReadOperation(int depth)
    {
        var kind = Byte();
        var length = Length();
        var remainingAfter = Remaining - length;
        if (remainingAfter < 0)
        {
            Fail("an operation is truncated");
        }

        if (Error is not null)
        {
            // This is only a placeholder: the command is discarded once Error is set.
            return new TxnOperation.Range(default);
        }

        TxnOperation operation = kind switch
        {
            CommandFormat.Put => new TxnOperation.Put(ReadPut()),
            CommandFormat.DeleteRange => new TxnOperation.DeleteRange(ReadDeleteRange()),
            CommandFormat.Txn => new TxnOperation.Txn(ReadTxn(depth + 1)),
            CommandFormat.Range => new TxnOperation.Range(ReadRange()),
            _ => throw UnknownCommandException.Operation(kind),
        };
        if (Remaining != remainingAfter)
        {
            Fail("an operation is shorter than its declared length");
        }

        return operation;
    }

    private RangeQuery ReadRange()
    {
        var flags = Flags(CommandFormat.RangeFlags);
        var order = (SortOrder)Choice((byte)SortOrder.Descend, "order");
        var orderBy = (SortTarget)Choice((byte)SortTarget.Value, "order target");
        var query = new RangeQuery
        {
            KeysOnly = (flags & CommandFormat.KeysOnlyFlag) != 0,
            CountOnly = (flags & CommandFormat.CountOnlyFlag) != 0,
            Order = order,
            OrderBy = orderBy,
            Revision = Int64(),
            Limit = Int64(),
            MinModRevision = Int64(),
            MaxModRevision = Int64(),
            MinCreateRevision = Int64(),
            MaxCreateRevision = Int64(),
        };
        var (key, rangeEnd) = Pair();
        return query with { Key = key, RangeEnd = rangeEnd };
    }

    private MemberPublishCommand ReadPublish()
    {
        var id = (ulong)Int64();
        var name = Text();
        var count = UInt16();
        if (count * sizeof(ushort) > Remaining)
        {
            Fail("a list is truncated");
        }

        var urls = new string[Error is null ? count : 0];
        for (var i = 0; i < urls.Length; i++)
        {
            urls[i] = Text();
        }

        return new MemberPublishCommand(id, name, urls);
    }

    private (ReadOnlyMemory<byte> First, ReadOnlyMemory<byte> Second) Pair()
    {
        var first = Length();
        var second = Length();
        return (Bytes(first), Bytes(second));
    }

    private string Text() => Text(UInt16());

    private string Text(int length)
    {
        var bytes = Bytes(length);
        try
        {
            return StrictUtf8.GetString(bytes.Span);
        }
        catch (DecoderFallbackException)
        {
            Fail("a string is not valid UTF-8");
            return string.Empty;
        }
    }

    private byte Flags(byte known)
    {
        var flags = Byte();
        if ((flags & ~known) != 0)
        {
            FailUnknown("flags", flags);
        }

        return flags;
    }

    private byte Choice(byte max, string what)
    {
        var choice = Byte();
        if (choice > max)
        {
            FailUnknown(what, choice);
            return 0;
        }

        return choice;
    }

    private int Count(int bytesEach)
    {
        var count = Length();
        if ((long)count * bytesEach > Remaining)
        {
            Fail("a list is truncated");
        }

        return count;
    }

    private int Length()
    {
        var length = UInt32();
        if (length <= int.MaxValue)
        {
            return (int)length;
        }

        Fail("a length is too large");
        return 0;
    }

    private byte Byte() => Number<byte>();

    private int UInt16() => Number<ushort>();

    private long Int64() => Number<long>();

    private uint UInt32() => Number<uint>();

    // Numbers are little endian, like every system that Quorate runs on.
    private T Number<T>()
        where T : unmanaged =>
        TrySkip(Unsafe.SizeOf<T>()) ? MemoryMarshal.Read<T>(source.Span[(_at - Unsafe.SizeOf<T>())..]) : default;

    private ReadOnlyMemory<byte> Bytes(int length) => TrySkip(length) ? source.Slice(_at - length, length) : default;

    private bool TrySkip(int length)
    {
        if (Error is not null || length > Remaining)
        {
            FailTruncated(length);
            return false;
        }

        _at += length;
        return true;
    }

    private void FailTruncated(int length) => Error ??= $"expected {length} bytes, but only {Remaining} remain";

    private void FailUnknown(string what, byte value) => Error ??= $"unknown {what} {value}";

    private void Fail(string because) => Error ??= because;
}
