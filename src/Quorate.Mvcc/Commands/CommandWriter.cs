using System.Buffers.Binary;
using System.Text;

namespace Quorate.Mvcc;

/// <summary>Writes one command into a span that is large enough; see docs/format/commands.md.</summary>
internal ref partial struct CommandWriter(Span<byte> target)
{
    private Span<byte> _rest = target;

    public readonly int Remaining => _rest.Length;

    public static int BodyLength(Command command) => command switch
    {
        PutCommand put => CommandFormat.PutFixedBytes + put.Key.Length + put.Value.Length,
        DeleteRangeCommand delete => CommandFormat.DeleteRangeFixedBytes + delete.Key.Length + delete.RangeEnd.Length,
        TxnCommand txn => TxnLength(txn),
        CommitCommand commit => CommitLength(commit),
        ClaimCommand claim => ClaimLength(claim),
        ReleaseCommand or CorrectClockCommand => 2 * sizeof(ulong),
        ForgetCommand => sizeof(ulong),
        CompactCommand => CommandFormat.CompactBytes,
        PurgeCommand purge => CommandFormat.SpanFixedBytes + purge.Key.Length + purge.RangeEnd.Length,
        ExpireHistoryCommand => sizeof(long),
        CompactPrefixCommand compact => sizeof(int) + compact.Prefix.Length + sizeof(long),
        MemberPublishCommand publish => PublishLength(publish),
        DowngradeCommand => sizeof(byte),
        PolicyCommand policy => policy.Length,
        FeatureLevelCommand => CommandFormat.FeatureLevelBytes,
        AlarmCommand => CommandFormat.AlarmBytes,
        LeaseRenewCommand => sizeof(long),
        LeaseRenewBatchCommand renewals => sizeof(byte) + (renewals.Ids.Count * sizeof(long)),
        LeaseCheckpointCommand => 4 * sizeof(long),
        LeaseGrantCommand or LeaseRevokeCommand => 2 * sizeof(long),
        AuthCommand.IssueToken issue => IssueTokenLength(issue),
        AuthCommand.RenewTokens renew => sizeof(int) + (renew.Uses.Count * TokenUse.Bytes),
        AuthCommand auth => AuthLength(auth),
        _ => throw new ArgumentException($"No format for {command.GetType().Name}.", nameof(command)),
    };

    public void WriteBody(Command command)
    {
        switch (command)
        {
            case PutCommand put:
                WritePut(put);
                break;
            case DeleteRangeCommand delete:
                Byte(delete.PrevKv ? CommandFormat.PrevKvFlag : (byte)0);
                Pair(delete.Key.Span, delete.RangeEnd.Span);
                break;
            case TxnCommand txn:
                WriteTxn(txn);
                break;
            case CommitCommand commit:
                WriteCommit(commit);
                break;
            case ClaimCommand claim:
                WriteClaim(claim);
                break;
            case ReleaseCommand release:
                Int64((long)release.TransactionId);
                Int64((long)release.GrantedAt);
                break;
            case CorrectClockCommand correction:
                Int64(correction.LastStampMs);
                Int64(correction.NowMs);
                break;
            case ForgetCommand forget:
                Int64((long)forget.UpTo);
                break;
            case PurgeCommand purge:
                Counted(purge.Key);
                Counted(purge.RangeEnd);
                break;
            case CompactPrefixCommand compact:
                Counted(compact.Prefix);
                Int64(compact.Revision);
                break;
            case ExpireHistoryCommand expire:
                Int64(expire.UnixMs);
                break;
            case CompactCommand compact:
                // CompactAtPresent (long.MinValue) means "the current revision", so an explicit one must stay above it.
                Int64(compact.Revision is { } revision
                    ? Math.Max(revision, CommandFormat.CompactAtPresent + 1)
                    : CommandFormat.CompactAtPresent);
                break;
            case MemberPublishCommand publish:
                WritePublish(publish);
                break;
            case FeatureLevelCommand level:
                UInt32(level.Level);
                break;
            case PolicyCommand policy:
                policy.Write(_rest);
                _rest = _rest[policy.Length..];
                break;
            case DowngradeCommand downgrade:
                Byte(downgrade.IsEnabled ? (byte)1 : (byte)0);
                break;
            case AlarmCommand(var alarm, var isRaised, var clearsItself):
                Byte(isRaised ? (byte)1 : (byte)0);
                Byte(Alarm.ByteOf(alarm.Kind, clearsItself));
                Int64((long)alarm.MemberId);
                break;
            case LeaseGrantCommand grant:
                Int64(grant.Id);
                Int64(grant.TimeToLive);
                break;
            case LeaseRenewCommand renew:
                Int64(renew.Id);
                break;
            case LeaseRevokeCommand revoke:
                Int64(revoke.Id);
                Int64((long)revoke.RenewedAt);
                break;
            case LeaseRenewBatchCommand renewals:
                Byte(renewals.IsAfterOutage ? (byte)1 : (byte)0);
                foreach (var id in renewals.Ids)
                {
                    Int64(id);
                }

                break;
            case LeaseCheckpointCommand checkpoint:
                Int64((long)checkpoint.Term);
                Int64(checkpoint.ClockMs);
                Int64((long)checkpoint.Covers);
                Int64(checkpoint.WallMs);
                break;
            case AuthCommand.IssueToken issue:
                WriteIssueToken(issue);
                break;
            case AuthCommand.RenewTokens tokens:
                WriteRenewTokens(tokens);
                break;
            case AuthCommand auth:
                WriteAuth(auth);
                break;
        }
    }

    public static byte KindOf(Command command) => command switch
    {
        PutCommand => CommandFormat.Put,
        DeleteRangeCommand => CommandFormat.DeleteRange,
        TxnCommand => CommandFormat.Txn,
        CommitCommand => CommandFormat.Commit,
        ClaimCommand => CommandFormat.Claim,
        ReleaseCommand => CommandFormat.Release,
        CorrectClockCommand => CommandFormat.CorrectClock,
        ForgetCommand => CommandFormat.Forget,
        PurgeCommand => CommandFormat.Purge,
        ExpireHistoryCommand => CommandFormat.ExpireHistory,
        CompactPrefixCommand => CommandFormat.CompactPrefix,
        CompactCommand => CommandFormat.Compact,
        DowngradeCommand => CommandFormat.Downgrade,
        PolicyCommand => CommandFormat.Policy,
        MemberPublishCommand => CommandFormat.MemberPublish,

        // Older members know only this alarm. The others have their own kind, which needs a higher feature level.
        AlarmCommand { Alarm.Kind: AlarmKind.NoSpace, ClearsItself: false } => CommandFormat.Alarm,
        AlarmCommand => CommandFormat.AnyAlarm,
        LeaseGrantCommand => CommandFormat.LeaseGrant,
        LeaseRenewCommand => CommandFormat.LeaseRenew,
        LeaseRevokeCommand => CommandFormat.LeaseRevoke,
        LeaseRenewBatchCommand => CommandFormat.LeaseRenewBatch,
        LeaseCheckpointCommand => CommandFormat.LeaseCheckpoint,
        AuthCommand.IssueToken => CommandFormat.IssueToken,
        AuthCommand.RenewTokens => CommandFormat.RenewTokens,
        AuthCommand => CommandFormat.Auth,
        _ => CommandFormat.FeatureLevel,
    };

    private static int TxnLength(TxnCommand txn)
    {
        var length = CommandFormat.TxnFixedBytes;
        foreach (var compare in txn.Compares.ToSpan())
        {
            length = checked(length + CompareLength(compare));
        }

        return checked(length + OperationsLength(txn.Success) + OperationsLength(txn.Failure));
    }

    private static int CompareLength(TxnCompare compare) =>
        checked(CommandFormat.CompareFixedBytes + compare.Key.Length + compare.RangeEnd.Length + compare.Value.Length);

    private static int OperationsLength(IReadOnlyList<TxnOperation> operations)
    {
        var length = 0;
        foreach (var operation in operations.ToSpan())
        {
            length = checked(length + CommandFormat.OperationFixedBytes + OperationLength(operation));
        }

        return length;
    }

    private static int OperationLength(TxnOperation operation) => operation switch
    {
        TxnOperation.Put put => BodyLength(put.Command),
        TxnOperation.DeleteRange delete => BodyLength(delete.Command),
        TxnOperation.Txn txn => BodyLength(txn.Command),
        TxnOperation.Range range =>
            CommandFormat.RangeFixedBytes + range.Query.Key.Length + range.Query.RangeEnd.Length,
        _ => throw new ArgumentException($"No format for {operation.GetType().Name}.", nameof(operation)),
    };

    private static int PublishLength(MemberPublishCommand publish)
    {
        var length = CommandFormat.MemberPublishFixedBytes + Encoding.UTF8.GetByteCount(publish.Name);
        foreach (var url in publish.ClientUrls)
        {
            length += sizeof(ushort) + Encoding.UTF8.GetByteCount(url);
        }

        return length;
    }

    private void WritePut(PutCommand put)
    {
        var flags = (put.IgnoreValue ? CommandFormat.IgnoreValueFlag : 0)
            | (put.IgnoreLease ? CommandFormat.IgnoreLeaseFlag : 0)
            | (put.PrevKv ? CommandFormat.PrevKvFlag : 0);
        Byte((byte)flags);
        Int64(put.Lease);
        Pair(put.Key.Span, put.Value.Span);
    }

    private void WriteTxn(TxnCommand txn)
    {
        Int32(txn.Compares.Count);
        Int32(txn.Success.Count);
        Int32(txn.Failure.Count);
        foreach (var compare in txn.Compares.ToSpan())
        {
            WriteCompare(compare);
        }

        foreach (var operation in txn.Success.ToSpan())
        {
            WriteOperation(operation);
        }

        foreach (var operation in txn.Failure.ToSpan())
        {
            WriteOperation(operation);
        }
    }

    private void WriteCompare(TxnCompare compare)
    {
        Byte((byte)compare.Target);
        Byte((byte)compare.Relation);
        Int64(compare.Number);
        Int32(compare.Key.Length);
        Int32(compare.RangeEnd.Length);
        Int32(compare.Value.Length);
        Bytes(compare.Key.Span);
        Bytes(compare.RangeEnd.Span);
        Bytes(compare.Value.Span);
    }

    private void WriteOperation(TxnOperation operation)
    {
        Byte(operation switch
        {
            TxnOperation.Put => CommandFormat.Put,
            TxnOperation.DeleteRange => CommandFormat.DeleteRange,
            TxnOperation.Txn => CommandFormat.Txn,
            _ => CommandFormat.Range,
        });
        Int32(OperationLength(operation));
        switch (operation)
        {
            case TxnOperation.Put put:
                WriteBody(put.Command);
                break;
            case TxnOperation.DeleteRange delete:
                WriteBody(delete.Command);
                break;
            case TxnOperation.Txn txn:
                WriteBody(txn.Command);
                break;
            case TxnOperation.Range range:
                WriteRange(range.Query);
                break;
        }
    }

    private void WriteRange(in RangeQuery query)
    {
        var flags = (query.KeysOnly ? CommandFormat.KeysOnlyFlag : 0)
            | (query.CountOnly ? CommandFormat.CountOnlyFlag : 0);
        Byte((byte)flags);
        Byte((byte)query.Order);
        Byte((byte)query.OrderBy);
        Int64(query.Revision);
        Int64(query.Limit);
        Int64(query.MinModRevision);
        Int64(query.MaxModRevision);
        Int64(query.MinCreateRevision);
        Int64(query.MaxCreateRevision);
        Pair(query.Key.Span, query.RangeEnd.Span);
    }

    private void WritePublish(MemberPublishCommand publish)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(Take(sizeof(ulong)), publish.MemberId);
        Text(publish.Name);
        UInt16(publish.ClientUrls.Count);
        foreach (var url in publish.ClientUrls)
        {
            Text(url);
        }
    }

    private void Pair(ReadOnlySpan<byte> first, ReadOnlySpan<byte> second)
    {
        Int32(first.Length);
        Int32(second.Length);
        Bytes(first);
        Bytes(second);
    }

    private void Text(string text)
    {
        var length = Encoding.UTF8.GetByteCount(text);
        UInt16(length);
        Encoding.UTF8.GetBytes(text, Take(length));
    }

    private void Byte(byte value) => Take(1)[0] = value;

    private void UInt16(int value) =>
        BinaryPrimitives.WriteUInt16LittleEndian(Take(sizeof(ushort)), checked((ushort)value));

    private void Int32(int value) => BinaryPrimitives.WriteInt32LittleEndian(Take(sizeof(int)), value);

    private void Int64(long value) => BinaryPrimitives.WriteInt64LittleEndian(Take(sizeof(long)), value);

    private void UInt32(uint value) => BinaryPrimitives.WriteUInt32LittleEndian(Take(sizeof(uint)), value);

    private void Bytes(ReadOnlySpan<byte> value) => value.CopyTo(Take(value.Length));

    private Span<byte> Take(int length)
    {
        var taken = _rest[..length];
        _rest = _rest[length..];
        return taken;
    }
}
