namespace Quorate.Mvcc;

/// <summary>The kind of a committed entry. The numeric values match the entry kinds in the Raft log.</summary>
public enum CommittedKind : byte
{
    /// <summary>An entry without a payload, which only advances the applied index.</summary>
    Noop = 1,

    /// <summary>A command encoded by <see cref="CommandCodec"/>.</summary>
    Command = 2,

    /// <summary>A cluster configuration, which the state machine stores unchanged.</summary>
    ConfigChange = 3,
}
