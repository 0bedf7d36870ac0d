using System.CommandLine;
using System.Text.RegularExpressions;
using Quorate.Cli.Text;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>The file formats of docs/operations/import.md.</summary>
internal enum DumpFormat
{
    /// <summary>An array of records when writing; any of the JSON formats when reading.</summary>
    Json,
    Jsonl,
    Consul,
    Csv,
    Xml,
    Nested,
    Yaml,
    Env,
    Properties,

    /// <summary>An export of Azure App Configuration. It can only be read.</summary>
    Azure,
}

/// <summary>Selects a format from an option, a file name or the content.</summary>
internal static partial class DumpFormats
{
    private const int SampleChars = 64 * 1024;

    public static Option<string> NewOption(string description, bool isForWriting = false) =>
        new Option<string>("--format") { Description = description }.AcceptOnlyFromAmong(
            [.. Enum.GetValues<DumpFormat>().Where(one => !isForWriting || one != DumpFormat.Azure).Select(Name)]);

    public static string Name(this DumpFormat format) => format.ToString().ToLowerInvariant();

    public static DumpFormat? Parse(string? option) =>
        option is null ? null : Enum.Parse<DumpFormat>(option, ignoreCase: true);

    /// <summary>Whether this is a format for application settings. Such a file omits the keys' common prefix.</summary>
    public static bool HoldsSettings(this DumpFormat format) =>
        format is DumpFormat.Nested or DumpFormat.Yaml or DumpFormat.Env or DumpFormat.Properties or DumpFormat.Azure;

    /// <summary>For a settings format, makes the key prefix a folder.</summary>
    public static byte[] CompletePrefix(this DumpFormat format, byte[] prefix) =>
        format.HoldsSettings() ? SettingNames.AsFolder(prefix) : prefix;

    public static DumpFormat? OfName(string name) => Path.GetExtension(name).ToLowerInvariant() switch
    {
        ".json" => DumpFormat.Json,
        ".jsonl" or ".ndjson" => DumpFormat.Jsonl,
        ".csv" => DumpFormat.Csv,
        ".xml" => DumpFormat.Xml,
        ".yaml" or ".yml" => DumpFormat.Yaml,
        ".properties" => DumpFormat.Properties,
        ".env" => DumpFormat.Env,
        _ => Path.GetFileName(name).StartsWith(".env.", StringComparison.Ordinal) ? DumpFormat.Env : null,
    };

    /// <summary>
    /// Detects a file's format. The content overrides the file extension, because the shell's <c>kvsave --format</c>
    /// can write a format that does not match the extension.
    /// </summary>
    public static DumpFormat Detect(Stream file, string name)
    {
        using var text = TextEncoding.Open(file);
        while (text.Peek() is ' ' or '\t' or '\r' or '\n' or TextEncoding.ByteOrderMark)
        {
            text.Read();
        }

        var sample = new char[SampleChars];
        var line = new string(sample, 0, text.ReadBlock(sample)).Split(['\r', '\n'], StringSplitOptions.TrimEntries)
            .FirstOrDefault(one => one is not ("" or ['#', ..]), "");
        return (line, OfName(name)) switch
        {
            (['`', '`', '`', ..], _) => throw new InvalidDataException("remove the Markdown code fence around it"),
            (['<', not '<', ..], _) => DumpFormat.Xml,
            (_, DumpFormat.Yaml) => DumpFormat.Yaml,
            (['{' or '[', ..] or ['/', '/' or '*', ..], _) => DumpFormat.Json,
            (_, DumpFormat.Env) => DumpFormat.Env,
            (not "key,value,encoding", DumpFormat.Properties) => DumpFormat.Properties,
            (_, null) when EnvStart().IsMatch(line) => DumpFormat.Env,
            (_, null) when YamlStart().IsMatch(line) => DumpFormat.Yaml,
            _ => DumpFormat.Csv,
        };
    }

    // Matches a NAME= line of a .env file, but not "sep=;", which is the first line of some CSV files.
    [GeneratedRegex(@"^(?!sep=.?$)(export\s+|declare -x )?[\w.-]+\s*=")]
    private static partial Regex EnvStart();

    [GeneratedRegex(@"^(---|%YAML|[^,;\t|]+:(\s|$))")]
    private static partial Regex YamlStart();
}
