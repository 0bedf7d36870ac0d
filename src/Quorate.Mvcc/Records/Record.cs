using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Quorate.Mvcc;

/// <summary>
/// The header of one version of a key in memory. It is followed by the key, the value (unless it is in a segment file),
/// padding to a multiple of 8 bytes, an optional <see cref="Lifetime"/>, and the author's name (unless interned).
/// Once a record is visible to readers, only its references to other versions change. Writing a newer version sets
/// <see cref="Successor"/> and <see cref="SupersededAt"/>. The compactor updates <see cref="Previous"/> and
/// <see cref="Successor"/>. Each update is one aligned 8-byte store. These fields are never written to a file.
/// </summary>
[StructLayout(LayoutKind.Sequential)]
internal unsafe struct Record
{
    public const int HeadBytes = 72;
    public const int LifetimeBytesMax = 3 * sizeof(long);
    public const int Alignment = PackedStamp.Alignment;

    // The overhead counted for each version. Quotas depend on it, so it must be the same in every release.
    private const int CostPerVersion = 80;
    private const uint TombstoneFlag = 1u << 31;
    private const uint LifetimeFlag = 1u << 30;
    private const uint LeaseFlag = 1u << 29;
    private const uint EndFlag = 1u << 28;

    /// <summary>The position of the key's previous version; 0 if there is none or it is compacted.</summary>
    public ulong Previous;

    /// <summary>Position of the key's version after this one; 0 is none. Used by the writer only.</summary>
    public ulong Successor;

    /// <summary>Revision of the version after this one; 0 while this is the newest.</summary>
    public long SupersededAt;

    /// <summary>The revision that wrote this version.</summary>
    public long ModRevision;

    /// <summary>
    /// The cumulative size of all key versions that had become obsolete by the time this record was written. A
    /// compaction at this record's revision leaves none of those versions.
    /// </summary>
    public long OutdatedBytes;

    /// <summary>
    /// Identifies this version's value in the <see cref="SegmentSet"/>, which manages the value files; 0 if the value
    /// is stored inline after the key. Later revisions have higher numbers. A number is valid only within the state
    /// machine that assigned it.
    /// </summary>
    public long Row;

    /// <summary>
    /// When and by whom this version was written. Read it through <see cref="StoreRoot.StampOf"/>, which corrects the
    /// time for clock jumps.
    /// </summary>
    public PackedStamp Stamp;

    /// <summary>The zero-based index of this change within its revision.</summary>
    public uint SubRevision;

    /// <summary>The length of the value in bytes.</summary>
    public int ValueLength;

    /// <summary>The CRC-32C of the value, if the value is stored in a segment rather than inline.</summary>
    public uint Checksum;

    private uint _keyLengthAndFlags;

    /// <summary>Creates a header with only the key and value lengths set.</summary>
    public Record(int keyLength, int valueLength)
    {
        if ((uint)keyLength >= EndFlag)
        {
            throw new ArgumentException("A key must be shorter than 256 MiB.", nameof(keyLength));
        }

        _keyLengthAndFlags = (uint)keyLength;
        ValueLength = valueLength;
    }

    /// <summary>The length of the key in bytes.</summary>
    public readonly int KeyLength => (int)(_keyLengthAndFlags & (EndFlag - 1));

    /// <summary>Whether this version records the deletion of the key.</summary>
    public bool IsTombstone
    {
        readonly get => (_keyLengthAndFlags & TombstoneFlag) != 0;
        set => _keyLengthAndFlags = value ? _keyLengthAndFlags | TombstoneFlag : _keyLengthAndFlags & ~TombstoneFlag;
    }

    /// <summary>
    /// Whether this is known to be the last change of its revision. If so, the revision has <c>SubRevision + 1</c>
    /// changes.
    /// </summary>
    public bool EndsRevision
    {
        readonly get => (_keyLengthAndFlags & EndFlag) != 0;
        set => _keyLengthAndFlags = value ? _keyLengthAndFlags | EndFlag : _keyLengthAndFlags & ~EndFlag;
    }

    /// <summary>The revision that created the key; 0 in a tombstone.</summary>
    public readonly long CreateRevision => Lifetime.CreateRevision;

    /// <summary>The number of puts since the key was created; 0 in a tombstone.</summary>
    public readonly long Version => Lifetime.Version;

    /// <summary>The lease; 0 is none.</summary>
    public readonly long Lease => Lifetime.Lease;

    /// <summary>
    /// The create revision, version and lease. They are implied, and not stored, for a tombstone and for the first
    /// version of a key without a lease.
    /// </summary>
    public readonly KeyLifetime Lifetime =>
        HasLifetime ? new KeyLifetime(StoredLifetime[0], StoredLifetime[1], HasLease ? StoredLifetime[2] : 0)
        : IsTombstone ? default
        : new KeyLifetime(ModRevision, Version: 1, Lease: 0);

    /// <summary>Bytes from this record to the next.</summary>
    public readonly int Bytes => BodyBytes + LifetimeBytes + Stamp.InlineBytes;

    /// <summary>
    /// The bytes used to store the create revision, version and lease. The lease field is omitted if there is no lease.
    /// </summary>
    public readonly int LifetimeBytes => (HasLifetime ? 2 * sizeof(long) : 0) + (HasLease ? sizeof(long) : 0);

    /// <summary>
    /// The bytes that this version counts toward the store's size, whether its value is inline or in a segment.
    /// </summary>
    public readonly int Cost => CostOf(KeyLength, ValueLength);

    private readonly bool HasLifetime => (_keyLengthAndFlags & LifetimeFlag) != 0;

    private readonly bool HasLease => (_keyLengthAndFlags & LeaseFlag) != 0;

    private readonly int BodyBytes => BytesOf(KeyLength, Row == 0 ? ValueLength : 0);

    private readonly long* StoredLifetime => (long*)((byte*)Unsafe.AsPointer(ref Unsafe.AsRef(in this)) + BodyBytes);

    /// <summary>The size of a record without the optional create revision, version and lease fields.</summary>
    public static int BytesOf(int keyLength, int inlineValueLength) =>
        checked(HeadBytes + keyLength + inlineValueLength + Alignment - 1) & -Alignment;

    /// <summary>The bytes that a version with these key and value lengths counts toward the store's size.</summary>
    public static int CostOf(int keyLength, int valueLength) =>
        checked(BytesOf(keyLength, valueLength) - HeadBytes + CostPerVersion);

    /// <summary>The key's bytes.</summary>
    public static ReadOnlySpan<byte> Key(Record* record) => new((byte*)record + HeadBytes, record->KeyLength);

    /// <summary>
    /// The value stored after the key; valid only if <see cref="Row"/> is 0. Most callers should use a
    /// <see cref="ValueReader"/>, which also reads values from segments.
    /// </summary>
    public static ReadOnlySpan<byte> InlineValue(Record* record) =>
        new((byte*)record + HeadBytes + record->KeyLength, record->ValueLength);

    /// <summary>
    /// The author's name, stored at the end of the record. Not valid if <see cref="Stamp"/> refers to an interned name.
    /// </summary>
    public static Span<byte> InlineAuthor(Record* record) =>
        new((byte*)record + record->BodyBytes + record->LifetimeBytes, record->Stamp.Name);

    /// <summary>
    /// Whether a version survives a compaction at <paramref name="compact"/>. Versions after that revision survive. So
    /// does each key's latest version as of that revision, unless it is a tombstone from an earlier revision.
    /// </summary>
    public static bool IsKept(Record* record, long compact)
    {
        if (record->ModRevision > compact)
        {
            return true;
        }

        var supersededAt = Volatile.Read(ref record->SupersededAt);
        return (supersededAt == 0 || supersededAt > compact)
            && !(record->IsTombstone && record->ModRevision < compact);
    }

    /// <summary>Combines a record with the given value, which may be empty, into a key-value for readers.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static StoredKeyValue Show(Record* record, ReadOnlySpan<byte> value) => new(record, value, unreadLength: 0);

    /// <summary>
    /// Appends the create revision, version and lease to the record. <see cref="LifetimeBytesMax"/> bytes must be free
    /// after it.
    /// </summary>
    public void Extend(in KeyLifetime lifetime)
    {
        *(KeyLifetime*)StoredLifetime = lifetime;
        _keyLengthAndFlags |= LifetimeFlag | (lifetime.Lease == 0 ? 0 : LeaseFlag);
    }
}

/// <summary>When a key was created, how often it has been written since, and its lease.</summary>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct KeyLifetime(long CreateRevision, long Version, long Lease);
