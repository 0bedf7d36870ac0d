using System.Text;
using System.Text.RegularExpressions;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>The file of <c>export --like</c>. It is read in full, so the export may replace it.</summary>
internal sealed partial class LikeFile
{
    private const long BytesMax = 64 << 20;

    private readonly string _name;
    private readonly bool _expandsVariables;
    private readonly List<(ExportedSetting Setting, Range Lines)> _entries = [];
    private readonly string[] _lines = [];
    private readonly Encoding _encoding = new UTF8Encoding();

    private LikeFile(Stream file, string name, DumpOptions options)
    {
        _name = name;
        Format = file.Length switch
        {
            0 => throw new InvalidDataException("it is empty"),
            > BytesMax => throw new InvalidDataException($"it is larger than {BytesMax >> 20} MiB"),
            _ => DumpReader.DetectFormat(file, name, options, BytesMax),
        };
        _expandsVariables = Format == DumpFormat.Env
            && options.Dialect is null or EnvDialect.Shell or EnvDialect.Compose;
        var notes = new DumpNotes();
        using var text = Format == DumpFormat.Properties ? PropertiesDump.Open(file, notes) : TextEncoding.Open(file);
        var content = text.ReadToEnd().TrimStart(TextEncoding.ByteOrderMark);
        if (Format is DumpFormat.Env or DumpFormat.Properties)
        {
            content += content is [.., '\n' or '\r'] ? "" : content.Contains("\r\n") ? "\r\n" : "\n";
            _lines = LineEnd().Split(content)[..^1];
            _encoding = text.CurrentEncoding.Equals(Encoding.Latin1) ? Encoding.Latin1 : _encoding;
        }

        var lines = new SettingsText(new StringReader(content), BytesMax);
        var isGuess = (options.Format ?? DumpFormats.OfName(name)) is null;
        foreach (var pair in Format switch
        {
            DumpFormat.Env => new EnvReader(lines, options.Dialect, notes) { IsGuess = isGuess }.Read(),
            DumpFormat.Properties => PropertiesDump.Read(lines, options.Document, notes),
            DumpFormat.Yaml => NestedReader.ReadYaml(file, options.Document, notes),
            DumpFormat.Nested => NestedReader.ReadJson(new JsonTokens(new StringReader(content), BytesMax), notes),
            DumpFormat.Azure => throw new InvalidDataException(
                "it is an export of Azure App Configuration, which can be imported but not written"),
            _ => throw new InvalidDataException(
                "it is not nested JSON, YAML, .env or properties; if it is, name the format with --format"),
        })
        {
            var setting = new ExportedSetting(Encoding.UTF8.GetString(pair.Key), pair.Value);
            _entries.Add((setting, (int)(pair.Line - 1)..(int)(lines.Line - 1)));
        }

        Root = Format switch
        {
            DumpFormat.Yaml => NestedReader.ReadYamlTree(file, options.Document),
            DumpFormat.Nested => NestedReader.ReadJsonTree(new JsonTokens(new StringReader(content), BytesMax)),
            _ => null,
        };
    }

    public DumpFormat Format { get; }

    /// <summary>The document; null for .env and properties.</summary>
    public YamlNode? Root { get; }

    /// <summary>Whether the export replaces this file.</summary>
    public bool IsReplaced { get; set; }

    /// <exception cref="CommandException">It cannot be read, or does not hold settings.</exception>
    public static async Task<LikeFile> ReadAsync(
        string name, DumpOptions options, CliContext context, CancellationToken cancellationToken)
    {
        await using var file = await DumpFile.OpenAsync(name == "-" ? null : name, context, cancellationToken);
        try
        {
            return new LikeFile(file, name, options);
        }
        catch (Exception e) when (e is InvalidDataException or IOException)
        {
            throw Fault(name, e.Message);
        }
    }

    public bool Has(string name) => _entries.Exists(entry => entry.Setting.Name == name);

    /// <summary>Warns about the settings of this file that are not stored.</summary>
    /// <exception cref="CommandException">So many are missing that the prefix is probably wrong.</exception>
    public void Compare(List<ExportedSetting> settings, ExportNotes notes)
    {
        var names = _entries.Select(entry => entry.Setting.Name).Distinct().ToList();
        var missing = names.Except(settings.Select(setting => setting.Name)).ToList();
        var flags = Root is null ? "--prefix and --separator" : "--prefix";
        if (settings is [] || (names.Count > 0 && missing.Count == names.Count))
        {
            throw Fault(_name, $"none of its settings is stored; check {flags}");
        }

        if (IsReplaced && missing.Count > names.Count / 2)
        {
            throw Fault(
                _name,
                $"it would lose {missing.Count} of its {names.Count} settings, which are not stored; check {flags}, or "
                + "export to another file");
        }

        missing.ForEach(name => notes.Warn("settings of the --like file are not stored, and are left out", name));
    }

    /// <summary>Copies a .env or properties file, except for the entries that differ from the settings.</summary>
    /// <param name="settings">The settings to write.</param>
    /// <param name="file">The output.</param>
    /// <param name="format">Formats an entry, given whether this file already has its name.</param>
    /// <param name="notes">Receives the warnings.</param>
    public void WriteLines(
        List<ExportedSetting> settings, Stream file, Func<ExportedSetting, bool, string> format, ExportNotes notes)
    {
        // Format all entries first, so that a pipe gets nothing if one of them is rejected.
        using var text = new StringWriter();
        text.NewLine = _lines[0].EndsWith("\r\n", StringComparison.Ordinal) ? "\r\n" : "\n";
        var (stored, next, last) = (settings.ToDictionary(setting => setting.Name), 0, "");
        foreach (var (old, lines) in _entries)
        {
            text.Write(string.Concat(_lines[next..lines.Start]));
            (next, last) = (lines.End.Value, string.Concat(_lines[lines]));
            if (!stored.TryGetValue(old.Name, out var setting))
            {
                last = "";
            }
            else if (!setting.Value.AsSpan().SequenceEqual(old.Value))
            {
                if (_expandsVariables && Expansion().IsMatch(last) && Expansion().IsMatch($"={setting.Text}"))
                {
                    notes.Warn("changed values are quoted, so $NAME and ~ are no longer expanded in them", old.Name);
                }

                last = (Format == DumpFormat.Env ? Export().Match(last).Value : "") + format(setting, true);
                last += text.NewLine;
            }

            text.Write(last);
        }

        // New entries follow the last one, so that they are in its document. It must not continue onto their line.
        var added = settings.ExceptBy(_entries.Select(entry => entry.Setting.Name), setting => setting.Name).ToList();
        text.Write(added is not [] && last.TrimEnd('\r', '\n').EndsWith('\\') ? text.NewLine : "");
        foreach (var setting in added)
        {
            text.WriteLine((Format == DumpFormat.Env ? Export().Match(last).Value : "") + format(setting, false));
        }

        text.Write(string.Concat(_lines[next..]));
        file.Write(_encoding.GetBytes(text.ToString()));
    }

    private static CommandException Fault(string name, string cause) =>
        new(TablePrinter.Printable($"\"{name}\" cannot be used with --like: {cause}"));

    [GeneratedRegex(@"(?<=\n|\r(?!\n))")]
    private static partial Regex LineEnd();

    [GeneratedRegex(@"\A[ \t]*(export|declare\s+-x)[ \t]+(?=\w)")]
    private static partial Regex Export();

    // An entry whose value starts with a tilde, or has $NAME and no single quotes around it.
    [GeneratedRegex(@"\A[^=]*=(~|(?!').*\$[A-Za-z_])")]
    private static partial Regex Expansion();
}
