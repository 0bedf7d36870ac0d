namespace Quorate.Client;

/// <summary>Something that a transaction had read was changed before it committed.</summary>
/// <param name="Range">The key or range that it had read.</param>
/// <param name="Key">The key in it that was changed.</param>
/// <param name="IsDeleted">Whether that key was deleted, and not written.</param>
/// <param name="BaseRevision">The revision that it had read.</param>
/// <param name="Revision">The revision that changed the key.</param>
public sealed record TransactionConflict(KeyRange Range, Bytes Key, bool IsDeleted, long BaseRevision, long Revision)
{
    /// <summary>The label of the transaction that lost.</summary>
    public string Label { get; init; } = "";

    /// <summary>The label of the one that changed the key; empty if it had none, or is forgotten.</summary>
    public string WinnerLabel { get; init; } = "";

    /// <summary>What was read, and what broke it, in a sentence.</summary>
    public override string ToString() =>
        $"{Interval.Of(Range)} was read at revision {BaseRevision}, and "
        + $"{(Range.IsOneKey ? "" : $"{Interval.Show(Key)} was ")}{(IsDeleted ? "deleted" : "written")} at revision "
        + $"{Revision}{(WinnerLabel.Length == 0 ? "" : $" by {Interval.Show(WinnerLabel)}")}";

    internal QuorateException ToException() =>
        new(QuorateErrorReason.Conflict, $"conflict: {this}; nothing was written") { Conflict = this };
}
