using System.CommandLine;
using Quorate.Cli.Ctl.Leases;
using Quorate.Cli.Errors;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Keys;

/// <summary>The etcdctl-compatible arguments of <c>put</c>.</summary>
/// <param name="key">The KEY argument.</param>
/// <param name="value">The optional VALUE argument.</param>
/// <param name="decode">Converts the word of either to its bytes.</param>
internal sealed class WriteOptions(Argument<string?> key, Argument<string?> value, Func<string, byte[]> decode)
{
    private const string StandardInput = "-";

    private readonly Option<LeaseId> _lease = LeaseIdText.Option("--lease", "The ID of a lease to attach the key to.");
    private readonly Option<bool> _previous = new("--prev-kv") { Description = "Print the previous value." };
    private readonly Option<bool> _keepsValue = new("--ignore-value") { Description = "Keep the current value." };
    private readonly Option<bool> _keepsLease = new("--ignore-lease") { Description = "Keep the current lease." };

    /// <summary>The arguments of the command line, where words are text.</summary>
    public WriteOptions()
        : this(
            new("KEY") { Description = "The key.", Arity = ArgumentArity.ExactlyOne },
            new("VALUE")
            {
                Description = "The value. Read from standard input if omitted or \"-\".",
                Arity = ArgumentArity.ZeroOrOne,
            },
            ArgumentBytes.Of)
    {
    }

    public void AddTo(Command command)
    {
        command.Arguments.Add(key);
        command.Arguments.Add(value);
        command.Options.Add(_lease);
        command.Options.Add(_previous);
        command.Options.Add(_keepsValue);
        command.Options.Add(_keepsLease);
        key.Validators.Add(result =>
        {
            if (string.IsNullOrEmpty(result.GetValueOrDefault<string>()))
            {
                result.AddError("KEY must not be empty");
            }
        });
        command.Validators.Add(result =>
        {
            if (result.GetValue(_keepsValue) && result.GetValue(value) is not null)
            {
                result.AddError("--ignore-value cannot be combined with VALUE");
            }

            if (result.GetValue(_keepsLease) && result.GetValue(_lease) != LeaseId.None)
            {
                result.AddError("--ignore-lease cannot be combined with --lease");
            }
        });
    }

    /// <summary>Whether the value must be read from standard input.</summary>
    public bool WantsInput(ParseResult parsed) =>
        !parsed.GetValue(_keepsValue) && parsed.GetValue(value) is null or StandardInput;

    /// <summary>Builds the put operation.</summary>
    /// <param name="parsed">The parsed arguments.</param>
    /// <param name="input">The contents of standard input; null if that is used for something else.</param>
    /// <exception cref="CommandException">There is no value.</exception>
    public Op.Put Read(ParseResult parsed, byte[]? input)
    {
        var options = new PutOptions
        {
            Lease = parsed.GetValue(_lease),
            ReturnPrevious = parsed.GetValue(_previous),
            IgnoreValue = parsed.GetValue(_keepsValue),
            IgnoreLease = parsed.GetValue(_keepsLease),
        };

        // Empty input usually means that a script forgot the value, so it is accepted only with an explicit "-".
        var bytes = parsed.GetValue(value) switch
        {
            StandardInput when input is not null => input,
            { } word => decode(word),
            null when options.IgnoreValue => [],
            null => input is { Length: > 0 } ? input : throw CommandException.Usage("VALUE is missing"),
        };
        return new Op.Put(decode(parsed.GetRequiredValue(key)!), bytes, options);
    }
}
