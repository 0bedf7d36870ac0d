using static Quorate.TestKit.GeneratedPage;

namespace Quorate.Server.Tests;

/// <summary>Generates docs/reference/settings.md, and fails if the committed page differs.</summary>
public sealed class SettingsPageTests
{
    private const string Introduction = """
        # Settings reference

        <!-- Generated from SettingTable.cs by `QUORATE_REWRITE=1 dotnet test --filter SettingsPageTests`. -->

        A flag of `quorate serve` such as `--data-dir` is also the variable `QUORATE_DATA_DIR` or `ETCD_DATA_DIR`, and
        the key `data-dir` in the config file. A name with a dot is a key in a section of that file.
        [Configuration](configuration.md) describes precedence and value formats, and
        [another page](foreign-flags.md) lists the flags of other systems.

        The .NET key configures an [embedded node](../develop/embedding.md#settings), which has its own defaults for
        listen URLs.
        """;

    [Fact]
    public void Reference_page_is_current() =>
        Verify("settings.md", [Introduction, .. SettingTable.Groups.Select(GroupSection)]);

    private static string GroupSection(SettingGroup section) => $"## {section.Title}\n\n" + Table(
        ["Flag", ".NET key", "Default", "Description"],
        from setting in section.Settings
        group setting by setting.Flag ?? setting.Key ?? setting.Names[0] into rows
        let row = rows.First()
        let names = row.Names.Select(name => Written(row, name)).ToArray()
        select new[]
        {
            Code(names.Take(1).Select(name => name.StartsWith('-') ? Usage(name, row.Type.Placeholder) : name)),
            Code(rows.Select(one => one.Key).OfType<string>()),
            row.FormatDefault() is { } value ? Code(value) : Prose(row.DescribeDefault()),
            Prose(row.Help) + (names.Length > 1 ? $" Also {Code(names[1..])}." : ""),
        });

    private static string Written(Setting row, string name) =>
        row.Scope == SettingScope.VariableOnly ? "QUORATE_" + name.ToUpperInvariant().Replace('-', '_')
        : name.Contains('.') ? name
        : $"--{name}";
}
