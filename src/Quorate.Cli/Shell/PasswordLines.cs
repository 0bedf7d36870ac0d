using System.Text.RegularExpressions;
using Quorate.Cli.Ctl.Users;
using Quorate.Cli.Text;

namespace Quorate.Cli.Shell;

/// <summary>
/// Recognizes lines that may hold a password, which must stay out of the history and out of error messages. It works on
/// unparsed words and errs on the side of secrecy, because a mistyped command contains the password too.
/// </summary>
internal sealed partial class PasswordLines(ReplCommands commands)
{
    private static readonly string[] WithoutPassword = ["get", "list", "delete", "grant-role", "revoke-role"];
    private static readonly string[] AboutUsers = ["user", "useradd", "adduser", "passwd", "login"];

    /// <summary>Whether any command on the line, even in a comment, may include a password.</summary>
    public bool MayHoldPassword(string line) => Commands(line.TrimStart().TrimStart('#')).Any(MayHoldPassword);

    /// <summary>
    /// Whether the line has a <c>user add</c> or <c>user passwd</c> command that must ask for the password.
    /// </summary>
    public static bool AsksForPassword(string line) => Commands(line).Any(words =>
        words is [UserCommand.Name, "add" or "passwd", ..]
        && !words.Any(word => word.Contains(':') || PasswordFlag().IsMatch(word) || word == "--no-password"));

    private bool MayHoldPassword(string[] words)
    {
        if (words.Any(PasswordFlag().IsMatch))
        {
            return true;
        }

        // `user add NAME` is safe, but any further word may be a misplaced password.
        if (words is [UserCommand.Name, .. var rest])
        {
            var operands = rest.Where(word => !HarmlessFlag().IsMatch(word)).ToArray();
            return !(operands is [var verb, ..] && WithoutPassword.Contains(verb))
                && (operands.Length > 2 || operands.Any(word => word.Contains(':')));
        }

        // An unknown command may also hold a password if it resembles a user command, as in `usr add a:b`, `login a b`
        // or `etcdctl user add a:b`.
        return commands.TryFind(words[0]) is null
            && words.SkipLast(1).Any(word => word.All(char.IsLetter) && Suggestion.For(word, AboutUsers) is not null);
    }

    private static IEnumerable<string[]> Commands(string line) => ReplParser.Split(line)
        .Select(words => words.Select(word => word.Trim('"', '\'').ToLowerInvariant()).ToArray());

    // --password, --new-user-password and their misspellings, and the flags that accept NAME:PASSWORD or a token.
    [GeneratedRegex("^-+(?!no-password$)(pas|new-|[a-z-]*passw|user(=|$)|[a-z-]*token)")]
    private static partial Regex PasswordFlag();

    [GeneratedRegex("^(--no-password|--interactive(=[a-z01]+)?|--json|--help|-h)$")]
    private static partial Regex HarmlessFlag();
}
