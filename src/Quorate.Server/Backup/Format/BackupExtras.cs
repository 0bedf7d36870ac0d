using System.Buffers.Binary;
using Quorate.Mvcc;
using Quorate.Storage;

namespace Quorate.Server;

/// <summary>
/// Quorate's additional buckets in a backup, which etcd ignores. They hold stamps (each revision's time and author),
/// policies, and the history that policies retain; see docs/format/backup.md.
/// </summary>
internal static class BackupExtras
{
    public const string Origin = "quorate";
    public const string History = "quorate-history";
    public const string Leases = "quorate-leases";
    public const string Stamps = "quorate-stamps";

    private const int StampsPerEntry = 64;
    private const int StampOffset = sizeof(long) + sizeof(uint);

    private static ReadOnlySpan<byte> VersionKey => "1"u8;

    /// <summary>Whether a view has state that etcd's buckets cannot hold.</summary>
    public static bool AreNeeded(ReadView view, IEnumerable<SavedStamp> stamps) =>
        TablesOf(view).Any(static table => table.Rows > 0)
        || (view.Root.FeatureLevel >= Stamp.FirstLevel && stamps.Any(static one => !one.Stamp.IsEmpty));

    /// <summary>Returns the additional buckets for a view.</summary>
    /// <param name="view">The state.</param>
    /// <param name="revision">The backup's revision.</param>
    /// <param name="history">The entries of the compacted versions that only a retention policy keeps.</param>
    /// <param name="stamps">The time and author of each revision.</param>
    /// <param name="cancellationToken">Ends the enumerations.</param>
    public static BoltBucket[] BucketsOf(
        ReadView view, Revision revision, IEnumerable<BoltEntry> history, IEnumerable<SavedStamp> stamps,
        CancellationToken cancellationToken)
    {
        stamps = stamps.Where(static one => !one.Stamp.IsEmpty);
        byte[] origin =
            [.. BackupSchema.BigEndian(revision.Value), .. BackupSchema.BigEndian(view.CompactRevision.Value)];
        return
        [
            new(Origin, [new BoltEntry(VersionKey.ToArray(), origin)]),
            new(History, view.Root.Floors.IsUniform ? [] : history),
            new(Leases, view.Leases.Leases.OrderBy(static lease => (ulong)lease.Id).Select(static lease =>
                new BoltEntry(BackupSchema.BigEndian(lease.Id), BackupSchema.BigEndian(lease.GrantRevision)))),
            new(Stamps, stamps.Chunk(StampsPerEntry).Select(run => EncodeStamps(run, cancellationToken))),
            .. TablesOf(view).Select(BucketOf),
        ];
    }

    public static BoltBucket BucketOf(ReplicatedTable table) => new(NameOf(table), EncodeRows(table));

    /// <summary>
    /// Whether Quorate's additional buckets are outdated. That happens if etcd has run on a Quorate backup and has
    /// written or compacted keys, because etcd does not update those buckets.
    /// </summary>
    public static bool AreStale(BoltEntry origin, Revision revision, Revision compact) =>
        revision.Value > RevisionOf(origin)
        || compact.Value != BinaryPrimitives.ReadInt64BigEndian(origin.Value.Span[sizeof(long)..]);

    /// <summary>The revision at which the additional buckets were written.</summary>
    public static long RevisionOf(BoltEntry origin) =>
        origin.Key.Span.SequenceEqual(VersionKey) && origin.Value.Length == 2 * sizeof(long)
            ? BinaryPrimitives.ReadInt64BigEndian(origin.Value.Span)
            : throw new InvalidDataException($"its bucket '{Origin}' is damaged, or from a newer version of Quorate");

    /// <exception cref="StateFormatException">A row is invalid.</exception>
    public static T DecodeTable<T>(T empty, Func<string, IEnumerable<BoltEntry>> entriesOf)
        where T : ReplicatedTable => entriesOf(NameOf(empty))
        .Aggregate(empty, static (table, entry) => (T)table.WithRow(entry.Value.Span, StateLimits.Default));

    /// <summary>Sets each lease's grant revision from the backup.</summary>
    public static Lease[] AddGrants(IEnumerable<Lease> leases, IEnumerable<BoltEntry> entries, Revision newest)
    {
        var grants = new Dictionary<long, long>();
        foreach (var entry in entries)
        {
            if (!BinaryPrimitives.TryReadInt64BigEndian(entry.Key.Span, out var id)
                || !BinaryPrimitives.TryReadInt64BigEndian(entry.Value.Span, out var revision) || revision < 0)
            {
                throw new InvalidDataException($"its bucket '{Leases}' is damaged");
            }

            // If the lease was granted after the revision being restored, record its grant revision as unknown (0). The
            // restored cluster will reuse the later revision numbers for other writes.
            grants[id] = revision <= newest.Value ? revision : 0;
        }

        return [.. leases.Select(lease => lease with { GrantRevision = grants.GetValueOrDefault(lease.Id) })];
    }

    /// <summary>
    /// Decodes each revision's time and author. Times are adjusted so that they never decrease, because a salvaged data
    /// directory may have them out of order.
    /// </summary>
    /// <param name="entries">The bucket's entries.</param>
    /// <param name="clock">Corrections that were made after some of the entries had been written.</param>
    public static IEnumerable<SavedStamp> DecodeStamps(IEnumerable<BoltEntry> entries, ClockTable clock)
    {
        var (last, unixMs) = (0L, 0L);
        foreach (var entry in entries)
        {
            for (var rest = entry.Value; !rest.IsEmpty;)
            {
                if (!BinaryPrimitives.TryReadInt64BigEndian(rest.Span, out var revision) || revision <= last
                    || rest.Length < StampOffset
                    || Stamp.Read(rest.Span[StampOffset..]) is not { IsKnown: true } stamp)
                {
                    throw new InvalidDataException($"the time and author after revision {last} are damaged");
                }

                (last, unixMs) = (revision, Math.Max(unixMs, clock.Cap(revision, stamp.UnixMs)));
                var changes = BinaryPrimitives.ReadUInt32BigEndian(rest.Span[sizeof(long)..]);
                rest = rest[(StampOffset + stamp.Length)..];
                yield return new SavedStamp(revision, changes, stamp.At(unixMs).ToBytes());
            }
        }
    }

    /// <summary>Merges the entries of two buckets in key order.</summary>
    public static IEnumerable<BoltEntry> Merge(IEnumerable<BoltEntry> first, IEnumerable<BoltEntry> second)
    {
        using var left = first.GetEnumerator();
        using var right = second.GetEnumerator();
        for (var (hasLeft, hasRight) = (left.MoveNext(), right.MoveNext()); hasLeft || hasRight;)
        {
            var isLeft = !hasRight || (hasLeft && KeyRange.Order.Compare(left.Current.Key, right.Current.Key) < 0);
            yield return isLeft ? left.Current : right.Current;
            (hasLeft, hasRight) = isLeft ? (left.MoveNext(), hasRight) : (hasLeft, right.MoveNext());
        }
    }

    private static ReplicatedTable[] TablesOf(ReadView view) =>
        [view.Root.Tables.Policies, CapFloors(view.Root.Tables, view.CompactRevision)];

    // Returns the table of each key range's compact revision, with its timestamps corrected for clock jumps. They
    // cannot be corrected after a restore, because the backup omits the table of clock corrections.
    private static FloorTable CapFloors(ReplicatedTables tables, Revision compact) => tables.Floors.WithRanges(
        tables.Floors.Ranges.Select(range => range with { UnixMs = tables.Clock.Cap(range.Floor, range.UnixMs) }),
        tables.Floors.LastCompaction(compact), compact);

    private static string NameOf(ReplicatedTable table) => $"{Origin}-{table.Name}";

    private static IEnumerable<BoltEntry> EncodeRows(ReplicatedTable table)
    {
        for (var at = 0; at < table.Rows; at++)
        {
            var row = new byte[table.RowLength(at)];
            table.WriteRow(at, row);
            yield return new BoltEntry(BackupSchema.BigEndian(at), row);
        }
    }

    private static BoltEntry EncodeStamps(SavedStamp[] run, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var value = new byte[run.Sum(static one => StampOffset + one.Stamp.Length)];
        var rest = value.AsSpan();
        foreach (var (revision, changes, stamp) in run)
        {
            BinaryPrimitives.WriteInt64BigEndian(rest, revision);
            BinaryPrimitives.WriteUInt32BigEndian(rest[sizeof(long)..], changes);
            stamp.Span.CopyTo(rest[StampOffset..]);
            rest = rest[(StampOffset + stamp.Length)..];
        }

        return new BoltEntry(value.AsMemory(0, sizeof(long)), value);
    }
}
