namespace Quorate.Client;

/// <summary>Specifies which changes <see cref="IHistoryClient.GetChangesAsync"/> lists.</summary>
public sealed record ChangesOptions
{
    /// <summary>Gets the earliest point, inclusive. The default is all history that is kept.</summary>
    public HistoryPoint? Since { get; init; }

    /// <summary>Gets the latest point, inclusive. The default is the current revision.</summary>
    public HistoryPoint Until { get; init; }

    /// <summary>Gets the <see cref="KeyChange.Author"/> to filter by.</summary>
    public string? Author { get; init; }

    /// <summary>Gets a value indicating whether to omit the values.</summary>
    public bool KeysOnly { get; init; }

    /// <summary>Gets the maximum number of changes to list for each revision, or 0 for no limit.</summary>
    public int LimitPerRevision { get; init; }
}
