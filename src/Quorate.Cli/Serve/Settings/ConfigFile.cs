using Quorate.Cli.Common;
using Quorate.Server;

namespace Quorate.Cli.Serve.Settings;

/// <summary>
/// A config file: one YAML mapping from setting names (those of the flags, without dashes) to values. A list of values
/// may be a sequence. A name with a dot is a setting inside one of etcd's sections. Every fault is reported with its
/// line.
/// </summary>
internal sealed class ConfigFile
{
    private const int BytesMax = 1024 * 1024;
    private const char Undecodable = '\uFFFD';
    private readonly string _path;
    private readonly IReadOnlyList<string> _known;
    private readonly Dictionary<string, RawSetting> _settings = [];
    private readonly List<string> _faults = [];

    private ConfigFile(string path, IReadOnlyList<string> known)
    {
        _path = path;
        _known = known;
    }

    /// <summary>The errors in the file.</summary>
    public IReadOnlyList<string> Faults => _faults;

    /// <summary>The file's settings.</summary>
    public SettingLayer Layer => name => _settings.TryGetValue(name, out var raw) ? raw : null;

    /// <summary>Reads a file.</summary>
    /// <param name="path">The file.</param>
    /// <param name="known">The valid setting names.</param>
    public static ConfigFile Read(string path, IReadOnlyList<string> known)
    {
        var file = new ConfigFile(path, known);
        try
        {
            var info = new FileInfo(path);
            if (info.Exists && info.Length > BytesMax)
            {
                file._faults.Add($"{path} is larger than the limit of {BytesMax} bytes");
                return file;
            }

            // Invalid bytes are an error only in values: a comment may be in any encoding.
            using var text = TextEncoding.Open(new MemoryStream(File.ReadAllBytes(path)));
            file.Parse(text.ReadToEnd().Replace(TextEncoding.Invalid, Undecodable));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            file._faults.Add($"the config file cannot be read: {e.Message}");
        }

        return file;
    }

    /// <summary>Parses the text of a config file that has already been read.</summary>
    public static ConfigFile Of(string text, string path, IReadOnlyList<string> known)
    {
        var file = new ConfigFile(path, known);
        file.Parse(text);
        return file;
    }

    private void Parse(string text)
    {
        switch (YamlReader.Read(text, out var fault))
        {
            case null:
                Fault(fault.Line, $"invalid YAML: {fault.Cause}");
                break;
            case YamlNode.Map map:
                ReadMap(map, section: "");
                break;
            case var other and not YamlNode.Value { Text: null }:
                Fault(other.Line, "expected settings such as 'name: n1'");
                break;
        }
    }

    private void ReadMap(YamlNode.Map map, string section)
    {
        foreach (var (key, node) in map.Entries)
        {
            var name = section + key.Text;
            if (_known.Contains(name))
            {
                ReadSetting(name, key.Line, node);
            }
            else if (_known.Any(known => known.StartsWith($"{name}.", StringComparison.Ordinal)))
            {
                ReadSection(name, key.Line, node);
            }
            else
            {
                RejectUnknown(name, key.Line, node);
            }
        }
    }

    // An empty section is allowed, because all of its settings may be commented out.
    private void ReadSection(string name, long line, YamlNode node)
    {
        if (node is YamlNode.Map map)
        {
            ReadMap(map, $"{name}.");
        }
        else if (node is not YamlNode.Value { Text: null or "" })
        {
            Fault(line, $"'{name}' is a section and must contain settings");
        }
    }

    // Reports an unknown key as an error. Keys that start with "x-" are allowed. So are keys that define YAML anchors,
    // unless the name looks like a misspelled setting.
    private void RejectUnknown(string name, long line, YamlNode node)
    {
        var meant = Suggestion.For(name, _known);
        if (!name.StartsWith("x-", StringComparison.Ordinal) && (meant is not null || !node.HasAnchor))
        {
            Fault(line, $"unknown setting '{name}'{(meant is null ? "" : $", did you mean '{meant}'?")}");
        }
    }

    private void ReadSetting(string name, long line, YamlNode node)
    {
        // As in etcd, an empty value keeps the default. The exception is the compaction retention, where it means 0.
        var text = TextOf(name, line, node);
        if (text is null || (text.Length == 0 && name != SettingTable.RetentionFlag))
        {
            return;
        }

        if (text.Contains(Undecodable, StringComparison.Ordinal))
        {
            Fault(line, $"the value of '{name}' is not UTF-8: save the file as UTF-8");
        }
        else if (!_settings.TryAdd(name, new RawSetting(text, $"{_path}:{line} {name}") { IsFromFile = true }))
        {
            Fault(line, $"'{name}' is set twice");
        }
    }

    private string? TextOf(string name, long line, YamlNode node)
    {
        switch (node)
        {
            case YamlNode.Value value:
                return value.Text;
            case YamlNode.List list when list.Items.All(static item => item is YamlNode.Value):
                return string.Join(',', list.Items.Select(static item => ((YamlNode.Value)item).Text).OfType<string>());
            case YamlNode.List:
                Fault(line, $"the list '{name}' must not contain lists or mappings");
                return null;
            default:
                Fault(line, $"the value of '{name}' must be a single value or a list");
                return null;
        }
    }

    private void Fault(long line, string words) => _faults.Add($"{_path}:{line}: {words}");
}
