namespace Quorate.Server;

/// <summary>The sources from which <c>quorate serve</c> accepts a setting, besides the environment.</summary>
[Flags]
internal enum SettingScope
{
    VariableOnly = 0,
    CommandLine = 1,
    ConfigFile = 2,
}

/// <summary>Related settings, which form one section of the help text and of the reference page.</summary>
internal sealed record SettingGroup(string Title, IReadOnlyList<Setting> Settings);

/// <summary>One row of the <see cref="SettingTable"/>.</summary>
/// <param name="Flag">The name of the flag, the variable and the YAML key, without leading dashes.</param>
/// <param name="Key">The path in .NET configuration; null if an embedded node does not have the setting.</param>
/// <param name="Type">The syntax and range of its values.</param>
/// <param name="Help">The description in the help text and the reference page.</param>
internal sealed record Setting(string? Flag, string? Key, SettingType Type, string Help)
{
    /// <summary>
    /// Other names, which the help text omits. An alias that contains a dot names a key nested in a YAML section.
    /// </summary>
    public IReadOnlyList<string> Aliases { get; init; } = [];

    public SettingScope Scope { get; init; } = SettingScope.CommandLine | SettingScope.ConfigFile;

    /// <summary>Describes a default that depends on other settings or on the machine.</summary>
    public string? DerivedDefault { get; init; }

    /// <summary>Formats the default as a user would type it; null if it cannot be written as a value.</summary>
    public required Func<string?> FormatDefault { get; init; }

    /// <summary>Parses a value, and assigns it if it is valid.</summary>
    public required Action<SettingInput> Apply { get; init; }

    /// <summary>The flag and its aliases, in order of precedence.</summary>
    public IReadOnlyList<string> Names => Flag is null ? Aliases : [Flag, .. Aliases];

    public string DescribeDefault() => DerivedDefault ?? FormatDefault() ?? "none";

    /// <summary>Adds the name that the flag had before etcd 3.6.</summary>
    public Setting OrExperimental() => this with { Aliases = [$"experimental-{Flag}", .. Aliases] };
}
