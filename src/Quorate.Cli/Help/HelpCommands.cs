using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;

namespace Quorate.Cli.Help;

/// <summary><c>quorate help [COMMAND]</c> and <c>quorate version</c>.</summary>
internal static class HelpCommands
{
    public const string Name = "help";

    /// <summary>Creates <c>help COMMAND</c>, which is equivalent to <c>COMMAND --help</c>.</summary>
    public static Command Create(Command root, CliContext context)
    {
        var words = new Argument<string[]>("COMMAND")
        {
            Description = "The command to describe. Lists all commands if omitted.",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var command = new Command(Name, "Show help for a command.") { words };
        command.SetAction(parsed =>
        {
            var asked = parsed.GetValue(words) ?? [];
            if (asked is [HelpPrinter.ConnectionTopic])
            {
                return new HelpPrinter(context).PrintConnection();
            }

            var (found, path) = (root, root.Name);
            foreach (var word in asked)
            {
                if (found.Subcommands.FirstOrDefault(known => known.Name == word) is not { } next)
                {
                    new CommandError("invalid_argument", UsageErrors.UnknownCommand(path, word, found))
                        .Print(context, path);
                    return ExitCodes.Usage;
                }

                (found, path) = (next, $"{path} {word}");
            }

            return new HelpPrinter(context).Print(found);
        });
        return command;
    }

    /// <summary>Creates <c>version</c>, which also prints the API version, as etcdctl does.</summary>
    public static Command CreateVersion(CliContext context)
    {
        var command = new Command("version", "Print the Quorate version and the etcd API version.");
        command.SetAction(_ =>
        {
            context.Out.WriteLine(CliVersion.Line);
            context.Out.WriteLine($"API version: {Server.QuorateServer.ApiVersion.ToString(2)}");
            return ExitCodes.Ok;
        });
        return command;
    }
}
