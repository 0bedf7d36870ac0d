namespace Quorate.Storage;

/// <summary>
/// Identifies a Raft group. Each group has its own log, configuration and state, and all share the process's disk and
/// peer connections. Only one group exists today, but the WAL and peer formats allow more. The Raft core is unaware of
/// groups.
/// </summary>
public readonly record struct GroupId(uint Value) : IComparable<GroupId>
{
    /// <summary>How many groups one log can hold.</summary>
    public const int CountMax = 64;

    /// <summary>The group that every process has.</summary>
    public static readonly GroupId First;

    /// <inheritdoc/>
    public int CompareTo(GroupId other) => Value.CompareTo(other.Value);

    /// <summary>For example, <c>g0</c>.</summary>
    public override string ToString() => $"g{Value}";
}
