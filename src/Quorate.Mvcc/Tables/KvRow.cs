namespace Quorate.Mvcc;

/// <summary>One version of one key as a snapshot has it; see docs/format/state.md.</summary>
internal readonly ref struct KvRow
{
    public long ModRevision { get; init; }

    public uint SubRevision { get; init; }

    public bool IsTombstone { get; init; }

    public long CreateRevision { get; init; }

    public long Version { get; init; }

    public long Lease { get; init; }

    public ReadOnlySpan<byte> Key { get; init; }

    public ReadOnlySpan<byte> Value { get; init; }

    public static unsafe KvRow Of(Record* record) => new()
    {
        ModRevision = record->ModRevision,
        SubRevision = record->SubRevision,
        IsTombstone = record->IsTombstone,
        CreateRevision = record->CreateRevision,
        Version = record->Version,
        Lease = record->Lease,
        Key = Record.Key(record),
        Value = Record.Value(record),
    };
}
