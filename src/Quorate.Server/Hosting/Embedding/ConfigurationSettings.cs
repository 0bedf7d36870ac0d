using Microsoft.Extensions.Configuration;
using Quorate.Node;

namespace Quorate.Server;

/// <summary>Finds the settings of the <see cref="SettingTable"/> in a section of .NET configuration.</summary>
internal sealed class ConfigurationSettings(IConfiguration root, Action<string> addError)
{
    /// <summary>Returns null if the key is not set. An empty value counts as not set, except for a list.</summary>
    public RawSetting? Find(Setting setting)
    {
        if (setting.Key is null)
        {
            return null;
        }

        var section = root.GetSection(setting.Key);
        var raw = new RawSetting(section.Value ?? "", section.Path) { IsFromConfiguration = true };
        return setting.Type switch
        {
            SettingType<IReadOnlyList<string>> => ListOf(section) is { } items ? raw with { Items = items } : null,
            SettingType<IReadOnlyList<StartMember>> =>
                MembersOf(section) is [_, ..] members ? raw with { Items = members } : null,
            var type when type == SettingTypes.Secret => raw.Written.Length > 0 ? raw : null,
            _ => TextOf(section) is null ? null : raw,
        };
    }

    /// <summary>Reports an error for each configuration key that is not in <c>SettingTable</c>.</summary>
    public void RejectUnknown() =>
        RejectUnknown(root, SettingTable.All.Select(static setting => setting.Key).OfType<string>());

    private void RejectUnknown(IConfiguration section, IEnumerable<string> keys)
    {
        var known = keys.Select(static key => key.Split(':', 2))
            .ToLookup(static parts => parts[0], StringComparer.OrdinalIgnoreCase);
        foreach (var child in section.GetChildren())
        {
            if (!known.Contains(child.Key))
            {
                addError($"Unknown setting {child.Path}. {Suggest(child.Key, [.. known.Select(name => name.Key)])}");
            }
            else if (known[child.Key].First().Length > 1)
            {
                if (!string.IsNullOrWhiteSpace(child.Value))
                {
                    addError($"{child.Path} must be a section, not a single value.");
                }

                RejectUnknown(child, known[child.Key].Select(static parts => parts[1]));
            }
        }
    }

    // Suggests a setting for an unknown key: for example, ListenClientUrls for "ListenClientUrl", and QuotaBytes for
    // the flag name "quota-backend-bytes".
    private static string Suggest(string key, List<string> known)
    {
        var plain = string.Concat(key.Where(char.IsLetterOrDigit));
        var meant = known.Find(name => plain.Length > 2 && name.StartsWith(plain, StringComparison.OrdinalIgnoreCase))
            ?? SettingTable.All.FirstOrDefault(
                setting => plain.Equals(setting.Flag?.Replace("-", ""), StringComparison.OrdinalIgnoreCase))?.Key;
        return meant is null ? $"The settings there are {string.Join(", ", known)}." : $"Did you mean {meant}?";
    }

    private string? TextOf(IConfigurationSection setting)
    {
        if (setting.GetChildren().Any())
        {
            addError($"{setting.Path} must be a single value, not a list or a section.");
        }

        return string.IsNullOrWhiteSpace(setting.Value) ? null : setting.Value.Trim();
    }

    // A comma-separated value overrides an array, so that one environment variable can replace a list in a file.
    private string[]? ListOf(IConfigurationSection list) =>
        list.Value is { } text && (text.Length > 0 || !list.GetChildren().Any())
            ? text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            : list.Exists() ? [.. list.GetChildren().Select(TextOf).OfType<string>()] : null;

    // Accepts "n1=URL,n2=URL", an array of such entries, { "n1": URLS }, and [{ "Name": ..., "PeerUrls": ... }].
    private string[] MembersOf(IConfigurationSection list) =>
    [
        .. from part in string.IsNullOrEmpty(list.Value) ? list.GetChildren() : [list]
           let name = part[nameof(StartMember.Name)]
           let entries = ListOf(name is null ? part : part.GetSection(nameof(StartMember.PeerUrls))) ?? []
           from entry in entries.DefaultIfEmpty("")
           select part == list || entry.Length == 0 || entry.Contains('=') ? entry : $"{name ?? part.Key}={entry}",
    ];
}
