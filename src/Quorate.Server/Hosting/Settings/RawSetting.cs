namespace Quorate.Server;

/// <summary>
/// A setting's unparsed value and its source: a flag, an environment variable, a line of a file or a .NET configuration
/// key.
/// </summary>
internal readonly record struct RawSetting(string Written, string Source)
{
    /// <summary>The value without surrounding whitespace, such as the CR that a Windows env file leaves.</summary>
    public string Text { get; init; } = Written.Trim();

    /// <summary>The items of an array in .NET configuration. Other lists are comma-separated text.</summary>
    public IReadOnlyList<string>? Items { get; init; }

    /// <summary>
    /// Whether the user did not give this value, and it is a default of the command-line style in use.
    /// </summary>
    public bool IsDefault { get; init; }

    /// <summary>Whether the value comes from a YAML file, where a duration without a unit is in nanoseconds.</summary>
    public bool IsFromFile { get; init; }

    /// <summary>Whether the value comes from .NET configuration.</summary>
    public bool IsFromConfiguration { get; init; }
}
