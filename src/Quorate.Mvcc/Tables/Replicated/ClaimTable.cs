using System.Buffers.Binary;
using System.Collections.Immutable;

namespace Quorate.Mvcc;

/// <summary>
/// The replicated claims of open transactions. A claim is either a pin, which protects a revision from compaction, or a
/// reservation, which protects keys from other writers. A transaction has at most one of each, and reservations never
/// overlap. Claims expire as leases do: the table has no clock, so the leader proposes their release.
/// </summary>
public sealed class ClaimTable : ReplicatedTable
{
    /// <summary>A table without pins or reservations.</summary>
    public static readonly ClaimTable Empty = new([], []);

    private readonly ImmutableArray<Claim> _pins;
    private readonly ImmutableArray<Claim> _reservations;

    private ClaimTable(ImmutableArray<Claim> pins, ImmutableArray<Claim> reservations)
    {
        _pins = pins;
        _reservations = reservations;
    }

    /// <summary>The compaction pins, followed by the key reservations.</summary>
    public IEnumerable<Claim> Claims => _pins.Concat(_reservations);

    /// <summary>
    /// The compaction pin with the lowest revision, which no compaction may pass; null if there is none.
    /// </summary>
    public ClaimCommand? OldestPin => _pins.MinBy(static pin => pin.Terms.Revision.Value)?.Terms;

    /// <summary>The lowest revision that an administrator has pinned, or <c>long.MaxValue</c>.</summary>
    internal long AdminPinRevision => _pins.Aggregate(
        long.MaxValue, static (lowest, pin) => pin.IsByAdmin ? Math.Min(lowest, pin.Terms.Revision.Value) : lowest);

    /// <inheritdoc/>
    internal override string Name => "claims";

    /// <inheritdoc/>
    internal override uint Level => 3;

    /// <inheritdoc/>
    internal override int Rows => _pins.Length + _reservations.Length;

    /// <inheritdoc/>
    internal override int RowLength(int row) => sizeof(ulong) + CommandWriter.BodyLength(At(row).Terms);

    /// <inheritdoc/>
    internal override void WriteRow(int row, Span<byte> target)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(target, At(row).GrantedAt);
        new CommandWriter(target[sizeof(ulong)..]).WriteBody(At(row).Terms);
    }

    /// <inheritdoc/>
    internal override ReplicatedTable WithRow(ReadOnlySpan<byte> row, in StateLimits limits)
    {
        Require(row.Length > sizeof(ulong), "has rows with all fields");
        var terms = new CommandReader(row[sizeof(ulong)..].ToArray()).ReadWhole(CommandFormat.Claim) as ClaimCommand;
        Require(terms is not null, "has rows that are claims");
        Grant(new Claim(terms!, BinaryPrimitives.ReadUInt64LittleEndian(row)), out var table);
        Require(table.Rows == Rows + 1, "has claims that can stand beside each other");
        return table;
    }

    /// <summary>
    /// Whether commands of this kind belong to this table: commit, claim and release. They also need access to the
    /// store's keys, so <see cref="TransactionApplier"/> applies them.
    /// </summary>
    internal override bool Applies(byte kind) =>
        kind is CommandFormat.Commit or CommandFormat.Claim or CommandFormat.Release;

    /// <summary>Whether a transaction other than <paramref name="writer"/> has reserved a key of a span.</summary>
    internal bool IsReserved(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd, ulong writer = 0)
    {
        foreach (var (terms, _) in _reservations)
        {
            if (terms.TransactionId == writer)
            {
                continue;
            }

            for (var i = 0; i < terms.Spans.Count; i++)
            {
                if (terms.Spans[i].Overlaps(key, rangeEnd))
                {
                    return true;
                }
            }
        }

        return false;
    }

    /// <summary>
    /// Whether another transaction has reserved a key in any of the spans. They are sorted first, since a commit may
    /// have tens of thousands.
    /// </summary>
    internal bool IsAnyReserved(IEnumerable<KeySpan> spans, ulong writer) => !_reservations.IsEmpty
        && _reservations.Where(claim => claim.Terms.TransactionId != writer)
            .SelectMany(static claim => claim.Terms.Spans).Any(new SpanSet(spans).Overlaps);

    /// <summary>The pins that prevent a compaction to the given revision.</summary>
    internal IEnumerable<Claim> PinsBelow(long revision) => _pins.Where(pin => pin.Terms.Revision.Value < revision);

    /// <summary>The spans that a transaction has reserved.</summary>
    internal IReadOnlyList<KeySpan> ReservedBy(ulong transactionId) =>
        _reservations.FirstOrDefault(claim => claim.Terms.TransactionId == transactionId)?.Terms.Spans ?? [];

    /// <summary>
    /// Adds a compaction pin or key reservation, replacing the transaction's existing one of that kind.
    /// </summary>
    internal ApplyError Grant(Claim claim, out ClaimTable table)
    {
        table = this;
        var terms = claim.Terms;
        var claims = terms.IsPin ? _pins : _reservations;
        var max = terms.IsPin ? TransactionLimits.PinsMax : TransactionLimits.ReservationsMax;
        if (IsAnyReserved(terms.Spans, terms.TransactionId))
        {
            return ApplyError.Reserved;
        }

        var before = claims.FirstOrDefault(other => other.Terms.TransactionId == terms.TransactionId);
        if (before is null && claims.Length == max)
        {
            return ApplyError.TooManyClaims;
        }

        // Repeating a reservation must not extend the time for which it blocks writers.
        if (before is not null && !terms.IsPin)
        {
            claim = before with { Terms = terms with { TimeToLiveMs = before.Terms.TimeToLiveMs } };
        }

        claims = before is null ? claims.Add(claim) : claims.Replace(before, claim);
        table = terms.IsPin ? new ClaimTable(claims, _reservations) : new ClaimTable(_pins, claims);
        return ApplyError.None;
    }

    /// <summary>Returns the table without the released compaction pins and key reservations.</summary>
    internal ClaimTable Without(ReleaseCommand release)
    {
        return new ClaimTable(_pins.RemoveAll(IsNamed), _reservations.RemoveAll(IsNamed));

        bool IsNamed(Claim claim) => claim.Terms.TransactionId == release.TransactionId
            && (release.GrantedAt == 0 || release.GrantedAt == claim.GrantedAt);
    }

    private Claim At(int row) => row < _pins.Length ? _pins[row] : _reservations[row - _pins.Length];
}
