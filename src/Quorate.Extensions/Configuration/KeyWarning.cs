namespace Quorate.Extensions.Configuration;

/// <summary>A problem with the stored keys that does not prevent loading the settings.</summary>
internal abstract record KeyWarning
{
    private KeyWarning()
    {
    }

    /// <summary>The key beside a prefix is not a settings document.</summary>
    public sealed record SkippedDocument(string Prefix, string Cause) : KeyWarning;

    /// <summary>Two keys under one prefix define the same setting.</summary>
    public sealed record Collision(string UsedKey, string HiddenKey) : KeyWarning;
}
