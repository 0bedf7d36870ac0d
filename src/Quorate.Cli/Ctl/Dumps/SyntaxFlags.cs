using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>The flags that describe the syntax of a file. Each command offers those that apply to it.</summary>
internal sealed class SyntaxFlags
{
    public Option<long> Document { get; } =
        NumberOption.Create("--document", "The document to read, counted from 1.");

    public Option<string> Dialect { get; } =
        new Option<string>("--dialect") { Description = "The program that a .env file is written for." }
            .AcceptOnlyFromAmong([.. Enum.GetNames<EnvDialect>().Select(name => name.ToLowerInvariant())]);

    public Option<string> Separator { get; } =
        new("--separator") { HelpName = "TEXT", Description = "Stands for / in .env and properties names, like __." };

    public Option<string> KeyColumn { get; } =
        new("--key-column") { HelpName = "NAME", Description = "The name or number of the CSV column of keys." };

    public Option<string> ValueColumn { get; } =
        new("--value-column") { HelpName = "NAME", Description = "The name or number of the CSV column of values." };

    public Option<bool> NoHeader { get; } = new("--no-header") { Description = "The first CSV row holds data." };

    public Option<string[]> Label { get; } = new("--label")
    {
        HelpName = "NAME",
        Description = "The label to read from an Azure export; '' means no label. Repeat it to let a later label "
            + "override an earlier one.",
    };

    public DumpOptions Apply(ParseResult parsed, DumpOptions options)
    {
        options = options with { Labels = [.. (parsed.GetValue(Label) ?? []).Select(ReadLabel)] };
        if (options is { Labels: [_, ..], Format: null })
        {
            options = options with { Format = DumpFormat.Azure };
        }

        if (parsed.GetResult(Document) is { Implicit: false })
        {
            options = parsed.GetValue(Document) is > 0 and var number
                ? options with { Document = number }
                : throw CommandException.Usage("--document counts from 1");
        }

        var columns = new CsvColumns(Read(parsed, KeyColumn), Read(parsed, ValueColumn), !parsed.GetValue(NoHeader));
        if (columns != options.Columns)
        {
            options = options.Format is null or DumpFormat.Csv
                ? options with { Format = DumpFormat.Csv, Columns = columns }
                : throw CommandException.Usage("--key-column, --value-column and --no-header apply only to CSV");
        }

        options = options with { Separator = Read(parsed, Separator) };
        return parsed.GetValue(Dialect) is not { } dialect ? options
            : options.Format is not (null or DumpFormat.Env)
                ? throw CommandException.Usage("--dialect applies only to --format env")
            : options with { Format = DumpFormat.Env, Dialect = Enum.Parse<EnvDialect>(dialect, ignoreCase: true) };
    }

    /// <summary>Rejects a missing value. In <c>--separator $EMPTY --dry-run</c>, it would be the next flag.</summary>
    public static string? Read(ParseResult parsed, Option<string> option) => parsed.GetValue(option) switch
    {
        "" or ['-', '-', _, ..] => throw CommandException.Usage($"{option.Name} needs a value"),
        var value => value,
    };

    // Azure's own tools write the absence of a label as \0.
    private static string ReadLabel(string label) => label switch
    {
        ['-', '-', _, ..] => throw CommandException.Usage("--label needs a value"),
        @"\0" => "",
        _ => label,
    };
}
