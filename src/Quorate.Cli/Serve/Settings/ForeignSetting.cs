using Quorate.Server;

namespace Quorate.Cli.Serve.Settings;

/// <summary>An etcd setting that Quorate recognizes but does not implement.</summary>
/// <param name="Name">The name without dashes.</param>
internal sealed record ForeignSetting(string Name)
{
    /// <summary>Whether the flag alone means <c>true</c>.</summary>
    public bool IsSwitch { get; init; }

    /// <summary>Why bootstrap fails if the setting is in use; null if it is safe to ignore.</summary>
    public ForeignDemand? Demand { get; init; }

    /// <summary>What Quorate does instead. Set for ignored settings whose absence users would notice.</summary>
    public string? Warning { get; init; }

    /// <summary>
    /// The values that are safe to ignore, because they match how Quorate already behaves. An empty value and
    /// <c>false</c> are always safe, and need not be listed.
    /// </summary>
    public IReadOnlyList<string> Neutral { get; init; } = [];

    public ServeFlag Flag => IsSwitch ? ServeFlag.Switch(Name, "") : new ServeFlag(Name, "", "");

    /// <summary>Whether a value asks for behavior that Quorate does not have.</summary>
    public bool Asks(string text) =>
        text.Length > 0 && !Neutral.Contains(text, StringComparer.OrdinalIgnoreCase) && BoolText.Parse(text) != false;
}

/// <summary>An unsupported feature that is not safe to ignore.</summary>
/// <param name="What">The feature, phrased to follow "asks for" in the error message.</param>
/// <param name="Remedy">What to do instead.</param>
internal sealed record ForeignDemand(string What, string Remedy);
