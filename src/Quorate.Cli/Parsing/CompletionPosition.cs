using System.CommandLine;

namespace Quorate.Cli.Parsing;

/// <summary>Identifies what the word under tab completion belongs to, on the command line or in the shell.</summary>
/// <param name="Command">The command that it belongs to.</param>
/// <param name="Target">
/// The argument or option that takes the word; null if the command takes no more arguments.
/// </param>
internal readonly record struct CompletionPosition(Command Command, Symbol? Target)
{
    /// <summary>
    /// Returns the position of the next word, given the words already typed after the command's name.
    /// </summary>
    public static CompletionPosition Behind(Command command, IEnumerable<string> words)
    {
        var (position, wantsValue) = (0, (Option?)null);
        foreach (var word in words)
        {
            var name = word.Split('=')[0];
            if (wantsValue is not null)
            {
                wantsValue = null;
            }
            else if (command.Options.FirstOrDefault(known => known.Aliases.Append(known.Name).Contains(name))
                is { } option)
            {
                wantsValue = option.ValueType == typeof(bool) || name != word ? null : option;
            }
            else if (command.Subcommands.FirstOrDefault(known => known.Name == word) is { } inner)
            {
                command = inner;
            }
            else
            {
                position++;
            }
        }

        return new CompletionPosition(command, (Symbol?)wantsValue ?? command.Arguments.ElementAtOrDefault(position));
    }
}
