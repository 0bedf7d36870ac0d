using System.Text.RegularExpressions;
using Entry = (Quorate.Cli.Ctl.Dumps.SettingNode.Value Name, Quorate.Cli.Ctl.Dumps.SettingNode Node);

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>
/// The inverse of <see cref="NestedReader"/>: guesses structure and types from the keys and values alone, and warns
/// about guesses that can be wrong. Children are created as they are written, to save memory.
/// </summary>
/// <param name="format">JSON or YAML.</param>
/// <param name="isTyped">Whether booleans and numbers are written without quotes.</param>
/// <param name="notes">Receives the warnings.</param>
/// <param name="advice">How the user can replace a guess.</param>
internal sealed partial class GuessedTree(DumpFormat format, bool isTyped, ExportNotes notes, string advice)
{
    private const int DepthMax = 16;

    /// <summary>Builds the node of settings whose names are equal before <paramref name="start"/>.</summary>
    public SettingNode Nest(IEnumerable<ExportedSetting> settings, int start, int depth)
    {
        var groups = settings.ToLookup(setting => setting.PartAt(start));
        var indexes = Enumerable.Range(0, groups.Count).Select(index => $"{index}");

        // The keys arrive in byte order, so a stable sort by length puts indexes into numeric order.
        if (depth > 0 && indexes.All(groups.Contains)
            && groups.All(group => Nests(group, start, depth) || group.All(one => EndsAt(group, one, start))))
        {
            return new SettingNode.List(groups.OrderBy(group => group.Key.Length).Select(group =>
                Nests(group, start, depth) ? Nest(group, start + group.Key.Length + 1, depth + 1) : Of(group.First())));
        }

        if (groups.Count > 0 && groups.All(group => ExportedSetting.IndexOf(group.Key) is not null))
        {
            notes.Warn(
                "numbered keys are written as an object, not as a list", groups.First().First().Name[..start], advice);
        }

        return new SettingNode.Map(groups.SelectMany(group => EntriesOf(group, start, depth)));
    }

    /// <summary>Like <see cref="Nest"/>, for settings that are known to be in an object.</summary>
    public IEnumerable<Entry> EntriesOf(IEnumerable<ExportedSetting> settings, int start, int depth) =>
        settings.ToLookup(setting => setting.PartAt(start)).SelectMany(group => EntriesOf(group, start, depth));

    /// <summary>An entry whose name is the whole rest of the key.</summary>
    public Entry Unnested(ExportedSetting setting, int start)
    {
        if (setting.Name.IndexOf('/', start) >= 0)
        {
            notes.Warn("keys are not nested, so their names keep a slash", setting.Name, advice);
        }

        return (NameOf(setting.Name, start), Of(setting));
    }

    public SettingNode.Value Of(ExportedSetting setting)
    {
        var text = setting.Text;
        var isPlain = isTyped && format.IsLiteral(text);
        if (format.TypeOf(text) != ScalarType.String)
        {
            notes.Warn(
                isPlain ? "values are written as numbers or booleans, but may have been strings"
                    : "values are written as strings, but may have had another type",
                setting.Name, advice);
        }

        return new(text, isPlain);
    }

    private static bool EndsAt(IGrouping<string, ExportedSetting> group, ExportedSetting setting, int start) =>
        setting.Name.Length == start + group.Key.Length;

    // "a/b" becomes property "b" of object "a". If "a" has a value of its own, it cannot be an object, so "a/b" stays
    // one property name. So does "<</b", because "<<" is YAML's merge key.
    private static bool Nests(IGrouping<string, ExportedSetting> group, int start, int depth) =>
        depth < DepthMax && group.Key != "<<" && !group.Any(setting => EndsAt(group, setting, start));

    private IEnumerable<Entry> EntriesOf(IGrouping<string, ExportedSetting> group, int start, int depth)
    {
        if (!Nests(group, start, depth))
        {
            return group.Select(setting => Unnested(setting, start));
        }

        var end = start + group.Key.Length;
        foreach (var setting in group.Where(setting => SlashInName().IsMatch(setting.Name.AsSpan(start))))
        {
            notes.Warn("keys are split at a slash that may be part of a name", setting.Name, advice);
        }

        return [(NameOf(group.First().Name[..end], start), Nest(group, end + 1, depth + 1))];
    }

    private SettingNode.Value NameOf(string path, int start)
    {
        var name = path[start..];
        if (format == DumpFormat.Yaml && format.TypeOf(name) != ScalarType.String)
        {
            notes.Warn("names are written as strings, but may have had another type", path, advice);
        }

        return new(name, ScalarTypes.IsWord(name));
    }

    // Any slash could be part of a name, which import reports. These are the likely ones: a route or URL, a Kubernetes
    // label with its domain, and a media type.
    [GeneratedRegex(
        """
        \A ( / | [^/]*/\z | [a-z0-9-]+ (\.[a-z0-9-]+)* \.[a-z]{2,} /[^/]+\z
        | (\*|text|audio|video|font|multipart)/[^/]+\z
        | (application|image)/ (\*|json|xml|pdf|zip|png|jpeg|gif|webp|[^/]*[-+.][^/]*) \z )
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex SlashInName();
}
