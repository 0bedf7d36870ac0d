using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.Text;
using Quorate.Node;
using Quorate.Storage;

namespace Quorate.Cli.Offline;

/// <summary>Code shared by the commands that work on a stopped node's files.</summary>
internal static class OfflineCommand
{
    /// <summary>
    /// The file system used to change a data directory. Files created under sudo get the owner of their parent
    /// directory, so that they belong to the service user and not to root.
    /// </summary>
    public static RealFileSystem Files { get; } = new() { InheritsOwner = true };

    /// <summary>The <c>--data-dir</c> option. It has no default, because these commands cannot be undone.</summary>
    public static Option<string> DataDirectory() => new("--data-dir")
    {
        Description = "The data directory of a stopped node.",
        HelpName = "DIR",
        Required = true,
    };

    /// <summary>Returns the full path of a data directory, with <c>~</c> expanded.</summary>
    public static string FullPath(string path, CliContext context) => path.Trim().Length > 0
        ? Path.GetFullPath(HomePath.Expand(Path.Exists(path) ? path : path.Trim(), context.Environment))
        : throw CommandException.Usage("the path of a data directory is empty");

    public static Option<bool> Yes() => new("--yes")
    {
        Description = "Do not ask for confirmation.",
    };

    public static Option<bool> Json() => new("--json") { Description = "Print one JSON object; requires --yes." };

    /// <summary>
    /// Rejects <c>--json</c> without <c>--yes</c>. JSON output is for scripts, which cannot answer the confirmation
    /// prompt that asks for the member's name.
    /// </summary>
    public static void RequireYes(Command command, Option<bool> yes, Option<bool> json) =>
        command.Validators.Add(result =>
        {
            if (result.GetValue(json) && !result.GetValue(yes))
            {
                result.AddError("--json cannot ask for confirmation: add --yes");
            }
        });

    /// <summary>
    /// Sets the command's action. A command, storage or recovery error is printed as one line and mapped to an exit
    /// code.
    /// </summary>
    public static void SetBody(Command command, CliContext context, Func<ParseResult, int> body) =>
        command.SetAction(parsed =>
        {
            try
            {
                return body(parsed);
            }
            catch (Exception e) when (e is CommandException or StorageException or RecoveryRefusedException)
            {
                ErrorOf(e).Print(context);
                return (e as CommandException)?.ExitCode ?? ExitCodes.Error;
            }
        });

    // An I/O error is reported with the outcome "unknown", because it may leave the files partly changed. A rejected
    // command or recovery leaves them untouched.
    private static CommandError ErrorOf(Exception fault)
    {
        var message = LogText.OneLine(fault.Message);
        return fault switch
        {
            CommandException command => new CommandError(command.Code, message),
            RecoveryRefusedException => new CommandError("precondition_failed", message),
            _ => new CommandError("internal", message) { Outcome = "unknown" },
        };
    }

    /// <summary>Locks a directory without changing it. If it is in use, the error names the process.</summary>
    public static DataDirectory Open(IFileSystem files, string path, string advice = "stop the node first")
    {
        try
        {
            return Storage.DataDirectory.OpenUnchanged(files, path);
        }
        catch (IdentityException e) when (e.IsInUse)
        {
            throw new CommandException($"{path} is in use by {OpenFiles.DescribeUser(path)}: {advice}");
        }
    }
}
