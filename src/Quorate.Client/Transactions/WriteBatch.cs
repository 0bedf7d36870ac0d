namespace Quorate.Client;

/// <summary>Writes that a transaction takes together: the removes first, then the puts, then the adjusts.</summary>
public sealed record WriteBatch
{
    /// <summary>Keys and ranges to delete.</summary>
    public IReadOnlyList<KeyRange> Removes { get; init; } = [];

    /// <summary>Keys to write.</summary>
    public IReadOnlyList<(Bytes Key, Bytes Value)> Puts { get; init; } = [];

    /// <summary>Counters to add to.</summary>
    public IReadOnlyList<(Bytes Key, long Delta)> Adjusts { get; init; } = [];
}
