using System.CommandLine;

namespace Quorate.Cli.Shell;

/// <summary>
/// A shell command, which must be listed in <see cref="ReplCommands"/>. It uses the same parser as the command line, so
/// that syntax and usage errors are consistent.
/// </summary>
internal abstract class ReplCommand
{
    /// <summary>The command's names, description and arguments.</summary>
    public abstract Command Syntax { get; }

    /// <summary>The preformatted text that <c>help</c> prints below the usage.</summary>
    public abstract string Details { get; }

    /// <summary>
    /// Usage examples. They must work whether the shell reads keys and values as text or as hexadecimal.
    /// </summary>
    public virtual string Examples => Syntax.Name;

    /// <summary>The command's name and aliases.</summary>
    public IEnumerable<string> Names => Syntax.Aliases.Prepend(Syntax.Name);

    /// <summary>Whether the command uses the open transaction, and is rerun by <c>retry</c>.</summary>
    public virtual bool JoinsTransaction => false;

    /// <summary>
    /// Whether the arguments are keys and values. If so, the parser receives them as typed, including any quotes.
    /// </summary>
    public virtual bool TakesBytes => false;

    /// <summary>Converts the words after the command's name to the parser's input.</summary>
    public virtual IEnumerable<string> ArgumentsOf(IReadOnlyList<ReplWord> words) =>
        words.Select(word => TakesBytes ? word.Typed : word.Text);

    /// <summary>Whether the command changes keys or members. A read-only shell rejects it if so.</summary>
    public virtual bool Changes(ParseResult parsed) => false;

    /// <summary>Runs the command. An exception fails the command, not the shell.</summary>
    public abstract Task RunAsync(ParseResult parsed, ReplSession session, CancellationToken cancellationToken);
}
