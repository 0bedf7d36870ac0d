using System.CommandLine;
using Quorate.Cli.Ctl.Keys;
using Quorate.Cli.Errors;
using Quorate.Client;

namespace Quorate.Cli.Shell.Commands;

/// <summary>The <c>[-range] KEY [MAXKEY]</c> arguments of the commands that read, delete and watch keys.</summary>
internal sealed class KeySelection(KeyArguments keys, bool isOptional = false) : IKeyArguments
{
    public const string RangeEnd = "--range-end";

    /// <summary>The names of the options that select a range.</summary>
    public static readonly string[] Options = ["-range", "--prefix", "--from-key", RangeEnd];

    private readonly Argument<string?> _key = keys.Bytes("KEY", isOptional);
    private readonly Argument<string?> _maxKey = keys.Bytes("MAXKEY", isOptional: true);
    private readonly Option<bool> _prefix = KeyArguments.Flag("--prefix", "Same as -range.");
    private readonly Option<bool> _fromKey = KeyArguments.Flag("--from-key", "Select KEY and all keys after it.");
    private readonly Option<bool> _range = KeyArguments.Flag(
        "-range",
        "Select all keys with the prefix KEY, or from KEY up to but not including MAXKEY (\"\" for no upper bound).");

    private readonly Option<string?> _rangeEnd = new(RangeEnd)
    {
        Description = "Same as -range with this MAXKEY.",
        HelpName = "MAXKEY",
    };

    /// <summary>Adds the range options to a command, and makes KEY and MAXKEY its first arguments.</summary>
    public void AddTo(Command command)
    {
        command.Options.Add(_range);
        command.Options.Add(_prefix);
        command.Options.Add(_fromKey);
        command.Options.Add(_rangeEnd);
        command.Arguments.Insert(0, _key);
        command.Arguments.Insert(1, _maxKey);
    }

    /// <summary>Whether the arguments select anything.</summary>
    public bool AreGiven(ParseResult parsed) => parsed.GetValue(_key) is not null || IsRange(parsed);

    public bool IsRange(ParseResult parsed) => IsPrefixOrBounded(parsed) || HasEndOption(parsed);

    /// <summary>The selected key or range.</summary>
    public KeyRange Read(ParseResult parsed)
    {
        if (!HasEndOption(parsed))
        {
            return IsPrefixOrBounded(parsed) ? keys.Range(parsed, _key, _maxKey) : keys.One(parsed, _key, _maxKey);
        }

        var end = parsed.GetValue(_rangeEnd);
        if (IsPrefixOrBounded(parsed) || parsed.GetValue(_maxKey) is not null
            || (end is not null && parsed.GetValue(_fromKey)))
        {
            throw new CommandException($"use only one of -range, --prefix, --from-key and {RangeEnd}");
        }

        return KeyArguments.Between(keys.One(parsed, _key), end is null ? [] : keys.Decode(end));
    }

    private bool IsPrefixOrBounded(ParseResult parsed) => parsed.GetValue(_range) || parsed.GetValue(_prefix);

    private bool HasEndOption(ParseResult parsed) =>
        parsed.GetValue(_fromKey) || parsed.GetValue(_rangeEnd) is not null;
}
