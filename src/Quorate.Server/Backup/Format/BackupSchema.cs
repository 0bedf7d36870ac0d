using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Google.Protobuf;
using Quorate.Mvcc;
using Quorate.Storage;
using SavedLease = Quorate.Protocol.SavedLease;

namespace Quorate.Server;

/// <summary>The history for a backup, which a salvage or a merge does not take from a view.</summary>
/// <param name="Revision">The backup's revision.</param>
/// <param name="AppliedIndex">The index of the last log entry.</param>
/// <param name="Read">Returns a set's versions, oldest first, each with the length of its value.</param>
/// <param name="Stamps">The time and author of each revision.</param>
internal sealed record BackupSource(
    Revision Revision, ulong AppliedIndex, Func<VersionSet, IEnumerable<(KeyVersion, int)>> Read,
    IEnumerable<SavedStamp> Stamps);

/// <summary>
/// The layout of the state in the buckets of etcd's snapshot file; see docs/format/backup.md. A revision key is the
/// revision, '_', the sub-revision, and 't' for a deletion. Both numbers are 64-bit big-endian.
/// </summary>
internal static class BackupSchema
{
    public const string Keys = "key";
    public const string Leases = "lease";
    public const string Meta = "meta";

    public const string AppliedIndex = "consistent_index";
    public const string FinishedCompaction = "finishedCompactRev";
    public const string ScheduledCompaction = "scheduledCompactRev";

    private const int RevisionBytes = 17;
    private const byte Separator = (byte)'_';
    private const byte DeleteMark = (byte)'t';

    // etcd requires these buckets, so they are written empty. A restored cluster has other members, so neither members
    // nor their alarms are saved.
    private static readonly string[] EmptyBuckets = ["alarm", "cluster", "members", "members_removed"];

    /// <summary>Converts a view of the store to etcd's buckets. The view must stay open while they are read.</summary>
    /// <param name="view">The state.</param>
    /// <param name="isOutline">
    /// Whether to replace the values with placeholders of the same length, which avoids reading them from disk.
    /// </param>
    /// <param name="cancellationToken">Ends the enumerations.</param>
    public static BoltBucket[] BucketsOf(ReadView view, bool isOutline, CancellationToken cancellationToken)
    {
        var source = new BackupSource(
            view.Revision, view.Applied.Index, set => view.ScanVersions(withValues: !isOutline, set),
            StampList.Read(view));
        return BucketsOf(view, source, isOutline, cancellationToken);
    }

    /// <summary>Like the other overload, but takes only the tables from the view.</summary>
    public static BoltBucket[] BucketsOf(
        ReadView view, BackupSource source, bool isOutline, CancellationToken cancellationToken)
    {
        var keys = KeysOf(new(view.Root.BumpMarker), source.Read(VersionSet.Uncompacted), isOutline, cancellationToken);
        var retained = KeysOf(Revision.None, source.Read(VersionSet.Retained), isOutline, cancellationToken);
        var extras = BackupExtras.AreNeeded(view, source.Stamps)
            ? BackupExtras.BucketsOf(view, source.Revision, retained, source.Stamps, cancellationToken)
            : [];
        return [new(Keys, keys), .. TablesOf(view, source.AppliedIndex), .. extras];
    }

    /// <summary>Returns etcd's buckets other than <see cref="Keys"/>.</summary>
    public static BoltBucket[] TablesOf(ReadView view, ulong appliedIndex) =>
    [
        new(Leases, view.Leases.Leases.OrderBy(static lease => (ulong)lease.Id).Select(Encode)),
        new(Meta, MetaOf(view, appliedIndex)),
        .. BackupAuth.BucketsOf(view.Auth),
        .. EmptyBuckets.Select(static name => new BoltBucket(name, [])),
    ];

    /// <exception cref="InvalidDataException">The bytes are not a revision key.</exception>
    public static (Revision Revision, uint Sub) DecodeRevision(ReadOnlySpan<byte> key) =>
        key.Length >= RevisionBytes && key[sizeof(long)] == Separator && key[RevisionBytes..] is [] or [DeleteMark]
        && BinaryPrimitives.ReadInt64BigEndian(key) is var revision and >= 0
        && BinaryPrimitives.ReadUInt64BigEndian(key[(sizeof(long) + 1)..]) is var sub and <= uint.MaxValue
            ? (new Revision(revision), (uint)sub)
            : throw new InvalidDataException("it contains an invalid revision");

    /// <summary>
    /// Whether an entry of the key bucket is the empty marker that etcd's restore writes to raise the store's revision.
    /// </summary>
    public static bool IsBumpMarker(BoltEntry entry) => entry.Value.IsEmpty && entry.Key.Length == RevisionBytes;

    /// <summary>Decodes a version, whose key and value may refer to the entry's bytes.</summary>
    /// <exception cref="InvalidDataException">The entry is not a valid key version.</exception>
    public static KeyVersion DecodeVersion(BoltEntry entry)
    {
        var (revision, sub) = DecodeRevision(entry.Key.Span);
        return new KeyVersion(SavedVersion.Decode(entry, revision), sub, IsDelete: entry.Key.Length > RevisionBytes);
    }

    /// <summary>
    /// Decodes a lease from a backup. The lease gets its full TTL again, as if the restored cluster had renewed it at
    /// log index 1.
    /// </summary>
    /// <exception cref="InvalidDataException">The entry is not a valid lease.</exception>
    public static Lease DecodeLease(BoltEntry entry)
    {
        var saved = Parse(SavedLease.Parser, entry);
        return new Lease(saved.ID, saved.TTL, RenewedAt: 1);
    }

    /// <exception cref="InvalidDataException">The entry's value is not a valid protobuf message of type T.</exception>
    public static T Parse<T>(MessageParser<T> parser, BoltEntry entry)
        where T : IMessage<T>
    {
        try
        {
            return parser.ParseFrom(entry.Value.Span);
        }
        catch (InvalidProtocolBufferException fault)
        {
            throw new InvalidDataException($"the entry {Convert.ToHexString(entry.Key.Span)} is damaged", fault);
        }
    }

    /// <summary>
    /// Encodes versions for the key bucket, with the bump marker if it is not <c>None</c>. Each entry is valid until
    /// the next one is read.
    /// </summary>
    public static IEnumerable<BoltEntry> KeysOf(
        Revision marker, IEnumerable<(KeyVersion, int)> history, bool isOutline, CancellationToken cancellationToken)
    {
        var isMarkerDue = marker.Value > 0;
        var key = new byte[RevisionBytes + 1];
        key[RevisionBytes] = DeleteMark;
        var values = new ArrayBufferWriter<byte>();
        foreach (var (version, valueLength) in history)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (isMarkerDue && version.Kv.ModRevision >= marker)
            {
                isMarkerDue = false;
                yield return new BoltEntry(EncodeRevision(marker, sub: 0), default);
            }

            WriteRevision(key, version.Kv.ModRevision, version.SubRevision);
            yield return new BoltEntry(
                key.AsMemory(0, version.IsDelete ? key.Length : RevisionBytes),
                SavedVersion.Encode(version, valueLength, isOutline, values));
        }

        if (isMarkerDue)
        {
            yield return new BoltEntry(EncodeRevision(marker, sub: 0), default);
        }
    }

    // The storage version is omitted, so that every etcd release accepts the file. etcd rejects a version later than
    // its own.
    private static IEnumerable<BoltEntry> MetaOf(ReadView view, ulong appliedIndex)
    {
        yield return new BoltEntry(Encoding.ASCII.GetBytes(AppliedIndex), BigEndian((long)appliedIndex));
        if (view.CompactRevision != Revision.NeverCompacted)
        {
            var revision = EncodeRevision(view.CompactRevision, sub: 0);
            yield return new BoltEntry(Encoding.ASCII.GetBytes(FinishedCompaction), revision);
            yield return new BoltEntry(Encoding.ASCII.GetBytes(ScheduledCompaction), revision);
        }
    }

    private static BoltEntry Encode(Lease lease) =>
        new(BigEndian(lease.Id), new SavedLease { ID = lease.Id, TTL = lease.TimeToLive }.ToByteArray());

    private static byte[] EncodeRevision(Revision revision, uint sub)
    {
        var key = new byte[RevisionBytes];
        WriteRevision(key, revision, sub);
        return key;
    }

    private static void WriteRevision(Span<byte> key, Revision revision, uint sub)
    {
        BinaryPrimitives.WriteInt64BigEndian(key, revision.Value);
        key[sizeof(long)] = Separator;
        BinaryPrimitives.WriteInt64BigEndian(key[(sizeof(long) + 1)..], sub);
    }

    public static byte[] BigEndian(long number)
    {
        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, number);
        return bytes;
    }
}
