namespace Quorate.Client.Admin;

/// <summary>The space that a prefix with a policy holds, as the store's quota counts it.</summary>
public sealed class TopSpace
{
    /// <summary>The prefix; empty for all keys. It may contain control characters.</summary>
    public string Name { get => field ?? ""; init; }

    /// <summary>The size of its current keys and its history.</summary>
    public long StoredBytes { get; init; }

    /// <summary>The part of that size that is history.</summary>
    public long HistoryBytes { get; init; }
}
