using System.Runtime.CompilerServices;

namespace Quorate.Mvcc;

/// <summary>One version of one key, not copied. Its bytes are valid only during the call that receives it.</summary>
public readonly ref struct StoredKeyValue
{
    /// <summary>
    /// Creates an instance from a stored record. Unlike an object initializer, this constructor needs no temporary copy
    /// of the struct.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal unsafe StoredKeyValue(Record* record, ReadOnlySpan<byte> value, int unreadLength)
    {
        var lifetime = record->Lifetime;
        Key = Record.Key(record);
        Value = value;
        CreateRevision = new Revision(lifetime.CreateRevision);
        ModRevision = new Revision(record->ModRevision);
        Version = lifetime.Version;
        Lease = lifetime.Lease;
        UnreadLength = unreadLength;
    }

    /// <summary>The key.</summary>
    public ReadOnlySpan<byte> Key { get; init; }

    /// <summary>The value; empty where only keys were asked for.</summary>
    public ReadOnlySpan<byte> Value { get; init; }

    /// <summary>The revision in which the key was last created.</summary>
    public Revision CreateRevision { get; init; }

    /// <summary>The revision of this version.</summary>
    public Revision ModRevision { get; init; }

    /// <summary>1 at creation, incremented by each put. A delete resets it.</summary>
    public long Version { get; init; }

    /// <summary>The lease that the key is attached to; 0 for none.</summary>
    public long Lease { get; init; }

    /// <summary>
    /// The stored value's length, if the read left <c>Value</c> empty instead of loading it. Callers use it to estimate
    /// the size or cost of a read. <see cref="ValueUse"/> determines when it is set.
    /// </summary>
    internal int UnreadLength { get; init; }

    /// <summary>Creates an instance that refers to the bytes of a <c>KeyValue</c> without copying them.</summary>
    public static StoredKeyValue Of(in KeyValue copy) => new()
    {
        Key = copy.Key.Span,
        Value = copy.Value.Span,
        CreateRevision = copy.CreateRevision,
        ModRevision = copy.ModRevision,
        Version = copy.Version,
        Lease = copy.Lease,
    };

    /// <summary>Makes a copy that the caller may keep.</summary>
    public KeyValue ToKeyValue() => CopyTo(new byte[Key.Length + Value.Length]);

    /// <summary>Returns a copy whose key and value are in the given memory.</summary>
    internal KeyValue CopyTo(Memory<byte> bytes)
    {
        Key.CopyTo(bytes.Span);
        Value.CopyTo(bytes.Span[Key.Length..]);
        return new KeyValue
        {
            Key = bytes[..Key.Length],
            Value = bytes.Slice(Key.Length, Value.Length),
            CreateRevision = CreateRevision,
            ModRevision = ModRevision,
            Version = Version,
            Lease = Lease,
        };
    }
}
