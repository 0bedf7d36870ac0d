using System.CommandLine;
using System.CommandLine.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.Text;

namespace Quorate.Cli.Parsing;

/// <summary>Parser settings and helpers shared by the command line and the shell.</summary>
internal static class CommandParser
{
    /// <summary>Response files are disabled because keys and values may start with "@".</summary>
    public static ParserConfiguration Configuration { get; } = new()
    {
        ResponseFileTokenReplacer = null,
        EnablePosixBundling = false,
    };

    /// <summary>
    /// Parses the arguments. Returns null and an error message if the parser throws, which happens when a validator
    /// reads an option whose value is missing or invalid.
    /// </summary>
    public static ParseResult? TryParse(Command root, string[] args, out string error)
    {
        try
        {
            error = "";
            return root.Parse(args, Configuration);
        }
        catch (InvalidOperationException invalid)
        {
            error = LogText.OneLine(invalid.Message).TrimEnd('.');
            return null;
        }
    }

    /// <summary>The full name of a command, such as <c>quorate member add</c>.</summary>
    public static string PathOf(CommandResult command) =>
        command.Parent is CommandResult parent ? $"{PathOf(parent)} {command.Command.Name}" : ProgramName.Usual;

    public static void RejectEmpty(Argument<string> argument) => argument.Validators.Add(result =>
    {
        if (string.IsNullOrEmpty(result.GetValueOrDefault<string>()))
        {
            result.AddError($"{argument.Name} is empty");
        }
    });
}
