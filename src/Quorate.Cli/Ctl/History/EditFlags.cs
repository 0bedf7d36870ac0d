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

    /// <summary>Rejects an exclusion that has no effect, because it is probably mistyped.</summary>
    /// <exception cref="CommandException">One is outside the prefix, or is the next flag.</exception>
    public static void ValidateExclusions(Mvcc.EditRules rules, byte[] prefix)
    {
        if (rules.Listed.Any(static span => span.Key.Span.StartsWith("--"u8)))
        {
            throw CommandException.Usage("an exclusion needs a value, but is followed by another flag");
        }

        var scope = KeyRange.Prefix(prefix);
        if (rules.FindStray(new Mvcc.KeySpan(scope.Key.Memory, scope.End.Memory)) is { } stray)
        {
            throw CommandException.Usage(
                $"the exclusion {DiffPrinter.Quote(stray.Key)} is outside {DiffPrinter.Quote(prefix)}; give the full "
                + "key or prefix");
        }
    }

    public void AddTo(Command command)
    {
        AddExclusionsTo(command);
        command.Options.Add(_includeLeased);
    }

    public void AddExclusionsTo(Command command)
    {
        command.Options.Add(_prefixes);
        command.Options.Add(_keys);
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
