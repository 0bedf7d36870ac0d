using System.Globalization;
using System.Text;
using Quorate.Cli.Errors;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>A setting to write. Its value stays UTF-8 until then, which halves the memory of an export.</summary>
internal readonly record struct ExportedSetting(string Name, byte[] Value)
{
    public string Text => Encoding.UTF8.GetString(Value);

    /// <summary>The list index that a part of a name stands for; null if it is not one.</summary>
    public static int? IndexOf(string part) =>
        part is not ['0', _, ..] && int.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out var index)
            ? index
            : null;

    /// <summary>The part of the name from a position up to the next slash.</summary>
    public string PartAt(int start) => Name[start..].Split('/', 2)[0];
}

/// <summary>Writes the formats that hold settings.</summary>
internal sealed class SettingsWriter(DumpFormat format, DumpOptions options, LikeFile? like, ExportNotes notes)
{
    /// <summary>Whether booleans and numbers are written without quotes.</summary>
    public bool IsTyped
    {
        get;
        init => field = value && format is not (DumpFormat.Nested or DumpFormat.Yaml)
            ? throw CommandException.Usage("--typed applies only to --format nested and yaml")
            : value;
    }

    /// <summary>Whether the file of <c>--like</c> has a setting, even if its key looks like a folder.</summary>
    public bool Expects(string name) => like?.Has(name) == true;

    public void Write(List<ExportedSetting> settings, Stream file)
    {
        settings = options.Separator is { } separator ? Rename(settings, separator) : settings;
        like?.Compare(settings, notes);
        switch (format)
        {
            case DumpFormat.Nested:
                NestedWriter.WriteJson(Nest(settings), file);
                break;
            case DumpFormat.Yaml:
                NestedWriter.WriteYaml(Nest(settings), file);
                break;
            case DumpFormat.Env:
                WriteLines(settings, file, new EnvWriter(options.Dialect, notes) { OmitsQuotes = like != null }.Format);
                break;
            default:
                WriteLines(settings, file, (setting, _) => PropertiesDump.Format(setting));
                break;
        }
    }

    private SettingNode Nest(List<ExportedSetting> settings)
    {
        var advice = like is null
            ? "add --like FILE to follow the original file"
            : "add them to the --like file to set their form";
        var guess = new GuessedTree(format, IsTyped, notes, advice);
        return like?.Root is { } root
            ? new LikeTree(format, guess, notes).Build(root, settings)
            : guess.Nest(settings, start: 0, depth: 0);
    }

    private void WriteLines(List<ExportedSetting> settings, Stream file, Func<ExportedSetting, bool, string> entryOf)
    {
        if (like is not null)
        {
            like.WriteLines(settings, file, entryOf, notes);
            return;
        }

        // Format all entries first, so that a pipe gets nothing if one of them is rejected.
        var entries = settings.ConvertAll(setting => Encoding.UTF8.GetBytes($"{entryOf(setting, false)}\n"));
        entries.ForEach(entry => file.Write(entry));
    }

    private List<ExportedSetting> Rename(List<ExportedSetting> settings, string separator)
    {
        var keys = new Dictionary<string, string>();
        return settings.ConvertAll(setting =>
        {
            var name = SettingNames.Flatten(setting.Name, separator);
            if (!keys.TryAdd(name, setting.Name))
            {
                throw new CommandException(
                    $"{ExportNotes.Quote(keys[name])} and {ExportNotes.Quote(setting.Name)} would both be written as "
                    + $"{ExportNotes.Quote(name)}; use another --separator or another format");
            }

            if (name.Replace(separator, "/") != setting.Name)
            {
                notes.Warn("an import with this --separator would store these settings under other keys", setting.Name);
            }

            return setting with { Name = name };
        });
    }
}
