namespace Quorate.Mvcc;

/// <summary>One change of one key, not copied. Its bytes are valid only during the call that receives it.</summary>
public readonly ref struct StoredChange
{
    /// <summary>The version that was written. For a delete, only the key and the revision are set.</summary>
    public StoredKeyValue Kv { get; init; }

    /// <summary>Whether the key was deleted.</summary>
    public bool IsDelete { get; init; }

    /// <summary>
    /// Whether <see cref="Before"/> is set: the key existed before the change, and that version can still be read.
    /// </summary>
    public bool HasBefore { get; init; }

    /// <summary>The version before the change.</summary>
    public StoredKeyValue Before { get; init; }
}

/// <summary>Receives changes one by one, in the order in which they were made.</summary>
public interface IChangeSink
{
    /// <summary>Receives one change. Returning false rejects it and stops the read.</summary>
    bool TryTake(in StoredChange change);
}
