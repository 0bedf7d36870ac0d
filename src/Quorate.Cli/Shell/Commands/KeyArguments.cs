using System.CommandLine;
using System.Globalization;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Client;

namespace Quorate.Cli.Shell.Commands;

/// <summary>Creates and parses the arguments that the shell's key commands share.</summary>
internal sealed class KeyArguments(ByteNotation notation)
{
    /// <summary>Creates an argument for a key or a value.</summary>
    public Argument<string?> Bytes(string name, bool isOptional = false)
    {
        var argument = new Argument<string?>(name)
        {
            Arity = isOptional ? ArgumentArity.ZeroOrOne : ArgumentArity.ExactlyOne,
        };
        argument.Validators.Add(result =>
        {
            var word = result.Tokens.Count > 0 ? result.Tokens[0].Value : "\"\"";
            if (notation.Read(word, out _) is { } fault)
            {
                result.AddError(word.StartsWith('-') ? $"unknown option '{word}'" : $"{name} {fault}");
            }
        });
        return argument;
    }

    /// <summary>Creates a flag that has no value.</summary>
    public static Option<bool> Flag(string name, string description) =>
        new(name) { Arity = ArgumentArity.Zero, Description = description };

    /// <summary>Creates <c>--weak</c>, which excludes a read from its transaction's conflict check.</summary>
    public static Option<bool> Weak() => Flag("--weak", "in a transaction, do not check this read for conflicts");

    /// <summary>Whether tab completion should offer stored keys for an argument.</summary>
    public static bool IsKey(Symbol? argument) =>
        argument is Argument { Name: "KEY" or "MINKEY" or "MAXKEY" or "PREFIX" or "OTHER_PREFIX" or "NEW_KEY" };

    /// <summary>The range between two keys. An empty key means no bound.</summary>
    /// <exception cref="CommandException">
    /// The end is a single zero byte, which the store treats as no bound.
    /// </exception>
    public static KeyRange Between(byte[] first, byte[] end) => end switch
    {
        [] => KeyRange.From(first),
        [0] => throw new CommandException("no key is below this MAXKEY; use \"\" for no upper bound"),
        _ => KeyRange.From(first) with { End = end },
    };

    /// <summary>Creates the optional LIMIT argument.</summary>
    public static Argument<string?> Limit()
    {
        var argument = new Argument<string?>("LIMIT") { Arity = ArgumentArity.ZeroOrOne };
        argument.Validators.Add(result =>
        {
            if (result.Tokens.Count > 0 && !TryReadLimit(result.Tokens[0].Value, out _))
            {
                result.AddError($"LIMIT '{result.Tokens[0].Value}' is not a number of keys");
            }
        });
        return argument;
    }

    public static long? LimitOf(ParseResult parsed, Argument<string?> argument) =>
        parsed.GetValue(argument) is { } text && TryReadLimit(text, out var limit) ? limit : null;

    /// <summary>The bytes of a typed word.</summary>
    /// <exception cref="CommandException">It is not in the shell's notation.</exception>
    public byte[] Decode(string word) =>
        notation.Read(word, out var bytes) is { } fault ? throw CommandException.Usage(fault) : bytes;

    /// <summary>An argument's bytes; null if it was omitted.</summary>
    public byte[]? Find(ParseResult parsed, Argument<string?> argument) =>
        parsed.GetValue(argument) is { } word && notation.Read(word, out var bytes) is null ? bytes : null;

    /// <summary>Reads the key of a command that applies to a single key.</summary>
    /// <exception cref="CommandException">The key is empty, or MAXKEY was also given.</exception>
    public byte[] One(ParseResult parsed, Argument<string?> key, Argument<string?>? maxKey = null)
    {
        var command = parsed.CommandResult.Command.Name;
        if (maxKey is not null && parsed.GetValue(maxKey) is not null)
        {
            throw new CommandException($"a range of keys needs -range: {command} -range KEY MAXKEY");
        }

        return Find(parsed, key) is { Length: > 0 } bytes
            ? bytes
            : throw new CommandException("the key must not be empty");
    }

    /// <summary>Returns the range from KEY to MAXKEY. Without MAXKEY, it covers all keys that start with KEY.</summary>
    public KeyRange Range(ParseResult parsed, Argument<string?> key, Argument<string?> maxKey)
    {
        var first = Find(parsed, key) ?? [];
        return Find(parsed, maxKey) is { } end ? Between(first, end) : KeyRange.Prefix(first);
    }

    private static bool TryReadLimit(string text, out long limit) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out limit);
}
