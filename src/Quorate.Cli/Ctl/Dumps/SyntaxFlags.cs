using System.CommandLine;
using Quorate.Cli.Common;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>The flags of <c>import</c> and <c>kvload</c> that resolve an ambiguous settings file.</summary>
internal sealed class SyntaxFlags
{
    public Option<long> Document { get; } =
        NumberOption.Create("--document", "The document to read, counted from 1.");

    public Option<string> Dialect { get; } =
        new Option<string>("--dialect") { Description = "The program that a .env file is written for." }
            .AcceptOnlyFromAmong([.. Enum.GetNames<EnvDialect>().Select(name => name.ToLowerInvariant())]);

    public DumpOptions Apply(ParseResult parsed, DumpOptions options)
    {
        if (parsed.GetResult(Document) is { Implicit: false })
        {
            options = parsed.GetValue(Document) is > 0 and var number
                ? options with { Document = number }
                : throw CommandException.Usage("--document counts from 1");
        }

        return parsed.GetValue(Dialect) is not { } dialect ? options
            : options.Format is not (null or DumpFormat.Env)
                ? throw CommandException.Usage("--dialect applies only to --format env")
            : options with { Format = DumpFormat.Env, Dialect = Enum.Parse<EnvDialect>(dialect, ignoreCase: true) };
    }
}
