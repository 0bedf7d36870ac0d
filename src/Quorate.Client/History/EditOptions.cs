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
}
