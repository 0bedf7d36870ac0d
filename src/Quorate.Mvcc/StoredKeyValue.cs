namespace Quorate.Mvcc;

/// <summary>One version of one key where it lies; its bytes last no longer than the call that shows it.</summary>
public readonly ref struct StoredKeyValue
{
    /// <summary>The key.</summary>
    public ReadOnlySpan<byte> Key { get; init; }

    /// <summary>The value; empty where only keys were asked for.</summary>
    public ReadOnlySpan<byte> Value { get; init; }

    /// <summary>The revision in which this life of the key began.</summary>
    public Revision CreateRevision { get; init; }

    /// <summary>The revision of this version.</summary>
    public Revision ModRevision { get; init; }

    /// <summary>1 at creation, one more with each put; begins anew after a delete.</summary>
    public long Version { get; init; }

    /// <summary>The lease the key hangs on; 0 is none.</summary>
    public long Lease { get; init; }

    /// <summary>The length of a value that was left out; see <see cref="ValueUse"/>.</summary>
    internal int UnreadLength { get; init; }

    /// <summary>Shows a copy as if it lay in the store.</summary>
    public static StoredKeyValue Of(in KeyValue copy) => new()
    {
        Key = copy.Key.Span,
        Value = copy.Value.Span,
        CreateRevision = copy.CreateRevision,
        ModRevision = copy.ModRevision,
        Version = copy.Version,
        Lease = copy.Lease,
    };

    /// <summary>A copy that lasts.</summary>
    public KeyValue ToKeyValue()
    {
        var bytes = new byte[Key.Length + Value.Length];
        Key.CopyTo(bytes);
        Value.CopyTo(bytes.AsSpan(Key.Length));
        return new KeyValue
        {
            Key = bytes.AsMemory(0, Key.Length),
            Value = bytes.AsMemory(Key.Length),
            CreateRevision = CreateRevision,
            ModRevision = ModRevision,
            Version = Version,
            Lease = Lease,
        };
    }
}
