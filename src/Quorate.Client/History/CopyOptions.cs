namespace Quorate.Client;

/// <summary>Specifies options for a copy or a move.</summary>
public sealed record CopyOptions : EditOptions
{
    /// <summary>Gets a value indicating whether source and destination are prefixes, which must not overlap.</summary>
    public bool IsPrefix { get; init; }

    /// <summary>Gets a value indicating whether to replace existing keys instead of failing.</summary>
    public bool Overwrite { get; init; }
}
