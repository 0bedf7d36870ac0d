namespace Quorate.Client;

/// <summary>Describes one key in two states.</summary>
/// <param name="Key">The key.</param>
/// <param name="Before">The first state, or <see langword="null"/> if the key does not exist in it.</param>
/// <param name="After">The second state, or <see langword="null"/> if the key does not exist in it.</param>
public sealed record KeyDifference(Bytes Key, KeyValue? Before, KeyValue? After)
{
    /// <summary>
    /// Gets a value indicating whether the values were left out, either on request or because they are too large.
    /// </summary>
    public bool ValuesOmitted { get; init; }
}
