using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Client;
using Shared;

namespace Quorate.Cli.Ctl.Keys;

/// <summary>
/// <c>--match</c>, which makes KEY a pattern. It is not in <see cref="KeyOptions"/>, so that no command that deletes
/// keys or grants permissions can accept it.
/// </summary>
internal sealed class MatchOption
{
    public const string Name = "--match";

    private readonly Option<bool> _match = new(Name)
    {
        Description = "Treat KEY as a pattern: * matches any text between slashes, and ** any number of levels. "
            + "Quote it, as in 'services/*/health'. A backslash escapes.",
    };

    public void AddTo(Command command) => command.Options.Add(_match);

    /// <summary>Returns the pattern, or null without the option.</summary>
    /// <param name="parsed">The command line.</param>
    /// <param name="keys">What the other arguments select.</param>
    /// <exception cref="CommandException">The pattern is invalid, or the arguments select a range.</exception>
    public KeyPattern? Read(ParseResult parsed, KeyRange keys)
    {
        if (!parsed.GetValue(_match))
        {
            return null;
        }

        if (!keys.IsOneKey)
        {
            throw CommandException.Usage(
                $"{Name} cannot be combined with --prefix, --from-key or RANGE_END. Quote the pattern, so that the "
                + "shell does not expand it, and end it with /** to include all keys below");
        }

        return KeyPattern.TryParse(keys.Key.Span, out var pattern, out var error)
            ? pattern
            : throw CommandException.Usage(error);
    }
}
