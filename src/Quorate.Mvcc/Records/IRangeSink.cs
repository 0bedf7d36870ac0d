namespace Quorate.Mvcc;

/// <summary>Receives the results of a range read one at a time, in the requested order.</summary>
public interface IRangeSink
{
    /// <summary>What the sink needs of each value. Asking for less than the bytes can save a disk read.</summary>
    internal ValueUse Values => ValueUse.Bytes;

    /// <summary>
    /// Receives one version. Returning false rejects it and stops the read; the result's cursor then resumes at that
    /// version.
    /// </summary>
    bool TryTake(in StoredKeyValue kv);

    /// <summary>Called now and then while a key filter drops many keys, so that a long scan can yield.</summary>
    internal void OnKeysSkipped()
    {
    }
}

/// <summary>What an <see cref="IRangeSink"/> needs of each value.</summary>
internal enum ValueUse
{
    /// <summary>The value itself.</summary>
    Bytes,

    /// <summary>Only the value's length, which is passed in <see cref="StoredKeyValue.UnreadLength"/>.</summary>
    Length,

    /// <summary>
    /// The sink only needs to know whether reading the value would wait for the disk.
    /// <see cref="StoredKeyValue.UnreadLength"/> is 0 if the read would not wait.
    /// </summary>
    Prefetch,

    /// <summary>The sink needs nothing of the value.</summary>
    None,
}
