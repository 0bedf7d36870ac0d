using System.CommandLine;
using System.CommandLine.Parsing;
using Quorate.Cli.Ctl.Printing;

namespace Quorate.Cli.Ctl.Keys;

/// <summary>The output options of <c>get</c>: <c>--print-value-only</c> and <c>--raw</c>.</summary>
internal sealed class DisplayOptions(ReadOptions reads)
{
    private readonly Option<bool> _valueOnly = new("--print-value-only")
    {
        Description = "Print only the value, followed by a newline.",
    };

    private readonly Option<bool> _raw = new("--raw")
    {
        Description = "Print the exact bytes of the value, without a trailing newline.",
    };

    public void AddTo(Command command, ClientOptions options)
    {
        command.Options.Add(_valueOnly);
        command.Options.Add(_raw);
        command.Validators.Add(result =>
        {
            if (FaultIn(result, options.FormOf(result)) is { } fault)
            {
                result.AddError(fault);
            }
        });
    }

    public KeyParts Read(ParseResult parsed) =>
        parsed.GetValue(_raw) ? KeyParts.Bytes
        : parsed.GetValue(_valueOnly) ? KeyParts.Values
        : parsed.GetValue(reads.KeysOnly) ? KeyParts.Keys
        : parsed.GetValue(reads.CountOnly) ? KeyParts.Count
        : KeyParts.All;

    private string? FaultIn(CommandResult result, OutputFormat form)
    {
        Option<bool>[] shapes = [reads.KeysOnly, reads.CountOnly, _valueOnly, _raw];
        var chosen = shapes.Where(option => result.GetValue(option)).Select(option => option.Name).ToList();
        var wantsValues = result.GetValue(_valueOnly) || result.GetValue(_raw);
        return chosen.Count > 1 ? $"{chosen[0]} and {chosen[1]} cannot be combined"
            : wantsValues && form is not (OutputFormat.Usual or OutputFormat.Simple)
                ? $"{chosen[0]} cannot be combined with --write-out {form.ToString().ToLowerInvariant()}"
            : null;
    }
}
