namespace Quorate.Mvcc;

/// <summary>Why an edit leaves a selected key unchanged.</summary>
internal enum SkipReason
{
    Leased,
    LeaseEnded,
    Purged,
    Membership,
}

/// <summary>A key that an edit skips, with the lease that is the cause, or 0.</summary>
internal sealed record EditSkip(ReadOnlyMemory<byte> Key, SkipReason Reason, long Lease = 0)
{
    private const int OverheadBytes = 128;

    /// <summary>The approximate size in memory.</summary>
    public long Bytes => OverheadBytes + Key.Length;

    /// <summary>The version that is the cause, if there is one, without its value.</summary>
    public KeyValue? Version { get; init; }

    /// <summary>The machine-readable reason, and a clause that explains it.</summary>
    public (string Code, string Message) Text => Reason switch
    {
        SkipReason.Leased => ("leased", $"it belongs to lease {Lease:x16}"),
        SkipReason.LeaseEnded => ("lease_ended", $"its lease {Lease:x16} has ended"),
        SkipReason.Purged => ("purged", "its history was purged"),
        _ => ("membership", "it belongs to an Orleans membership table"),
    };
}
