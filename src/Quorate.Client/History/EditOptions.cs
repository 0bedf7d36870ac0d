namespace Quorate.Client;

/// <summary>Options for previewing a revert, copy or move, and for applying the previewed changes.</summary>
public record EditOptions
{
    /// <summary>Gets a value indicating whether to return the changes without writing them.</summary>
    public bool DryRun { get; init; }

    /// <summary>
    /// Gets the token that applies the changes shown by an earlier dry run. Set it to that dry run's
    /// <see cref="EditAnswer.Preview"/>, and repeat the call with the same arguments. If the keys have changed since
    /// the dry run, the call fails with <see cref="QuorateErrorReason.Conflict"/>.
    /// </summary>
    public Bytes Preview { get; init; }
}
