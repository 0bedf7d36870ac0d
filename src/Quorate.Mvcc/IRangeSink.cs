namespace Quorate.Mvcc;

/// <summary>Takes what a range read finds, one by one, in the order asked for.</summary>
public interface IRangeSink
{
    /// <summary>What the sink needs of each value. Reading one may wait for the disk.</summary>
    internal ValueUse Values => ValueUse.Bytes;

    /// <summary>
    /// Takes one version. False when there is no room for it: the read ends before it, and its result's cursor leads
    /// back to it.
    /// </summary>
    bool TryTake(in StoredKeyValue kv);
}

/// <summary>What an <see cref="IRangeSink"/> needs of each value.</summary>
internal enum ValueUse
{
    /// <summary>The value itself.</summary>
    Bytes,

    /// <summary>Only its length, in <see cref="StoredKeyValue.UnreadLength"/>.</summary>
    Length,

    /// <summary>Only whether it is cold: <see cref="StoredKeyValue.UnreadLength"/> is 0 unless it is.</summary>
    Prefetch,

    /// <summary>Nothing.</summary>
    None,
}
