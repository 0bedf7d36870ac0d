using System.Buffers.Binary;
using System.Text;

namespace Quorate.Mvcc;

/// <summary>
/// Applies one committed entry to the write batch. The result depends only on the state and the entry. Invalid client
/// input never causes an exception; only a command that this build does not know does.
/// </summary>
internal sealed class CommandApplier(WriteBatch batch)
{
    private readonly WriteTrace _trace = new();
    private readonly TxnPlan _plan = new();

    /// <summary>The transaction's label if the last entry was a commit; otherwise null.</summary>
    public string? CommitLabel { get; private set; }

    public ApplyResult Apply(in CommittedEntry entry)
    {
        CommitLabel = null;
        _trace.Clear();
        batch.BeginEntry(entry);

        // Authorize before looking up the request id, so that a denied request neither sees nor stores a result.
        var authError = ApplyError.None;
        if (entry.Kind == CommittedKind.Command && batch.Tables.Auth.IsEnabled)
        {
            authError = CommandPolicy.Authorize(batch, entry.Payload);
        }

        var result = entry.Kind switch
        {
            CommittedKind.Noop => default,
            CommittedKind.Command when authError != ApplyError.None => new ApplyResult { Error = authError },
            CommittedKind.Command when CommandHead.HasWriteId(entry.Payload.Span) => ApplyWithWriteId(entry),
            CommittedKind.Command when CommandHead.HasRequestId(entry.Payload.Span) => ApplyWithRequestId(entry),
            CommittedKind.Command => ApplyCommand(entry),
            CommittedKind.ConfigChange => ApplyConfig(entry),
            _ => throw new UnknownCommandException(
                $"Entry {entry.Id} has kind {(byte)entry.Kind}, which this version does not support."),
        };
        batch.HashEffect((ulong)result.Error);
        batch.EndEntry(entry);
        return result with
        {
            // A retry reports the revision of its first attempt.
            Revision = result.IsReplayed ? result.Revision : batch.Revision,
            // The caller needs the claims (key reservations and compaction pins) to find what blocked the command.
            Claims = result.Error is ApplyError.Reserved or ApplyError.Pinned or ApplyError.TooManyClaims
                ? batch.Tables.Claims
                : null,
        };
    }

    // Applies a write that has a write id at most once. The id has a slot, in which a client runs one write at a time,
    // and a sequence number. The slot stores the result of its latest write, for retries.
    private ApplyResult ApplyWithWriteId(in CommittedEntry entry)
    {
        var headBytes = CommandHead.TryRead(entry.Payload.Span, out var head, out var kind, out _);
        if (batch.FeatureLevel < WriteSlots.FirstLevel)
        {
            throw UnknownCommandException.Level(WriteSlots.FirstLevel, batch.FeatureLevel);
        }

        // Only these three commands may have a write id: WriteReplay cannot rebuild the result of any other.
        if (headBytes == 0 || kind is not (CommandFormat.Put or CommandFormat.DeleteRange or CommandFormat.Txn))
        {
            return new ApplyResult { Error = ApplyError.Malformed };
        }

        var fingerprint = new StateHash(kind);
        fingerprint.Add(entry.Payload.Span[headBytes..]);
        var write = new WriteSlots.Row(head.Session, head.Request, fingerprint.Value, entry.Id.Index, batch.Revision);
        batch.HashEffect(write.Slot);
        batch.HashEffect(write.Sequence);

        var slots = batch.Tables.WriteSlots;
        var latest = slots.Find(write);
        if (latest?.Sequence == write.Sequence)
        {
            // This is a retry, unless the client has used the same id for a different command.
            _ = CommandCodec.TryRead(entry.Payload, out var command, out _);
            return latest.Fingerprint == write.Fingerprint
                ? new WriteReplay(latest, batch.ReadFloors).Run(command, entry.WantsResult)
                : new ApplyResult { Error = ApplyError.RequestIdReused };
        }

        // Reject a write that may already have been applied, but whose result is no longer stored. head.Floor is a log
        // index from before the write's first attempt. There are three cases:
        // - head.Floor is not below this entry's index, so it is from another log, such as the one before a restore.
        // - No result is stored, but results above head.Floor were evicted, and this write's may be among them.
        // - The stored result belongs to a write with a later sequence number.
        if (head.Floor >= write.Index
            || (latest is null ? head.Floor < slots.EvictedUpTo : latest.Sequence > write.Sequence))
        {
            return new ApplyResult { Error = ApplyError.RequestIdForgotten };
        }

        // Store the result even if the write fails, so that a delayed duplicate fails too. Do not store it if a
        // transaction has reserved the keys, because the write will then be retried.
        var result = ApplyCommand(entry);
        if (result.Error != ApplyError.Reserved)
        {
            batch.Replace(slots.With(
                write with { Error = result.Error, Exceeded = result.Exceeded, Trace = _trace.ToArray() }));
        }

        return result;
    }

    // Applies a command that has a request id at most once. A retry gets the stored result.
    private ApplyResult ApplyWithRequestId(in CommittedEntry entry)
    {
        var headBytes = CommandHead.TryRead(entry.Payload.Span, out var head, out var kind, out var principal);
        if (headBytes == 0 || batch.FeatureLevel < batch.Tables.Sessions.Level)
        {
            // The header is malformed, or the cluster does not store request ids yet, so there is nothing to look up.
            return ApplyCommand(entry);
        }

        // The fingerprint is a hash of the command, and must be the same for all retries of a request. A retry may
        // change only a commit's first field, FirstTriedAfter, so leave that field out of the hash.
        var body = entry.Payload.Span[headBytes..];
        var triedAfter = 0L;
        if (kind == CommandFormat.Commit && BinaryPrimitives.TryReadInt64LittleEndian(body, out triedAfter))
        {
            body = body[sizeof(long)..];
        }

        var fingerprint = new StateHash(kind);
        fingerprint.Add(body);
        var id = new UInt128(head.Request, head.Session);
        var request = new SessionTable.Row(
            UserIds.ScopeRequest(batch, principal, id), fingerprint.Value, entry.Id.Index);
        batch.HashEffect(head.Session);
        batch.HashEffect(head.Request);

        // request.Id may be a per-user id: a hash of the client's id and the user's name. Look up the client's original
        // id too. The first attempt was stored under that id if auth was still off, or if the cluster's feature level
        // did not allow per-user ids yet.
        if (request.Id != id && batch.Tables.Sessions.Replay(request with { Id = id }) is { IsReplayed: true } earlier)
        {
            return earlier;
        }

        // The response is the stored result, or an error if the id was reused or its result may have been evicted.
        if (batch.Tables.Sessions.Replay(request, new Revision(triedAfter)) is { } response)
        {
            return response;
        }

        // Store errors too, or a delayed duplicate could succeed after the client was told that the request failed. A
        // conflict need not be stored, because the duplicate would conflict as well. A write blocked by a key
        // reservation must not be stored, because it is meant to be retried.
        var result = ApplyCommand(entry);
        if (result.Error is not (ApplyError.Conflict or ApplyError.BaseCompacted or ApplyError.Reserved))
        {
            batch.Replace(batch.Tables.Sessions.With(request with
            {
                Error = result.Error,
                Exceeded = result.Exceeded,
                Revision = batch.VisibleRevision,
                Deleted = result.Deleted,
            }));
        }

        return result;
    }

    // Decodes and applies a command, without checking whether it is a retry.
    private ApplyResult ApplyCommand(in CommittedEntry entry)
    {
        var payload = entry.Payload.Span;

        // StopsWrites means a CORRUPT alarm that an operator must disarm.
        if (batch.Tables.Alarms.StopsWrites && !IsAllowedWhileCorrupt(payload))
        {
            return new ApplyResult { Error = ApplyError.Corrupt };
        }

        // A put without a request id is the most common command, so it is applied without decoding it into an object.
        // The offset is 0 for any other command.
        var bodyOffset = PutReader.FindPlainBody(payload);
        if (bodyOffset > 0)
        {
            if (!PutReader.TryRead(payload[bodyOffset..], out var put))
            {
                return new ApplyResult { Error = ApplyError.Malformed };
            }

            return ApplyPut(put, entry.WantsResult);
        }

        var headBytes = CommandHead.TryRead(payload, out _, out var kind, out var principal);

        // Each command that was added after feature level 1 belongs to a replicated table.
        if (headBytes > 0 && kind > CommandFormat.LastOfFirstLevel)
        {
            return ApplyToTable(kind, entry.Payload[headBytes..], entry.Id.Index, principal);
        }

        var hasPuts = false;
        if (headBytes > 0 && kind == CommandFormat.Txn && TxnPlan.IsWellFormed(entry.Payload[headBytes..], ref hasPuts))
        {
            return ApplyTxn(entry.Payload[headBytes..], hasPuts, entry.WantsResult);
        }

        // Valid transactions were already applied above; decode everything else here. TryRead returns false for a
        // malformed command, and throws for one from a newer version.
        if (!CommandCodec.TryRead(entry.Payload, out var command, out _))
        {
            return new ApplyResult { Error = ApplyError.Malformed };
        }

        return command switch
        {
            // Only a put with a request id gets here.
            PutCommand put => ApplyPut(PutReader.Of(put), entry.WantsResult),
            DeleteRangeCommand delete => ApplyDeleteRange(delete, entry.WantsResult),
            CompactCommand compact => new ApplyResult { Error = new FloorApplier(batch).Compact(compact) },
            MemberPublishCommand publish => new ApplyResult { Error = Publish(publish) },
            FeatureLevelCommand level => new ApplyResult { Error = RaiseLevel(level) },
            _ => throw new StoreInvariantException($"cannot apply a command of type {command.GetType().Name}"),
        };
    }

    // Whether a command is still applied during a CORRUPT alarm. These commands are allowed:
    // - Cluster housekeeping, such as changes to alarms and to the feature level.
    // - Lease renewals, so that leases survive the alarm.
    // - Auth commands, as in etcd, so that an operator can log in to disarm the alarm.
    private static bool IsAllowedWhileCorrupt(ReadOnlySpan<byte> payload) =>
        CommandHead.TryRead(payload, out _, out var kind) > 0 && kind is CommandFormat.Alarm or CommandFormat.AnyAlarm
            or CommandFormat.MemberPublish or CommandFormat.FeatureLevel or CommandFormat.LeaseRenew
            or CommandFormat.LeaseRenewBatch or CommandFormat.LeaseCheckpoint or CommandFormat.Release
            or CommandFormat.Forget or CommandFormat.Auth or CommandFormat.IssueToken or CommandFormat.RenewTokens;

    private ApplyResult ApplyConfig(in CommittedEntry entry)
    {
        batch.HashEffect(entry.Payload.Span);
        batch.Replace(
            batch.Members.WithConfig(entry.Id.Index, entry.Payload.ToArray()).WithoutOthers(entry.Members.Span));
        return default;
    }

    private ApplyResult ApplyPut(in PutReader put, bool wantsResult)
    {
        var error = ValidatePut(put);
        if (error != ApplyError.None)
        {
            return new ApplyResult { Error = error };
        }

        if (LimitCheck.Of(batch, put) is { } exceeded)
        {
            return ApplyResult.Of(exceeded);
        }

        var previous = PutApplier.Put(batch, put, wantsResult);
        return new ApplyResult { Pending = previous is null ? null : new PendingResult(previous) };
    }

    private ApplyError ValidatePut(in PutReader put)
    {
        if (batch.Tables.Alarms.StopsPuts)
        {
            return ApplyError.NoSpace;
        }

        if (batch.Tables.Claims.IsReserved(put.Key, []))
        {
            return ApplyError.Reserved;
        }

        return PutApplier.Validate(batch, put);
    }

    private ApplyResult ApplyDeleteRange(DeleteRangeCommand delete, bool wantsResult)
    {
        if (batch.Tables.Claims.IsReserved(delete.Key.Span, delete.RangeEnd.Span))
        {
            return new ApplyResult { Error = ApplyError.Reserved };
        }

        var previous = delete.PrevKv && wantsResult
            ? new PendingResult(PendingRead.OfDelete(delete, batch.Position))
            : null;
        var deleted = batch.DeleteRange(delete.Key.Span, delete.RangeEnd.Span);
        _trace.Add(deleted);
        return new ApplyResult { Deleted = deleted, Pending = previous };
    }

    private ApplyResult ApplyTxn(ReadOnlyMemory<byte> body, bool hasPuts, bool wantsResult)
    {
        // As in etcd, the NOSPACE alarm rejects a transaction with a put in any branch, even one that would not be
        // taken.
        if (batch.Tables.Alarms.StopsPuts && hasPuts)
        {
            return new ApplyResult { Error = ApplyError.NoSpace };
        }

        var result = new TxnEvaluator(batch, _trace, _plan, body, wantsResult).Evaluate();
        batch.Work.Txns++;
        return result;
    }

    private ApplyError RaiseLevel(FeatureLevelCommand raise)
    {
        if (raise.Level == 0)
        {
            return ApplyError.Malformed;
        }

        if (raise.Level > batch.FeatureLevelKnown)
        {
            throw UnknownCommandException.Level(raise.Level, batch.FeatureLevelKnown);
        }

        batch.RaiseFeatureLevel(raise.Level);
        batch.HashEffect(batch.FeatureLevel);
        return ApplyError.None;
    }

    // Applies a command through the replicated table that handles its kind. This covers the commands added after
    // cluster feature level 1.
    // Throws if the command is unknown, or is not allowed at the cluster's feature level. The proposer has already
    // checked that level, so either failure means that this build is older than the proposer's.
    private ApplyResult ApplyToTable(byte kind, ReadOnlyMemory<byte> bytes, ulong index, ReadOnlySpan<byte> principal)
    {
        var body = bytes.Span;
        var at = batch.Tables.FindAppliedBy(kind);
        if (at < 0 || batch.Tables[at].LevelOf(kind) > batch.FeatureLevel)
        {
            throw UnknownCommandException.Kind(kind);
        }

        batch.HashEffect(kind);
        batch.HashEffect(body);

        // The commands of these tables need more than their own table and body, such as the keys or the log index.
        if (batch.Tables[at] is LeaseTable or LeaseCheckpoints)
        {
            return LeaseApplier.Apply(batch, kind, bytes, index);
        }

        if (batch.Tables[at] is ClockTable)
        {
            return CorrectClock(new CommandReader(bytes).ReadWhole(kind) as CorrectClockCommand);
        }

        if (batch.Tables[at] is FloorTable)
        {
            return new ApplyResult { Error = new FloorApplier(batch).Apply(new CommandReader(bytes).ReadWhole(kind)) };
        }

        if (batch.Tables[at] is ClaimTable)
        {
            var command = UserIds.ScopeClaims(batch, principal, new CommandReader(bytes).ReadWhole(kind));
            CommitLabel = (command as CommitCommand)?.Label;
            return TransactionApplier.Apply(batch, command, index, principal);
        }

        if (batch.Tables[at] is PolicyTable)
        {
            return PolicyApplier.Apply(batch, bytes);
        }

        if (batch.Tables[at] is AuthTable auth)
        {
            batch.Replace(auth.Apply(new CommandReader(bytes).ReadWhole(kind) as AuthCommand, index, out var failure));
            return new ApplyResult { Error = failure, Index = index };
        }

        batch.Replace(batch.Tables[at].Apply(body, out var error));
        return new ApplyResult { Error = error };
    }

    private ApplyError Publish(MemberPublishCommand publish)
    {
        var attributes = new MemberAttributes(publish.MemberId, publish.Name, publish.ClientUrls);
        if (!batch.Members.TryPublish(attributes, batch.Limits, out var members))
        {
            return ApplyError.TooManyMembers;
        }

        batch.Replace(members);
        batch.HashEffect(publish.MemberId);
        batch.HashEffect(Encoding.UTF8.GetBytes(publish.Name));
        foreach (var url in publish.ClientUrls)
        {
            batch.HashEffect(Encoding.UTF8.GetBytes(url));
        }

        return ApplyError.None;
    }

    private ApplyResult CorrectClock(CorrectClockCommand? command)
    {
        if (command is not var (lastStampMs, nowMs))
        {
            return new ApplyResult { Error = ApplyError.Malformed };
        }

        if (lastStampMs == batch.LastStampMs && batch.Tables.Clock.HasReturned(lastStampMs, nowMs))
        {
            batch.Replace(batch.Tables.Clock.WithCap(batch.Revision.Value, nowMs));
            batch.LastStampMs = nowMs;
        }

        return default;
    }
}
