using Quorate.Cli.Encryption;
using Quorate.Cli.Parsing;
using Quorate.Cli.Text;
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

    // A node that ignored a misspelling of one of these would start empty, alone or unprotected.
    private static readonly string[] Critical =
    [
        "data-dir", "initial-cluster", "initial-cluster-state", "client-cert-auth", "trusted-ca-file", "crl-file",
        "allowed-cn", "allowed-hostname", "root-password-file", "backup-key-file",
    ];

    private readonly string _path;
    private readonly IReadOnlyList<string> _known;
    private readonly Dictionary<string, RawSetting> _settings = [];
    private readonly List<string> _faults = [];
    private readonly List<string> _warnings = [];
    private readonly List<(string Name, long Line, YamlNode Node)> _unknown = [];

    private ConfigFile(string path, IReadOnlyList<string> known)
    {
        _path = path;
        _known = known;
    }

    /// <summary>The errors in the file.</summary>
    public IReadOnlyList<string> Faults => _faults;

    /// <summary>The parts of the file that are ignored, as they are by etcd.</summary>
    public IReadOnlyList<string> Warnings => _warnings;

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
            case null when fault.Cause == YamlReader.SecondDocument:
                Warn(fault.Line, "ignoring everything after the first YAML document");
                Parse(string.Join('\n', text.ReplaceLineEndings("\n").Split('\n').Take((int)fault.Line - 1)));
                break;
            case null:
                Fault(fault.Line, $"invalid YAML: {fault.Cause}");
                break;
            case YamlNode.Map map:
                ReadMap(map, section: "");
                _unknown.ForEach(key => ReportUnknown(key.Name, key.Line, key.Node));
                break;
            case var other and not YamlNode.Value { Text: null }:
                Fault(other.Line, "expected settings such as 'name: n1'");
                break;
        }
    }

    private void ReadMap(YamlNode.Map map, string section)
    {
        // As in etcd, keys may be in any letter case, and the last of repeated keys counts.
        foreach (var entries in map.Entries.GroupBy(entry => section + entry.Key.Text?.ToLowerInvariant()))
        {
            var (name, (key, node)) = (entries.Key, entries.Last());
            if (entries.Count() > 1)
            {
                Warn(key.Line, $"'{name}' is set more than once; using this value");
            }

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
                _unknown.Add((name, key.Line, node));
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

    // Keys that start with "x-" are not reported. Nor are keys that define YAML anchors, unless the name looks like a
    // misspelled setting.
    private void ReportUnknown(string name, long line, YamlNode node)
    {
        var dashed = name.Replace('_', '-');
        var namesBackupKey = dashed.StartsWith("backup-", StringComparison.Ordinal)
            && dashed.Split('-').Contains("key") && !dashed.Contains("kms", StringComparison.Ordinal);
        var meant = namesBackupKey ? BackupKeyFile.Flag : Suggestion.For(dashed, _known);
        if (name.StartsWith("x-", StringComparison.Ordinal) || (meant is null && node.HasAnchor))
        {
            return;
        }

        var message = $"unknown setting '{name}'{(meant is null ? "" : $", did you mean '{meant}'?")}";
        var isOff = node is YamlNode.Value { Text: var text }
            && (text is null or "" or "new" || BoolText.Parse(text) == false);
        if (!isOff && meant is not null && !_settings.ContainsKey(meant)
            && Critical.Any(critical => meant.EndsWith(critical, StringComparison.Ordinal))
            && (Suggestion.Distance(dashed, meant) <= 2 || dashed == "root-password" || namesBackupKey))
        {
            Fault(line, message);
        }
        else
        {
            Warn(line, $"ignoring {message}");
        }
    }

    private void ReadSetting(string name, long line, YamlNode node)
    {
        // As in etcd, an empty value keeps the default. The exception is the compaction retention, where it means 0.
        var text = TextOf(name, line, node);
        if (name == BackupKeyFile.Flag && node is YamlNode.Value { Text: null or "" })
        {
            // This usually comes from an unset variable in a template, and must not turn encryption off.
            Fault(line, $"'{name}' is empty; name the key file, or remove the line for unencrypted backups");
        }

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

    private void Warn(long line, string words) => _warnings.Add($"{_path}:{line}: {words}");

    private void Fault(long line, string words) => _faults.Add($"{_path}:{line}: {words}");
}
