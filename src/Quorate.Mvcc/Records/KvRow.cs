using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace Quorate.Mvcc;

/// <summary>One version of one key as a snapshot has it; see docs/format/state.md.</summary>
internal readonly ref struct KvRow
{
    public long ModRevision { get; init; }

    public uint SubRevision { get; init; }

    public bool IsTombstone { get; init; }

    /// <inheritdoc cref="Record.EndsRevision"/>
    public bool EndsRevision { get; init; }

    public long CreateRevision { get; init; }

    public long Version { get; init; }

    public long Lease { get; init; }

    public ReadOnlySpan<byte> Key { get; init; }

    public ReadOnlySpan<byte> Value { get; init; }

    public Stamp Stamp { get; init; }

    /// <summary>The encoded length without the value.</summary>
    public int HeadLength => StateFormat.KvFixedBytes + Key.Length + Stamp.Length;

    public KeyLifetime Lifetime => new(CreateRevision, Version, Lease);

    /// <summary>Converts a record to its snapshot form, leaving out when and by whom it was written.</summary>
    public static unsafe KvRow Of(Record* record, ReadOnlySpan<byte> value) =>
        Of(Record.Show(record, value), record->SubRevision, record->IsTombstone) with
        {
            EndsRevision = record->EndsRevision,
        };

    public static KvRow Of(StoredKeyValue kv, uint subRevision, bool isTombstone) => new()
    {
        ModRevision = kv.ModRevision.Value,
        SubRevision = subRevision,
        IsTombstone = isTombstone,
        CreateRevision = kv.CreateRevision.Value,
        Version = kv.Version,
        Lease = kv.Lease,
        Key = kv.Key,
        Value = kv.Value,
    };

    /// <summary>The length of the key, from the fixed fields of an encoded row.</summary>
    public static uint KeyLengthOf(ReadOnlySpan<byte> row) => BinaryPrimitives.ReadUInt32LittleEndian(row[37..]);

    /// <summary>
    /// Whether the bytes contain all fields of a row up to its value, so that the row can be decoded.
    /// </summary>
    public static bool HasHead(ReadOnlySpan<byte> row) =>
        row.Length >= StateFormat.KvFixedBytes && KeyLengthOf(row) <= row.Length - StateFormat.KvFixedBytes
        && ((row[12] & StateFormat.StampFlag) == 0 || Read(row).Stamp.IsKnown);

    /// <summary>Decodes a row. All bytes after the key, time and author are its value.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static KvRow Read(ReadOnlySpan<byte> row)
    {
        var keyLength = (int)KeyLengthOf(row);
        var rest = row[(StateFormat.KvFixedBytes + keyLength)..];
        var stamp = (row[12] & StateFormat.StampFlag) == 0 ? default : Stamp.Read(rest);
        return new KvRow
        {
            ModRevision = BinaryPrimitives.ReadInt64LittleEndian(row),
            SubRevision = BinaryPrimitives.ReadUInt32LittleEndian(row[8..]),
            IsTombstone = (row[12] & ~(StateFormat.StampFlag | StateFormat.EndFlag)) == StateFormat.TombstoneFlag,
            EndsRevision = (row[12] & StateFormat.EndFlag) != 0,
            CreateRevision = BinaryPrimitives.ReadInt64LittleEndian(row[13..]),
            Version = BinaryPrimitives.ReadInt64LittleEndian(row[21..]),
            Lease = BinaryPrimitives.ReadInt64LittleEndian(row[29..]),
            Key = row.Slice(StateFormat.KvFixedBytes, keyLength),
            Stamp = stamp,
            Value = rest[stamp.Length..],
        };
    }

    /// <summary>Encodes everything but the value.</summary>
    public void WriteWithoutValue(Span<byte> target)
    {
        BinaryPrimitives.WriteInt64LittleEndian(target, ModRevision);
        BinaryPrimitives.WriteUInt32LittleEndian(target[8..], SubRevision);
        var flags = IsTombstone ? StateFormat.TombstoneFlag : 0;
        if (Stamp.IsKnown)
        {
            // Only a version with a stamp (a time and an author) is ever marked as the last of its revision.
            flags |= StateFormat.StampFlag | (EndsRevision ? StateFormat.EndFlag : 0);
        }

        target[12] = (byte)flags;
        BinaryPrimitives.WriteInt64LittleEndian(target[13..], CreateRevision);
        BinaryPrimitives.WriteInt64LittleEndian(target[21..], Version);
        BinaryPrimitives.WriteInt64LittleEndian(target[29..], Lease);
        BinaryPrimitives.WriteInt32LittleEndian(target[37..], Key.Length);
        Key.CopyTo(target[StateFormat.KvFixedBytes..]);
        Stamp.Write(target[(StateFormat.KvFixedBytes + Key.Length)..]);
    }
}

/// <summary>Receives the versions of a snapshot, in revision order.</summary>
internal interface IVersionSink
{
    /// <summary>Accepts one version. Its bytes are valid only during the call.</summary>
    void Add(in KvRow row);
}
