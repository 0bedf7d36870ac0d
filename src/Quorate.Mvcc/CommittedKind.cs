namespace Quorate.Mvcc;

/// <summary>What a committed entry carries. The numbers are those of the log.</summary>
public enum CommittedKind : byte
{
    /// <summary>An entry without a payload, which only advances the applied index.</summary>
    Noop = 1,

    /// <summary>A command encoded by <see cref="CommandCodec"/>.</summary>
    Command = 2,

    /// <summary>A cluster configuration, kept as it is.</summary>
    ConfigChange = 3,
}
