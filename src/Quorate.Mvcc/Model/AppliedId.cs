namespace Quorate.Mvcc;

/// <summary>The term and index of the last entry applied to a state.</summary>
/// <param name="Term">The entry's term.</param>
/// <param name="Index">The entry's position; 0 means that nothing was applied yet.</param>
public readonly record struct AppliedId(ulong Term, ulong Index)
{
    /// <inheritdoc/>
    public override string ToString() => $"{Index}@{Term}";
}
