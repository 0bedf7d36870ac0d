using System.CommandLine;
using System.CommandLine.Parsing;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Keys;

/// <summary>The etcdctl-compatible arguments that select a key or a range.</summary>
internal sealed class KeyOptions : IKeyArguments
{
    private readonly Argument<string?> _key = new("KEY")
    {
        Description = "The key. May be '' with --prefix or --from-key.",
    };

    private readonly Argument<string?> _end = new("RANGE_END")
    {
        Description = "Select the keys from KEY up to, but not including, this key.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<bool> _prefix = new("--prefix") { Description = "Select all keys that start with KEY." };

    private readonly Option<bool> _fromKey = new("--from-key") { Description = "Select KEY and all keys after it." };

    private readonly Option<string?> _rangeEnd = new("--range-end")
    {
        Description = "An alternative to the RANGE_END argument.",
        HelpName = "KEY",
    };

    private readonly Option<bool>? _all;

    // The hint on how to select all keys, shown if no key is given.
    private readonly string _every = "use ls to browse the keys, or --prefix '' to select them all";

    private KeyOptions()
    {
    }

    private KeyOptions(Option<bool> all)
    {
        (_all, _every) = (all, "use --all to delete all keys");
        _key.Arity = ArgumentArity.ZeroOrOne;
    }

    private KeyOptions(string? key, string? end)
    {
        _key.Arity = ArgumentArity.ZeroOrOne;
        _key.DefaultValueFactory = _ => key;
        _end.DefaultValueFactory = result => result.GetResult(_key) is { Tokens.Count: > 0 } ? null : end;
    }

    /// <summary>The arguments for <c>get</c>.</summary>
    public static KeyOptions ToRead() => new();

    /// <summary>
    /// The arguments for <c>del</c>. Deleting all keys needs <c>--all</c>, so that an empty key from an unset shell
    /// variable cannot delete everything.
    /// </summary>
    public static KeyOptions ToDelete() => new(new Option<bool>("--all") { Description = "Delete all keys." });

    /// <summary>The arguments for <c>watch</c>, with defaults for the key and the range end.</summary>
    public static KeyOptions ToWatch(Func<string, string?> environment) => new(
        environment("QUORATE_WATCH_KEY") ?? environment("ETCDCTL_WATCH_KEY"),
        environment("QUORATE_WATCH_RANGE_END") ?? environment("ETCDCTL_WATCH_RANGE_END"));

    public void AddTo(Command command)
    {
        command.Arguments.Add(_key);
        command.Arguments.Add(_end);
        command.Options.Add(_prefix);
        command.Options.Add(_fromKey);
        command.Options.Add(_rangeEnd);
        if (_all is not null)
        {
            command.Options.Add(_all);
        }

        command.Validators.Add(Reject);
    }

    /// <summary>Whether the KEY argument was omitted. It is optional only for the <c>watch</c> command.</summary>
    public bool AreMissing(CommandResult result) => result.GetValue(_key) is null;

    /// <summary>Whether the range has its end as a second argument, which no option marks as one.</summary>
    public bool HasEndArgument(ParseResult parsed) => parsed.GetValue(_end) is [_, ..];

    /// <summary>The key as it was typed.</summary>
    public string KeyOf(ParseResult parsed) => parsed.GetValue(_key) ?? "";

    /// <summary>The selected key range.</summary>
    public KeyRange Read(ParseResult parsed)
    {
        Bytes key = ArgumentBytes.Of(KeyOf(parsed));

        // As in etcdctl, an empty range end selects a single key.
        Bytes end = ArgumentBytes.Of(parsed.GetValue(_end) ?? parsed.GetValue(_rangeEnd) ?? "");
        return key.IsEmpty ? KeyRange.All
            : parsed.GetValue(_prefix) ? KeyRange.Prefix(key)
            : parsed.GetValue(_fromKey) ? KeyRange.From(key)
            : KeyRange.Between(key, end);
    }

    private void Reject(CommandResult result)
    {
        if (FaultIn(result) is { } fault)
        {
            result.AddError(fault);
        }
    }

    private string? FaultIn(CommandResult result)
    {
        var key = result.GetValue(_key);
        var (prefix, fromKey) = (result.GetValue(_prefix), result.GetValue(_fromKey));
        var (end, rangeEnd) = (result.GetValue(_end), result.GetValue(_rangeEnd));
        if (_all is not null && result.GetValue(_all))
        {
            return string.IsNullOrEmpty(key) && end is null && rangeEnd is null
                ? null
                : "--all cannot be combined with KEY";
        }

        return (prefix, fromKey) switch
        {
            (true, true) => "--prefix and --from-key cannot be combined",
            (false, false) when key is "" => $"KEY must not be empty; {_every}",
            (false, false) => end is not null && rangeEnd is not null ? "RANGE_END is given twice"
                : key is null && _all is not null ? $"KEY is missing; {_every}" : null,
            _ when end is not null || rangeEnd is not null =>
                $"{(prefix ? "--prefix" : "--from-key")} cannot be combined with RANGE_END",
            _ when string.IsNullOrEmpty(key) && _all is not null =>
                "an empty KEY would select all keys; use --all if you mean to delete them all",
            _ => null,
        };
    }
}
