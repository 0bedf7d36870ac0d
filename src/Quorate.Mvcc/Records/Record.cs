using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Quorate.Mvcc;

/// <summary>
/// The in-memory entry for one version of a key: this header, the key, the value unless a segment holds it, padding to
/// a multiple of 8, the <see cref="Lifetime"/> unless it is implied, and the author unless it is interned.
/// The version itself never changes once its batch is published.
/// Only its links to other versions do: a newer version sets <see cref="Successor"/> and
/// <see cref="SupersededAt"/>, and the compactor updates <see cref="Previous"/> and <see cref="Successor"/>, each with
/// one aligned 8-byte store. Links are never written to a file.
/// </summary>
[StructLayout(LayoutKind.Sequential)]
internal unsafe struct Record
{
    public const int HeadBytes = 72;
    public const int LifetimeBytesMax = 3 * sizeof(long);
    public const int Alignment = 8;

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
    /// A running total, taken when this record was written: the size of all versions that a compaction at this revision
    /// would discard.
    /// </summary>
    public long OutdatedBytes;

    /// <summary>
    /// The value's row number in the <see cref="SegmentSet"/>, or 0 if the value is stored inline after the key. Row
    /// numbers ascend with revisions, and are local to one state machine.
    /// </summary>
    public long Row;

    /// <summary>
    /// The stored time and author. Readers use <see cref="StoreRoot.StampOf"/>, which corrects for clock jumps.
    /// </summary>
    public PackedStamp Stamp;

    /// <summary>The place among the changes of its revision, from 0.</summary>
    public uint SubRevision;

    /// <summary>Bytes of the value.</summary>
    public int ValueLength;

    /// <summary>The CRC-32C of the value, if it has a <see cref="Row"/>.</summary>
    public uint Checksum;

    private uint _keyLengthAndFlags;

    /// <summary>Creates a header with only the key and value lengths set.</summary>
    public Record(int keyLength, int valueLength)
    {
        StoreInvariant.Holds((uint)keyLength < EndFlag, "a key is shorter than 256 MiB");
        (_keyLengthAndFlags, ValueLength) = ((uint)keyLength, valueLength);
    }

    /// <summary>Bytes of the key.</summary>
    public readonly int KeyLength => (int)(_keyLengthAndFlags & (EndFlag - 1));

    /// <summary>Whether the key was deleted here.</summary>
    public bool IsTombstone
    {
        readonly get => (_keyLengthAndFlags & TombstoneFlag) != 0;
        set => _keyLengthAndFlags = value ? _keyLengthAndFlags | TombstoneFlag : _keyLengthAndFlags & ~TombstoneFlag;
    }

    /// <summary>
    /// Whether this is known to be the last change of its revision. If so, its sub-revision gives the number of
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

    /// <summary>What the version adds to the size of the state, wherever its value is.</summary>
    public readonly int Cost => CostOf(KeyLength, ValueLength);

    private readonly bool HasLifetime => (_keyLengthAndFlags & LifetimeFlag) != 0;

    private readonly bool HasLease => (_keyLengthAndFlags & LeaseFlag) != 0;

    private readonly int BodyBytes => BytesOf(KeyLength, Row == 0 ? ValueLength : 0);

    private readonly long* StoredLifetime => (long*)((byte*)Unsafe.AsPointer(ref Unsafe.AsRef(in this)) + BodyBytes);

    /// <summary>The size of a record without the optional create revision, version and lease fields.</summary>
    public static int BytesOf(int keyLength, int inlineValueLength) =>
        checked(HeadBytes + keyLength + inlineValueLength + Alignment - 1) & -Alignment;

    /// <summary>What a version with such a key and value adds to the size of the state.</summary>
    public static int CostOf(int keyLength, int valueLength) =>
        checked(BytesOf(keyLength, valueLength) - HeadBytes + CostPerVersion);

    /// <summary>The key's bytes.</summary>
    public static ReadOnlySpan<byte> Key(Record* record) => new((byte*)record + HeadBytes, record->KeyLength);

    /// <summary>The value of a record without a <see cref="Row"/>. Use a <see cref="ValueReader"/> instead.</summary>
    public static ReadOnlySpan<byte> InlineValue(Record* record) =>
        new((byte*)record + HeadBytes + record->KeyLength, record->ValueLength);

    /// <summary>The author's name in a record whose <see cref="Stamp"/> is not interned.</summary>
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

    /// <summary>The version as a reader sees it, with the given value or none.</summary>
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
