namespace Quorate.Client;

/// <summary>Selects the keys of a revert, copy or move, and previews or applies its changes.</summary>
public record EditOptions
{
    /// <summary>Gets a value indicating whether to return the changes without writing them.</summary>
    public bool DryRun { get; init; }

    /// <summary>
    /// Gets the token that applies the changes shown by an earlier dry run. Set it to that dry run's
    /// <see cref="EditAnswer.Preview"/>, and repeat the call with the same arguments. If it would now make other
    /// changes, the call fails with <see cref="QuorateErrorReason.Conflict"/>.
    /// </summary>
    public Bytes Preview { get; init; }

    /// <summary>
    /// Gets the keys and ranges to leave out. In a copy or move, they may name either the source or the destination.
    /// </summary>
    public IReadOnlyList<KeyRange> Exclude { get; init; } = [];

    /// <summary>
    /// Gets a value indicating whether to edit keys that have a lease or would get one, which can take a lock from its
    /// holder. By default they are skipped, unless the call names a single key.
    /// </summary>
    public bool IncludeLeased { get; init; }

    /// <summary>
    /// Gets a value indicating whether the call handles only one part of the edit, so that an edit of any size can be
    /// written in several revisions. Repeat the call with <see cref="Cursor"/> for the other parts.
    /// </summary>
    /// <remarks>
    /// Such an edit is not atomic. It accepts keys that already have their new state, so it can start over after an
    /// interruption. Each part of a revert keeps the history that it needs for 10 minutes.
    /// </remarks>
    public bool InParts { get; init; }

    /// <summary>Gets the <see cref="EditAnswer.Cursor"/> of the previous part. It is empty for the first.</summary>
    public Bytes Cursor { get; init; }
}
