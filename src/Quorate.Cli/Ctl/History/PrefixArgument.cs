using System.CommandLine;
using Quorate.Cli.Ctl.Keys;
using Quorate.Cli.Errors;
using Quorate.Client;

namespace Quorate.Cli.Ctl.History;

/// <summary>The PREFIX of <c>diff</c> and <c>revert</c>, which <c>--exact</c> turns into a single key.</summary>
internal sealed class PrefixArgument(string description, bool isOptional)
{
    private readonly Argument<string?> _prefix = new("PREFIX")
    {
        Description = description,
        Arity = isOptional ? ArgumentArity.ZeroOrOne : ArgumentArity.ExactlyOne,
    };

    private readonly Option<bool> _exact = new("--exact") { Description = "Select only the key named PREFIX." };

    // Accepted so that the arguments of get, del and history also work here.
    private readonly Option<bool> _isPrefix = new("--prefix")
    {
        Description = "Select all keys that start with PREFIX. This is the default.",
    };

    public void AddTo(Command command)
    {
        command.Arguments.Add(_prefix);
        command.Options.Add(_exact);
        command.Options.Add(_isPrefix);
    }

    /// <summary>The selected keys, or null if PREFIX was omitted.</summary>
    /// <exception cref="CommandException">The arguments contradict each other.</exception>
    public KeyRange? Read(ParseResult parsed)
    {
        var (text, isPrefix) = (parsed.GetValue(_prefix), parsed.GetValue(_isPrefix));
        if (!parsed.GetValue(_exact) && (isPrefix || parsed.GetResult(_isPrefix) is not { Implicit: false }))
        {
            return text is null ? default(KeyRange?) : KeyRange.Prefix(ArgumentBytes.Of(text));
        }

        return isPrefix ? throw CommandException.Usage("--exact and --prefix cannot be combined")
            : string.IsNullOrEmpty(text) ? throw CommandException.Usage("--exact needs a key")
            : (KeyRange)ArgumentBytes.Of(text);
    }
}
