using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Terminal;

namespace Quorate.Cli.Ctl.Users;

/// <summary>The options of <c>user add</c> and <c>user passwd</c> that choose where the password comes from.</summary>
internal sealed class NewPassword(PasswordInput input)
{
    public const string Flag = "--new-user-password";

    private readonly Option<string?> _given = new(Flag)
    {
        Description = "The password. Other users of this machine can see a command line, so prefer the prompt.",
        HelpName = "PASSWORD",
    };

    private readonly Option<bool> _interactive = new("--interactive")
    {
        Description = "Ask for the password at the terminal. With --interactive=false, or without a terminal, it is "
            + "read from the next line of input.",
        DefaultValueFactory = static _ => true,
    };

    public void AddTo(Command command)
    {
        command.Options.Add(_given);
        command.Options.Add(_interactive);
    }

    public bool IsGiven(ParseResult parsed) => parsed.GetValue(_given) is not null;

    /// <exception cref="CommandException">No password was given, or its confirmation differs.</exception>
    public async Task<string> ReadAsync(AuthCall call, string user)
    {
        if (call.Parsed.GetValue(_given) is { } given)
        {
            return given.Length > 0 ? given : throw CommandException.Usage($"{Flag} is empty");
        }

        var isInteractive = call.Parsed.GetValue(_interactive);
        if (!input.Prompts(isInteractive))
        {
            var line = await input.ReadLineAsync(isInteractive, call.CancellationToken);
            return line is null || (line.Length == 0 && isInteractive)
                ? throw CommandException.Usage(
                    $"the input has no password; put it on a line of its own, or use {Flag}")
                : line;
        }

        var name = TablePrinter.Printable(user);
        var password = await PromptAsync($"Password of {name}: ");
        return password.Length == 0 ? throw CommandException.Usage("the password is empty; nothing was changed")
            : password == await PromptAsync($"Type password of {name} again for confirmation: ") ? password
            : throw CommandException.Usage("the passwords are different; nothing was changed");

        async Task<string> PromptAsync(string prompt) => await input.PromptAsync(prompt, call.CancellationToken)
            ?? throw new CommandException("cancelled; nothing was changed");
    }
}
