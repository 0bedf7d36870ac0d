using System.Text.RegularExpressions;
using System.Xml;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>Keeps an export without <c>--format</c> from writing a format that does not suit the file.</summary>
internal static partial class ExportTarget
{
    private const long PairBytesMax = 64 << 20;

    private static readonly DumpOptions AnyRecords = new(Format: null, RecordEncoding.Text);

    /// <summary>The format that a file name implies.</summary>
    public static DumpFormat FormatOf(string name) => DumpFormats.OfName(name) switch
    {
        DumpFormat.Json when Path.GetFileName(name).StartsWith("appsettings.", StringComparison.OrdinalIgnoreCase) =>
            DumpFormat.Nested,
        var format => format ?? DumpFormat.Json,
    };

    /// <param name="name">The file.</param>
    /// <param name="format">The format to write.</param>
    /// <param name="allowsForeign">Whether other flags show that this format is meant, whatever the extension.</param>
    /// <exception cref="CommandException">The file's extension promises another format.</exception>
    public static void ValidateName(string name, DumpFormat format, bool allowsForeign)
    {
        var extension = Path.GetExtension(name);
        if (DumpFormats.OfName(name) is not { } named)
        {
            if (!allowsForeign && ForeignExtension().IsMatch(extension))
            {
                throw CommandException.Usage(
                    $"export cannot write {extension} files; end the name with .json, .jsonl, .yaml, .env, "
                    + ".properties, .csv or .xml, or choose the content with --format");
            }
        }
        else if (named != format && (named, format) is not (DumpFormat.Json, DumpFormat.Nested))
        {
            throw CommandException.Usage(TablePrinter.Printable(
                $"\"{name}\" would get the format {format.Name()}, unlike its extension; choose another name"));
        }
    }

    /// <summary>Whether a settings file appears to have comments.</summary>
    public static bool HasComments(string name, CliContext context)
    {
        try
        {
            return File.ReadLines(HomePath.Expand(name, context.Environment)).Any(Comment().IsMatch);
        }
        catch (Exception e) when (DumpFile.IsOfFile(e))
        {
            return false;
        }
    }

    /// <summary>Returns whether the file exists and is not empty. Devices and pipes count as empty.</summary>
    /// <param name="name">The file.</param>
    /// <param name="context">Supplies the home directory.</param>
    /// <param name="format">Its format; null if no export could have written it.</param>
    public static bool HasContent(string name, CliContext context, out DumpFormat? format)
    {
        (format, var hasContent) = (null, false);
        try
        {
            var target = DumpFile.Resolve(new FileInfo(HomePath.Expand(name, context.Environment)));
            if (target is { Exists: true, Length: > 0 })
            {
                hasContent = true;
                using var file = target.OpenRead();
                format = Identify(file, name);
            }
        }
        catch (Exception e) when (e is InvalidDataException or XmlException || DumpFile.IsOfFile(e))
        {
            // The format stays unknown. A path that is unusable is reported when it is written.
        }

        return hasContent;
    }

    public static CommandException Mismatch(string name, DumpFormat? found, DumpFormat written) =>
        new(TablePrinter.Printable(found is { } format
            ? $"\"{name}\" has the format {format.Name()} and would be replaced with {written.Name()}; to keep its "
                + $"format, use `quorate export` with --format {format.Name()}, or choose another file"
            : $"\"{name}\" has content that an export would not preserve, such as another format or several "
                + $"documents; choose another file, or add --format {written.Name()} to discard that content"));

    private static DumpFormat? Identify(Stream file, string name)
    {
        var format = DumpFormats.Detect(file, name);
        if (format == DumpFormat.Json)
        {
            format = JsonShape.Detect(file, PairBytesMax, AnyRecords);
        }

        if (format == DumpFormat.Azure)
        {
            return null;
        }

        var notes = new DumpNotes();
        using var text = format == DumpFormat.Properties ? PropertiesDump.Open(file, notes) : TextEncoding.Open(file);
        if (format == DumpFormat.Jsonl)
        {
            var first = new JsonRecords(new JsonTokens(text, PairBytesMax), AnyRecords, notes).Read().FirstOrDefault();
            return first?.Flags is not null ? DumpFormat.Consul
                : DumpFormats.OfName(name) == DumpFormat.Jsonl ? DumpFormat.Jsonl
                : DumpFormat.Json;
        }

        // The first pair identifies a dump. A second document shows only at the end of a settings file.
        _ = (format switch
        {
            DumpFormat.Xml => XmlDump.Read(text, PairBytesMax).Take(1),
            DumpFormat.Csv => CsvDump.Read(text, PairBytesMax, new(), notes).Take(1),
            DumpFormat.Yaml => NestedReader.ReadYaml(file, document: null, notes),
            DumpFormat.Properties => PropertiesDump.Read(new SettingsText(text, PairBytesMax), document: null, notes),
            _ => [],
        }).Count();
        return format;
    }

    // After a value, a quote later in the line suggests that the sign is inside a string.
    [GeneratedRegex("""\A\s*(#|//|/\*)|\s(#|//)[^"']*\z""")]
    private static partial Regex Comment();

    // Scripts end backup names with anything, so only the extensions of known formats are rejected.
    [GeneratedRegex(
        """
        \A\.( toml | ini | conf | config | cfg | cnf | hcl | tf | tfvars | hocon | plist | reg | cue | kdl | edn | nix
        | tsv | xlsx? | ods | parquet | sql | sqlite3? | html? | md | pdf | sh | ps1 | bat | cs | js | ts | py | rb
        | php | gz | tgz | bz2 | xz | zst | zip | tar | 7z )\z
        """,
        RegexOptions.IgnoreCase | RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex ForeignExtension();
}
