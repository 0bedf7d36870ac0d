using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;

namespace Quorate.Cli.Offline;

/// <summary>Asks the user to type the member's name, because "yes" is too easily typed in the wrong window.</summary>
internal static class Confirmation
{
    /// <summary>Returns if the user confirms, or has already passed <c>--yes</c>.</summary>
    /// <exception cref="CommandException">The user did not confirm, or there is no terminal.</exception>
    public static void Require(CliContext context, string memberName, bool isGiven)
    {
        if (isGiven)
        {
            return;
        }

        if (!context.IsInteractive)
        {
            throw new CommandException(
                "nothing was changed: this command needs confirmation at a terminal; in a script, add --yes")
            {
                Code = "invalid_argument",
            };
        }

        context.Out.Write($"Type the name of the member ({TablePrinter.Printable(memberName)}) to confirm: ");
        context.Out.Flush();
        using var input = new StreamReader(context.RawIn, leaveOpen: true);
        if (input.ReadLine()?.Trim() != memberName.Trim())
        {
            throw new CommandException("nothing was changed: the name does not match");
        }
    }
}
