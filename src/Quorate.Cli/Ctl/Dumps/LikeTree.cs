using Quorate.Cli.Parsing;
using Entry = (Quorate.Cli.Ctl.Dumps.SettingNode.Value Name, Quorate.Cli.Ctl.Dumps.SettingNode Node);

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>
/// Gives settings the names, order and types that they have in a JSON or YAML document, and restores its nulls and
/// empty collections. All values come from the settings. The shape of those that the document lacks is guessed.
/// </summary>
internal sealed class LikeTree(DumpFormat format, GuessedTree guess, ExportNotes notes)
{
    private const string TypeChanged = "settings no longer fit their type in the --like file, and have another type";
    private const string MayBeReplaced = "empty entries of the --like file are restored beside new settings";

    public SettingNode Build(YamlNode like, List<ExportedSetting> settings) =>
        Build(like, settings, new Place(Start: 0, Depth: 0, IsNew: false)) ?? new SettingNode.Map([]);

    private static bool HasValues(YamlNode node) => node switch
    {
        YamlNode.List list => list.Items.Any(HasValues),
        YamlNode.Map map => map.Entries.Any(entry => HasValues(entry.Node)),
        _ => node is YamlNode.Value { Text: not null },
    };

    // Whether an import of the node, under this name, stores the key.
    private static bool Holds(string name, YamlNode node, string key) => node switch
    {
        YamlNode.Value value => key == name && value.Text is not null,
        _ when !key.StartsWith($"{name}/", StringComparison.Ordinal) => false,
        YamlNode.List list => list.Items.Where((item, at) => Holds($"{name}/{at}", item, key)).Any(),
        _ => ((YamlNode.Map)node).Entries.Any(entry => Holds($"{name}/{entry.Key.Text}", entry.Node, key)),
    };

    private static SettingNode.Value Spelled(YamlNode.Value like, string text) => like.Tag == "!!str"
        ? new(text, IsPlain: false)
        : new(text, like.IsPlain) { Tag = like.Tag, AllowsBlock = true };

    // The settings are either the value of this node, or are all below it. Returns null if the node was deleted.
    private SettingNode? Build(YamlNode like, List<ExportedSetting> settings, Place place)
    {
        switch (like)
        {
            case var _ when settings is [] && place.IsNew:
                return null;
            case var _ when settings is [var one] && place.IsValue(one):
                return BuildValue(like, one);
            case YamlNode.Map map:
                var entries = BuildEntries(map, settings, place);
                return entries is [] && map.Entries is not [] ? null : new SettingNode.Map(entries);
            case YamlNode.List list when GroupItems(settings, place) is { } items:
                return new SettingNode.List(BuildItems(list, items, place));
            case var _ when settings is []:
                return HasValues(like) ? null : new SettingNode.Value("null", IsPlain: true);
            case YamlNode.List or YamlNode.Value { Text: not null }:
                notes.Warn(TypeChanged, settings[0].Name[..place.Start]);
                break;
        }

        return guess.Nest(settings, place.Start, place.Depth);
    }

    private SettingNode.Value BuildValue(YamlNode like, ExportedSetting setting)
    {
        if (like is not YamlNode.Value { Text: { } old } value)
        {
            if (like is not YamlNode.Value)
            {
                notes.Warn(TypeChanged, setting.Name);
            }

            return guess.Of(setting);
        }

        var text = setting.Text;
        var type = (value.Tag is null ? value.IsPlain : value.Tag != "!!str") ? format.TypeOf(old) : ScalarType.String;
        if (text == old)
        {
            return Spelled(value, text);
        }

        if (type != ScalarType.String && type == format.TypeOf(text))
        {
            if (type != ScalarType.Date && !format.IsLiteral(text))
            {
                notes.Warn("values have no quotes, as in the --like file, so a parser may respell them", setting.Name);
            }

            return new(text, IsPlain: true);
        }

        if (type != ScalarType.String)
        {
            notes.Warn(TypeChanged, setting.Name);
        }
        else if (value is { IsPlain: true, Tag: null } && format.TypeOf(text) != ScalarType.String)
        {
            notes.Warn("values look like another type, but stay strings as in the --like file", setting.Name);
        }

        return new(text, format == DumpFormat.Yaml && value.IsPlain && ScalarTypes.IsWord(text)) { AllowsBlock = true };
    }

    private List<Entry> BuildEntries(YamlNode.Map map, List<ExportedSetting> settings, Place place)
    {
        var positions = Enumerable.Range(0, map.Entries.Count).ToLookup(at => map.Entries[at].Key.Text!);
        var owned = (from setting in settings
                     from at in FindOwners(map, positions, setting.Name[place.Start..])
                     select (at, setting)).ToLookup(one => one.at, one => one.setting);
        var entries = new List<Entry>();
        foreach (var (at, (key, like)) in map.Entries.Index())
        {
            // A name cannot have both a value and children, so the children then get names of their own.
            var inner = place.Enter(key.Text!);
            var parts = owned[at].ToLookup(inner.IsValue);
            if (Build(like, [.. parts[parts.Contains(true)]], inner) is { } node)
            {
                entries.Add((Spelled(key, key.Text!) with { AllowsBlock = false }, node));

                // The store cannot show whether the new settings have replaced this entry, or were added beside it.
                if (!owned.Contains(at) && owned[-1].FirstOrDefault() is { Name: { } added })
                {
                    notes.Warn(MayBeReplaced, added[..place.Start] + key.Text, "remove any that were replaced");
                }
            }

            entries.AddRange(parts.Contains(true) ? parts[false].Select(one => guess.Unnested(one, place.Start)) : []);
        }

        // In a map of labels or media types, a new key is another such name.
        var isFlat = positions.Any(name => name.Key.Contains('/'))
            && map.Entries.All(entry => entry.Node is YamlNode.Value);
        entries.AddRange(isFlat
            ? owned[-1].Select(one => guess.Unnested(one, place.Start))
            : guess.EntriesOf(owned[-1], place.Start, place.Depth));
        return entries;
    }

    // Names can contain slashes, so several entries may match the start of a key. It belongs to those that it was
    // imported from, or else to the longest. Returns -1 if none matches.
    private static IEnumerable<int> FindOwners(YamlNode.Map map, ILookup<string, int> positions, string key)
    {
        var matches = Enumerable.Range(0, key.Length + 1).Where(end => end == key.Length || key[end] == '/')
            .SelectMany(end => positions[key[..end]]).DefaultIfEmpty(-1).ToList();
        return matches is [_] ? matches : matches
            .Where(at => Holds(map.Entries[at].Key.Text!, map.Entries[at].Node, key)).DefaultIfEmpty(matches[^1]);
    }

    // Returns null if the settings cannot be the items of a list.
    private static ILookup<int, ExportedSetting>? GroupItems(List<ExportedSetting> settings, Place place)
    {
        var items = settings.ToLookup(setting => ExportedSetting.IndexOf(setting.PartAt(place.Start)) ?? -1);
        return items.Contains(-1) || items.Any(item => item.Count() > 1 && item.Any(place.Enter($"{item.Key}").IsValue))
            ? null
            : items;
    }

    private List<SettingNode> BuildItems(YamlNode.List list, ILookup<int, ExportedSetting> stored, Place place)
    {
        var items = new List<SettingNode>();
        foreach (var at in Enumerable.Range(0, list.Items.Count).Union(stored.Select(item => item.Key)).Order())
        {
            // An added item is shaped like the last one.
            var isNew = at >= list.Items.Count;
            var like = isNew ? list.Items.LastOrDefault(HasValues) ?? new YamlNode.Value(0, null) : list.Items[at];
            var inner = place.Enter($"{at}") with { IsNew = place.IsNew || isNew };
            if (stored.Contains(at) && at != items.Count)
            {
                var path = stored[at].First().Name[..(inner.Start - 1)];
                notes.Warn("list items move up, because an earlier one is missing", path);
            }

            if ((stored.Contains(at) || !HasValues(like)) && Build(like, [.. stored[at]], inner) is { } item)
            {
                items.Add(item);
            }
        }

        return items;
    }

    /// <summary>The position of a node.</summary>
    /// <param name="Start">Where the names of its children start in a setting's name.</param>
    /// <param name="Depth">The number of its ancestors.</param>
    /// <param name="IsNew">Whether it is in an added list item, which gets no nulls or empty collections.</param>
    private sealed record Place(int Start, int Depth, bool IsNew)
    {
        public Place Enter(string name) => new(Start + name.Length + 1, Depth + 1, IsNew);

        public bool IsValue(ExportedSetting setting) => setting.Name.Length < Start;
    }
}
