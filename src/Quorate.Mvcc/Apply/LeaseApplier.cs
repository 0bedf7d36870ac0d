using System.Buffers.Binary;

namespace Quorate.Mvcc;

/// <summary>Applies lease commands. Their format is in docs/format/commands.md.</summary>
internal static class LeaseApplier
{
    private const int IdBytes = sizeof(long);
    private const int PairBytes = 2 * sizeof(long);

    /// <summary>Applies the command at <paramref name="index"/> of the log.</summary>
    public static ApplyResult Apply(WriteBatch batch, byte kind, ReadOnlyMemory<byte> body, ulong index) =>
        kind is not (CommandFormat.LeaseRenewBatch or CommandFormat.LeaseCheckpoint)
            ? ApplyToOne(batch, kind, body.Span, index)
            : new CommandReader(body).ReadWhole(kind) switch
            {
                LeaseRenewBatchCommand renewals => RenewAll(batch, renewals, index),
                LeaseCheckpointCommand checkpoint => Checkpoint(batch, checkpoint, index),
                _ => new ApplyResult { Error = ApplyError.Malformed },
            };

    private static ApplyResult ApplyToOne(WriteBatch batch, byte kind, ReadOnlySpan<byte> body, ulong index)
    {
        // The body is a lease id. A grant adds the time to live, and a revoke adds the last known renewal.
        var expectedBytes = kind == CommandFormat.LeaseRenew ? IdBytes : PairBytes;
        if (body.Length != expectedBytes)
        {
            return new ApplyResult { Error = ApplyError.Malformed };
        }

        var id = BinaryPrimitives.ReadInt64LittleEndian(body);
        if (id == 0)
        {
            return new ApplyResult { Error = ApplyError.Malformed };
        }

        var exists = batch.Tables.Leases.TryGet(id, out var lease);
        return kind switch
        {
            CommandFormat.LeaseGrant => Grant(batch, exists, new Lease(id, ReadAfterId(body), index)),
            _ when !exists => new ApplyResult { Error = ApplyError.LeaseNotFound },
            CommandFormat.LeaseRenew => new ApplyResult { Lease = RenewAll(batch, new([id]), index).Renewed![0] },
            _ => Revoke(batch, lease, (ulong)ReadAfterId(body)),
        };
    }

    private static long ReadAfterId(ReadOnlySpan<byte> body) => BinaryPrimitives.ReadInt64LittleEndian(body[IdBytes..]);

    private static ApplyResult Grant(WriteBatch batch, bool exists, Lease lease)
    {
        if (lease.TimeToLive <= 0)
        {
            return new ApplyResult { Error = ApplyError.Malformed };
        }

        // A lease counts toward the quota, so the NOSPACE alarm blocks a grant as it does a put.
        if (batch.Tables.Alarms.StopsPuts)
        {
            return new ApplyResult { Error = ApplyError.NoSpace };
        }

        if (exists)
        {
            return new ApplyResult { Error = ApplyError.LeaseExists };
        }

        // Lease ids can be reused. GrantRevision distinguishes this lease's key versions from an earlier lease's. Below
        // this feature level, snapshots have no such field, so it stays 0.
        lease = lease with { GrantRevision = batch.FeatureLevel >= Stamp.FirstLevel ? batch.Revision.Value : 0 };
        batch.Replace(batch.Tables.Leases.With(lease));
        batch.LeaseChanges.Granted.Add(lease.Id);
        return new ApplyResult { Lease = lease };
    }

    private static ApplyResult RenewAll(WriteBatch batch, LeaseRenewBatchCommand renewals, ulong index)
    {
        var renewed = new Lease[renewals.Ids.Count];
        batch.Replace(batch.Tables.Leases.Renew(renewals.Ids, index, renewed));
        batch.LeaseChanges.Renewed += renewals.IsAfterOutage ? 0 : renewed.Count(static lease => lease.Id != 0);
        return new ApplyResult { Renewed = renewed };
    }

    // When the leader expires a lease, renewedAt is the last renewal that it knew of. If the lease has been renewed
    // since then, it is not revoked.
    private static ApplyResult Revoke(WriteBatch batch, Lease lease, ulong renewedAt)
    {
        // A client's revoke has a renewedAt of 0, and always takes effect.
        if (renewedAt != 0 && renewedAt != lease.RenewedAt)
        {
            return default;
        }

        var deleted = batch.DeleteKeysOf(lease.Id);
        batch.Replace(batch.Tables.Leases.Without(lease));
        batch.LeaseChanges.Revoked++;
        batch.LeaseChanges.Expired += renewedAt == 0 ? 0 : 1;
        return new ApplyResult { Deleted = deleted };
    }

    // Applies a lease checkpoint, unless it was created before this log entry's term. Such a checkpoint may come from a
    // deposed leader, whose lease clock is unrelated to the new leader's.
    // batch.Applied is the previous entry. It has the same term as this entry, because a term always begins with a
    // no-op, never with a checkpoint.
    private static ApplyResult Checkpoint(WriteBatch batch, LeaseCheckpointCommand checkpoint, ulong index)
    {
        var table = batch.Tables.LeaseCheckpoints;
        if (checkpoint.Term == batch.Applied.Term && checkpoint.ClockMs >= table.ClockMs && checkpoint.Covers < index)
        {
            batch.Replace(table.With(checkpoint, index, batch.Tables.Leases));
        }

        return default;
    }
}
