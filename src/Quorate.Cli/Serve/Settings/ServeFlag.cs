using Quorate.Server;

namespace Quorate.Cli.Serve.Settings;

/// <summary>A flag of <c>quorate serve</c>. The command-line parser treats its value as a plain string.</summary>
/// <param name="Name">The name without dashes.</param>
/// <param name="Value">The placeholder for the value in the help text.</param>
/// <param name="Words">The description.</param>
internal sealed record ServeFlag(string Name, string Value, string Words)
{
    /// <summary>The flags that are available regardless of which store's command line is imitated.</summary>
    public static IReadOnlyList<ServeFlag> Common { get; } = [.. SettingTable.Common.SelectMany(Of)];

    /// <summary>
    /// The dashes shown before the flag's name in the help text. The parser accepts either one or two.
    /// </summary>
    public string Dashes { get; init; } = "--";

    /// <summary>Whether the flag alone means <c>true</c>.</summary>
    public bool IsSwitch => Value == SettingType.SwitchPlaceholder;

    /// <summary>The flag's name with its leading dashes, as shown in messages.</summary>
    public string Written => Dashes + Name;

    /// <summary>The description, followed by the default.</summary>
    public string Help => Setting is null ? Words : $"{Words} [default: {Setting.DescribeDefault()}]";

    private Setting? Setting { get; init; }

    public static ServeFlag Switch(string name, string words) => new(name, SettingType.SwitchPlaceholder, words);

    /// <summary>The flags of a group, without their aliases.</summary>
    public static IReadOnlyList<ServeFlag> Of(SettingGroup group) =>
    [
        .. group.Settings.Where(static row => row.Flag is not null && row.Scope.HasFlag(SettingScope.CommandLine))
            .DistinctBy(static row => row.Flag)
            .Select(static row => new ServeFlag(row.Flag!, row.Type.Placeholder, row.Help) { Setting = row }),
    ];
}
