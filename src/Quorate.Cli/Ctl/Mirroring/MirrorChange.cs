using Quorate.Client;

namespace Quorate.Cli.Ctl.Mirroring;

/// <summary>A put or a delete for the destination.</summary>
/// <param name="Key">The key in the destination.</param>
/// <param name="Source">The source's key and value; null for a delete.</param>
internal readonly record struct MirrorChange(Bytes Key, KeyValue? Source)
{
    private const int EncodingBytes = 32;

    /// <summary>An upper bound for the bytes that the change adds to a request.</summary>
    public int Size => Key.Length + (Source?.Value.Length ?? 0) + EncodingBytes;

    public bool IsLeased => Source is { Lease.Value: not 0 };

    /// <summary>Creates the operation. A key that has a lease in the source is attached to the given one.</summary>
    public Op ToOp(LeaseId lease) => Source is null
        ? new Op.Delete(Key)
        : new Op.Put(Key, Source.Value, IsLeased ? new PutOptions { Lease = lease } : null);
}
