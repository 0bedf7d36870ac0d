using System.CommandLine;
using System.CommandLine.Invocation;
using Quorate.Cli.Ctl;
using Quorate.Cli.Ctl.Exec;
using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Cli.Serve;
using Quorate.Cli.Shell;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;

namespace Quorate.Cli.Help;

/// <summary>Prints the help of a command. The examples come last, so that they stay on the screen.</summary>
internal sealed class HelpPrinter(CliContext context) : SynchronousCommandLineAction
{
    /// <summary>The argument of <c>help</c> that describes the connection options.</summary>
    public const string ConnectionTopic = "connection";

    /// <summary>The longest program name for which the examples fit. A longer path is shown as "quorate".</summary>
    public const int ProgramLengthMax = 13;

    private const string Indent = HelpWriter.Indent;
    private const int CommandColumn = 17;

    // Every client command accepts the connection options, so its help describes only these and names the others.
    private static readonly string[] MainConnectionOptions = ["--endpoints", "--timeout"];

    private readonly HelpWriter _help = new(context.Out);
    private readonly string _program = context.Called.Length <= ProgramLengthMax ? context.Called : ProgramName.Usual;

    /// <inheritdoc/>
    public override int Invoke(ParseResult parseResult) => Print(parseResult.CommandResult.Command);

    /// <summary>Prints a command's help, and returns the exit code.</summary>
    public int Print(Command command)
    {
        var path = HelpSyntax.PathOf(command);
        if (path is [ServeCommand.Name])
        {
            ServeHelp.Write(_help);
        }
        else
        {
            _help.Paragraph(command.Description ?? "");
            PrintUsage(command, string.Join(' ', path.Prepend(_program)));
            PrintCommands(command, isRoot: path is []);
            PrintArguments(command);
            PrintOptions(command);
        }

        if (path is [ShellCommand.Name])
        {
            ShellHelp.Write(_help);
        }

        _help.Heading("Examples:");
        foreach (var example in CommandExamples.ForHelp(command))
        {
            _help.Line($"{Indent}# {example.Comment}");
            _help.Line($"{Indent}{example.ToLine(_program)}");
        }

        if (command.Subcommands.Count > 0)
        {
            var help = string.Join(' ', [_program, HelpCommands.Name, .. path, "COMMAND"]);
            _help.Heading($"Run `{help}` for a command's options and examples.");
        }

        return ExitCodes.Ok;
    }

    /// <summary>Prints the connection options, and returns the exit code.</summary>
    public int PrintConnection()
    {
        _help.Paragraph("Every command that connects to a cluster accepts these options, before or after its name.");
        PrintOptions("Connection options:", ConnectionOptions());
        return ExitCodes.Ok;
    }

    private static IEnumerable<T> Visible<T>(IEnumerable<T> symbols)
        where T : Symbol => symbols.Where(symbol => !symbol.Hidden);

    private static string WithDefault(string description, string value) =>
        value.Length > 0 ? $"{description} [default: {TerminalText.Escape(value)}]" : description;

    private void PrintUsage(Command command, string invocation)
    {
        _help.Heading("Usage:");
        if (command.Action is not null && command.Parents.Any())
        {
            string[] words =
            [
                .. Visible(command.Arguments).Select(HelpSyntax.Of),
                .. command.Options.Where(option => option.Required).Select(HelpSyntax.Of),
                .. Visible(command.Options).Where(option => !option.Required).Take(1).Select(_ => "[options]"),
                .. command.Name == ExecCommand.Name ? ["-- COMMAND..."] : Array.Empty<string>(),
            ];
            _help.Paragraph(string.Join(' ', words), $"{Indent}{invocation} ");
        }

        if (command.Subcommands.Count > 0)
        {
            _help.Line($"{Indent}{invocation} COMMAND [options]");
        }

        if (command.Aliases.Count > 0)
        {
            _help.Heading($"Aliases: {string.Join(", ", command.Aliases)}");
        }
    }

    // The top-level list shows only the first sentence of each description, so that each command takes one line.
    private void PrintCommands(Command parent, bool isRoot)
    {
        var commands = Visible(parent.Subcommands).ToDictionary(command => command.Name);
        var groups = isRoot ? CommandGroups.All : [("Commands", [.. commands.Keys])];
        foreach (var (title, names) in groups.Where(group => group.Names.Length > 0))
        {
            _help.Heading($"{title}:");
            var column = Math.Max(CommandColumn, names.Max(name => name.Length) + (2 * Indent.Length));
            foreach (var name in names)
            {
                var text = commands[name].Description ?? "";
                _help.Term(name, isRoot ? text.Split(". ")[0].TrimEnd('.') : text, column);
            }
        }
    }

    private void PrintArguments(Command command)
    {
        if (Visible(command.Arguments).Any())
        {
            _help.Heading("Arguments:");
        }

        foreach (var argument in Visible(command.Arguments))
        {
            _help.Term(
                HelpSyntax.Of(argument), WithDefault(HelpSyntax.Describe(argument), HelpSyntax.DefaultOf(argument)));
        }
    }

    private void PrintOptions(Command command)
    {
        var options = Visible(command.Options).ToList();
        var shared = ConnectionOptions().Select(option => option.Name).ToList();
        if (!shared.All(name => options.Any(option => option.Name == name)))
        {
            PrintOptions("Options:", options);
            return;
        }

        PrintOptions("Options:", [.. options.Where(option => !shared.Contains(option.Name))]);
        PrintOptions("Connection options:", [.. options.Where(option => MainConnectionOptions.Contains(option.Name))]);
        _help.Paragraph(
            $"`{_program} {HelpCommands.Name} {ConnectionTopic}` describes the others: "
            + $"{string.Join(", ", shared.Except(MainConnectionOptions))}.",
            Indent);
    }

    private void PrintOptions(string title, IList<Option> options)
    {
        if (options.Count > 0)
        {
            _help.Heading(title);
        }

        foreach (var option in options)
        {
            var aliases = option.Aliases.Order(StringComparer.Ordinal).ToLookup(alias => alias.Length == "-x".Length);
            string[] names = [.. aliases[true], HelpSyntax.Of(option), .. aliases[false]];
            _help.Term(
                string.Join(", ", names),
                WithDefault(HelpSyntax.Describe(option), HelpSyntax.DefaultOf(option)));
        }
    }

    private IList<Option> ConnectionOptions()
    {
        var command = new Command(ConnectionTopic);
        new ClientOptions(context).AddConnectionTo(command);
        return command.Options;
    }
}
