using System.CommandLine;
using Quorate.Client;

namespace Quorate.Cli.Shell.Commands;

/// <summary>The <c>[-range] KEY [MAXKEY]</c> arguments of the commands that read, delete and watch keys.</summary>
internal sealed class KeySelection(KeyArguments keys, bool isOptional = false)
{
    private readonly Argument<string?> _key = keys.Bytes("KEY", isOptional);
    private readonly Argument<string?> _maxKey = keys.Bytes("MAXKEY", isOptional: true);
    private readonly Option<bool> _prefix = KeyArguments.Flag("--prefix", "same as -range");
    private readonly Option<bool> _range = KeyArguments.Flag(
        "-range",
        "all keys with the prefix KEY, or from KEY up to but not including MAXKEY (\"\" for no upper bound)");

    /// <summary>Adds the range options to a command, and makes KEY and MAXKEY its first arguments.</summary>
    public Command AddTo(Command command)
    {
        command.Options.Add(_range);
        command.Options.Add(_prefix);
        command.Arguments.Insert(0, _key);
        command.Arguments.Insert(1, _maxKey);
        return command;
    }

    public bool IsRange(ParseResult parsed) => parsed.GetValue(_range) || parsed.GetValue(_prefix);

    /// <summary>The selected key or range.</summary>
    public KeyRange Read(ParseResult parsed) =>
        IsRange(parsed) ? keys.Range(parsed, _key, _maxKey) : keys.One(parsed, _key, _maxKey);
}
