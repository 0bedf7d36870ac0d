using System.Buffers.Binary;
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

    private ReadOnlyMemory<byte> _rest = source;

    public string? Error { get; private set; }

    public Command? ReadCommand()
    {
        var headBytes = CommandHead.TryRead(_rest.Span, out _, out var kind, out _);
        if (headBytes == 0)
        {
            Fail("the command header is truncated or malformed");
            return null;
        }

        _rest = _rest[headBytes..];
        var command = ReadBody(kind);
        if (Error is null && _rest.Length > 0)
        {
            Fail($"{_rest.Length} unexpected bytes after the command");
        }

        return command;
    }

    /// <summary>Reads the entire input as the body of a <c>MemberPublishCommand</c>; null if it is malformed.</summary>
    public MemberPublishCommand? ReadMemberPublish() => ReadWhole(CommandFormat.MemberPublish) as MemberPublishCommand;

    /// <summary>Reads the entire input as the body of a range operation; null if it is malformed.</summary>
    public RangeQuery? ReadWholeRange() => ReadRange() is var query && Error is null && _rest.IsEmpty ? query : null;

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
        var ids = new long[Math.Max(1, _rest.Length / sizeof(long))];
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
        var end = _rest.Length - length;
        if (end < 0)
        {
            Fail("an operation is truncated");
        }

        if (Error is not null)
        {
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
        if (_rest.Length != end)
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
        if (count * sizeof(ushort) > _rest.Length)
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
            Fail($"unknown flags {flags}");
        }

        return flags;
    }

    private byte Choice(byte max, string what)
    {
        var choice = Byte();
        if (choice > max)
        {
            Fail($"unknown {what} {choice}");
            return 0;
        }

        return choice;
    }

    private int Count(int bytesEach)
    {
        var count = Length();
        if ((long)count * bytesEach > _rest.Length)
        {
            Fail("a list is truncated");
        }

        return count;
    }

    private int Length()
    {
        var bytes = Bytes(sizeof(uint)).Span;
        var length = bytes.IsEmpty ? 0 : BinaryPrimitives.ReadUInt32LittleEndian(bytes);
        if (length <= int.MaxValue)
        {
            return (int)length;
        }

        Fail("a length is too large");
        return 0;
    }

    private byte Byte()
    {
        var bytes = Bytes(1).Span;
        return bytes.IsEmpty ? (byte)0 : bytes[0];
    }

    private int UInt16()
    {
        var bytes = Bytes(sizeof(ushort)).Span;
        return bytes.IsEmpty ? 0 : BinaryPrimitives.ReadUInt16LittleEndian(bytes);
    }

    private long Int64()
    {
        var bytes = Bytes(sizeof(long)).Span;
        return bytes.IsEmpty ? 0 : BinaryPrimitives.ReadInt64LittleEndian(bytes);
    }

    private uint UInt32()
    {
        var bytes = Bytes(sizeof(uint)).Span;
        return bytes.IsEmpty ? 0 : BinaryPrimitives.ReadUInt32LittleEndian(bytes);
    }

    private ReadOnlyMemory<byte> Bytes(int length)
    {
        if (Error is null && length > _rest.Length)
        {
            Fail($"expected {length} bytes, but only {_rest.Length} remain");
        }

        if (Error is not null)
        {
            return default;
        }

        var taken = _rest[..length];
        _rest = _rest[length..];
        return taken;
    }

    private void Fail(string because) => Error ??= because;
}
