namespace Quorate.Client;

/// <summary>Specifies how a revert, copy or move is previewed.</summary>
public record EditOptions
{
    /// <summary>Gets a value indicating whether to return the changes without writing them.</summary>
    public bool DryRun { get; init; }

    /// <summary>
    /// Gets the <see cref="EditAnswer.Preview"/> of a dry run with the same arguments. The call then writes what the
    /// dry run returned, or fails with <see cref="QuorateErrorReason.Conflict"/> if the keys have changed since.
    /// </summary>
    public Bytes Preview { get; init; }
}
