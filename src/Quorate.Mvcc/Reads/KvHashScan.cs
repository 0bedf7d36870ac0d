using System.Buffers.Binary;

namespace Quorate.Mvcc;

/// <summary>
/// Computes a <see cref="KvHash"/> in steps, from one pinned view. It hashes the same bytes as in etcd's key bucket, in
/// the same order:
/// <code>
/// "key" | each version: | revision u64 | '_' | sub-revision u64 | 't' if deleted | protobuf KeyValue |  big endian
/// </code>
/// A <see cref="StateImport.BumpMarker"/> is hashed among the versions as a revision without a value.
/// </summary>
public sealed class KvHashScan
{
    private const int KeyBytesMax = 18;
    private const int NumberBytesMax = 11;

    private readonly long _compact;
    private readonly long _revision;
    private readonly bool _dropsHistory;
    private readonly ValueReader _values;
    private uint _checksum = StateFormat.Checksum(0, "key"u8);
    private RecordScan _records;
    private long _marker;

    /// <param name="view">The view of the store whose keys and values are hashed.</param>
    /// <param name="revision">The last revision to hash. It must not be compacted or in the future.</param>
    internal KvHashScan(ReadView view, long revision)
    {
        _compact = view.CompactRevision.Value;
        _revision = revision;
        _values = ValueReader.ForScan(view.Root.Segments);
        _records = new RecordScan(view.Root.Records);
        _marker = view.Root.BumpMarker <= revision ? view.Root.BumpMarker : 0;

        // Match etcd, which leaves out of the hash the old versions that a compaction at this revision would drop. etcd
        // does so only if the store is not empty at this revision: it must hold a key, or the marker written by a
        // restore with --bump-revision.
        var anything = new RangeQuery(KeyRange.FromKey, KeyRange.FromKey) { Revision = revision, Limit = 1 };
        _dropsHistory = _marker > 0
            || (revision > 0 && view.Range(anything with { KeysOnly = true, NoCount = true }).Kvs.Count > 0);
    }

    /// <summary>The hash. It is final once <see cref="Step"/> has returned false.</summary>
    public KvHash Result => new(_checksum, new Revision(_compact), new Revision(_revision));

    /// <summary>Hashes about <paramref name="bytesMax"/> more bytes. Returns whether there are more.</summary>
    public unsafe bool Step(int bytesMax)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(bytesMax, 1);
        var read = 0L;
        while (read < bytesMax)
        {
            var record = _records.Next();
            if (_marker > 0 && (record is null || record->ModRevision >= _marker))
            {
                // etcd stores the marker of --bump-revision among its records, so hash it once, in revision order.
                HashRevision(_marker, subRevision: 0, isTombstone: false);
                _marker = 0;
            }

            if (record is null || record->ModRevision > _revision)
            {
                return false;
            }

            read += record->Cost;
            if (IsHashed(record))
            {
                Hash(record);
            }
        }

        return true;
    }

    private unsafe bool IsHashed(Record* record)
    {
        if (record->ModRevision > _compact)
        {
            return true;
        }

        // Never hash a tombstone at the compact revision, because only some etcd releases keep it.
        return !record->IsTombstone && Record.IsKept(record, _dropsHistory ? _revision : _compact);
    }

    private void HashRevision(long revision, long subRevision, bool isTombstone)
    {
        Span<byte> key = stackalloc byte[KeyBytesMax];
        BinaryPrimitives.WriteInt64BigEndian(key, revision);
        key[8] = (byte)'_';
        BinaryPrimitives.WriteInt64BigEndian(key[9..], subRevision);
        key[^1] = (byte)'t';
        Add(isTombstone ? key : key[..^1]);
    }

    private unsafe void Hash(Record* record)
    {
        HashRevision(record->ModRevision, record->SubRevision, record->IsTombstone);
        Bytes(tag: 0x0A, Record.Key(record));
        if (!record->IsTombstone)
        {
            Number(tag: 0x10, (ulong)record->CreateRevision);
            Number(tag: 0x18, (ulong)record->ModRevision);
            Number(tag: 0x20, (ulong)record->Version);
            Bytes(tag: 0x2A, _values.Read(record));
            Number(tag: 0x30, (ulong)record->Lease);
        }
    }

    // Protobuf omits fields that are zero or empty.
    private void Bytes(byte tag, ReadOnlySpan<byte> value)
    {
        Number(tag, (ulong)value.Length);
        Add(value);
    }

    private void Number(byte tag, ulong value)
    {
        if (value == 0)
        {
            return;
        }

        Span<byte> bytes = stackalloc byte[NumberBytesMax];
        var length = 0;
        bytes[length++] = tag;
        for (; value > 0x7F; value >>= 7)
        {
            bytes[length++] = (byte)(value | 0x80);
        }

        bytes[length++] = (byte)value;
        Add(bytes[..length]);
    }

    private void Add(ReadOnlySpan<byte> bytes) => _checksum = StateFormat.Checksum(_checksum, bytes);
}
