namespace Quorate.Client;

/// <summary>The history retention and limits of a prefix.</summary>
/// <remarks>In a change, null keeps a setting and zero clears it. In a response, null means not set.</remarks>
public sealed record PrefixPolicySettings
{
    /// <summary>Gets how long changes are kept despite compactions. It is rounded up to whole seconds.</summary>
    public TimeSpan? KeepHistory { get; init; }

    /// <summary>Gets the limit on the total length of the current keys and values.</summary>
    public long? MaxBytes { get; init; }

    /// <summary>Gets the limit on the number of keys.</summary>
    public long? MaxKeys { get; init; }
}
