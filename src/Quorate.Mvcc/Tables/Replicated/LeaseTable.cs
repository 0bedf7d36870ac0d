using System.Buffers.Binary;
using System.Collections.Immutable;

namespace Quorate.Mvcc;

/// <summary>A lease. Its keys are deleted when it is revoked, or is not renewed in time.</summary>
/// <param name="Id">Its id; not 0.</param>
/// <param name="TimeToLive">How long it lives without being renewed, in seconds; at least 1.</param>
/// <param name="RenewedAt">
/// The log index of the lease's grant or last renewal. The TTL counts from when that entry was applied.
/// </param>
public readonly record struct Lease(long Id, long TimeToLive, ulong RenewedAt)
{
    /// <summary>
    /// The store's revision when the lease was granted, or 0 if unknown. Lease ids can be reused: a key version with
    /// this id that was written at or before this revision belonged to an earlier lease.
    /// Equality ignores this property, because users cannot set it.
    /// </summary>
    internal long GrantRevision { get; init; }

    /// <inheritdoc/>
    public bool Equals(Lease other) => (Id, TimeToLive, RenewedAt) == (other.Id, other.TimeToLive, other.RenewedAt);

    /// <inheritdoc/>
    public override int GetHashCode() => unchecked((int)(Id ^ (Id >> 32)));
}

/// <summary>
/// The replicated leases. The table has no clock; the leader proposes each expiry. The proposal names the last renewal
/// that the leader knows of, and has no effect if the lease has been renewed since.
/// See docs/adr/0014-leases-are-renewed-through-the-log.md.
/// </summary>
public sealed class LeaseTable : ReplicatedTable
{
    /// <summary>The size that a lease counts toward the quota, as in etcd.</summary>
    internal const long QuotaBytesPerLease = 64;

    /// <summary>A table without leases.</summary>
    public static readonly LeaseTable Empty = new([]);

    /// <summary>The lowest cluster feature level at which one log entry can renew several leases.</summary>
    internal const uint BatchLevel = 4;

    private const int RowBytes = 3 * sizeof(long);

    private static readonly Comparer<Lease> ById =
        Comparer<Lease>.Create(static (one, other) => one.Id.CompareTo(other.Id));

    private readonly ImmutableList<Lease> _leases;

    private LeaseTable(ImmutableList<Lease> leases) => _leases = leases;

    /// <summary>The leases, by ascending id.</summary>
    public IReadOnlyList<Lease> Leases => _leases;

    /// <inheritdoc/>
    internal override string Name => "leases";

    /// <inheritdoc/>
    internal override uint Level => 2;

    /// <inheritdoc/>
    internal override int Rows => _leases.Count;

    /// <summary>Finds a lease by its id.</summary>
    public bool TryGet(long id, out Lease lease)
    {
        var at = _leases.BinarySearch(new Lease(id, 0, 0), ById);
        lease = at < 0 ? new Lease(id, 0, 0) : _leases[at];
        return at >= 0;
    }

    /// <summary>How many leases have a lower id.</summary>
    internal int CountBefore(long id)
    {
        var at = _leases.BinarySearch(new Lease(id, 0, 0), ById);
        return at < 0 ? ~at : at;
    }

    /// <inheritdoc/>
    internal override int RowLength(int row) => RowBytes + (_leases[row].GrantRevision == 0 ? 0 : sizeof(long));

    /// <inheritdoc/>
    internal override void WriteRow(int row, Span<byte> target)
    {
        var lease = _leases[row];
        BinaryPrimitives.WriteInt64LittleEndian(target, lease.Id);
        BinaryPrimitives.WriteInt64LittleEndian(target[sizeof(long)..], lease.TimeToLive);
        BinaryPrimitives.WriteUInt64LittleEndian(target[(2 * sizeof(long))..], lease.RenewedAt);
        if (lease.GrantRevision != 0)
        {
            BinaryPrimitives.WriteInt64LittleEndian(target[RowBytes..], lease.GrantRevision);
        }
    }

    /// <inheritdoc/>
    internal override ReplicatedTable WithRow(ReadOnlySpan<byte> row, in StateLimits limits)
    {
        var grantRevision =
            row.Length == RowBytes + sizeof(long) ? BinaryPrimitives.ReadInt64LittleEndian(row[RowBytes..]) : 0;
        Require(row.Length == RowBytes || grantRevision > 0, "has rows of 24 bytes, and an optional revision");
        var lease = new Lease(
            BinaryPrimitives.ReadInt64LittleEndian(row),
            BinaryPrimitives.ReadInt64LittleEndian(row[sizeof(long)..]),
            BinaryPrimitives.ReadUInt64LittleEndian(row[(2 * sizeof(long))..]));
        Require(lease is { Id: not 0, TimeToLive: > 0 }, "has leases with an id and a time to live");
        Require(_leases.IsEmpty || _leases[^1].Id < lease.Id, "has its leases by ascending id");
        return With(lease with { GrantRevision = grantRevision });
    }

    /// <summary>
    /// Whether a command kind belongs to this table. <see cref="LeaseApplier"/> executes these commands on the table's
    /// behalf, because they can also change keys.
    /// </summary>
    internal override bool Applies(byte kind) => kind is CommandFormat.LeaseGrant or CommandFormat.LeaseRenew
        or CommandFormat.LeaseRevoke or CommandFormat.LeaseRenewBatch;

    /// <inheritdoc/>
    internal override uint LevelOf(byte kind) => kind == CommandFormat.LeaseRenewBatch ? BatchLevel : Level;

    /// <summary>The table with a lease added, or replacing the one with its id.</summary>
    internal LeaseTable With(Lease lease)
    {
        var at = _leases.BinarySearch(lease, ById);
        return at < 0 ? new(_leases.Insert(~at, lease)) : new(_leases.SetItem(at, lease));
    }

    /// <summary>Returns a copy of the table without the given lease, which must exist.</summary>
    internal LeaseTable Without(Lease lease) => new(_leases.RemoveAt(_leases.BinarySearch(lease, ById)));

    /// <summary>Returns a copy of the table in which the given leases are renewed. Unknown ids are skipped.</summary>
    /// <param name="ids">The ids of the leases to renew.</param>
    /// <param name="index">The log index of the entry that renews them.</param>
    /// <param name="renewed">Receives each renewed lease, at the same position as its id.</param>
    internal LeaseTable Renew(IReadOnlyList<long> ids, ulong index, Span<Lease> renewed)
    {
        var leases = _leases.ToBuilder();
        for (var i = 0; i < ids.Count; i++)
        {
            var at = leases.BinarySearch(new Lease(ids[i], 0, 0), ById);
            if (at >= 0)
            {
                leases[at] = renewed[i] = leases[at] with { RenewedAt = index };
            }
        }

        return new LeaseTable(leases.ToImmutable());
    }
}
