using System.CommandLine;
using Quorate.Cli.Ctl.Keys;
using Quorate.Cli.Errors;
using Quorate.Client;

namespace Quorate.Cli.Ctl.History;

/// <summary>The flags that select the keys of <c>revert</c>, <c>cp</c>, <c>mv</c> and <c>import</c>.</summary>
internal sealed class EditFlags
{
    public const string Exclude = "--exclude", ExcludeKey = "--exclude-key", IncludeLeased = "--include-leased";

    private readonly Option<string[]> _prefixes = new(Exclude)
    {
        Description = "Leave out the keys that start with this prefix. Can be repeated.",
        HelpName = "PREFIX",
    };

    private readonly Option<string[]> _keys = new(ExcludeKey)
    {
        Description = "Leave out exactly this key. Can be repeated.",
        HelpName = "KEY",
    };

    private readonly Option<bool> _includeLeased = new(IncludeLeased)
    {
        Description = "Also edit keys with a lease. This can take a lock from its holder.",
    };

    public void AddTo(Command command)
    {
        command.Options.Add(_prefixes);
        command.Options.Add(_keys);
        command.Options.Add(_includeLeased);
    }

    /// <exception cref="CommandException">An exclusion is empty.</exception>
    public EditOptions Read(ParseResult parsed) => new()
    {
        Exclude = [.. Read(parsed, _prefixes).Select(KeyRange.Prefix), .. Read(parsed, _keys)],
        IncludeLeased = parsed.GetValue(_includeLeased),
    };

    /// <summary>The server's rules, for a command that plans its own writes.</summary>
    public Mvcc.EditRules ReadRules(ParseResult parsed) => new(
        [.. Read(parsed).Exclude.Select(static keys => new Mvcc.KeySpan(keys.Key.Memory, keys.End.Memory))],
        parsed.GetValue(_includeLeased));

    private static IEnumerable<Bytes> Read(ParseResult parsed, Option<string[]> option) =>
        (parsed.GetValue(option) ?? []).Select(text => text is ""
            ? throw CommandException.Usage($"{option.Name} must not be empty")
            : (Bytes)ArgumentBytes.Of(text));
}
