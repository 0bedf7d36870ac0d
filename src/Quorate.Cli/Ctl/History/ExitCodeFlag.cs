using System.CommandLine;
using Quorate.Cli.Errors;

namespace Quorate.Cli.Ctl.History;

/// <summary><c>--exit-code</c>, which lets a script detect differences without parsing them.</summary>
/// <param name="dryRun">The flag that it needs; null for a command that never changes anything.</param>
internal sealed class ExitCodeFlag(Option<bool>? dryRun)
{
    public Option<bool> Option { get; } = new("--exit-code")
    {
        Description = $"{(dryRun is null ? "Exit" : "With --dry-run, exit")} with code {ExitCodes.Differs} if there "
            + "are differences.",
    };

    /// <summary>Call this before any change is made.</summary>
    /// <exception cref="CommandException">The flag is given without a dry run.</exception>
    public void Validate(ParseResult parsed)
    {
        if (dryRun is not null && parsed.GetValue(Option) && !parsed.GetValue(dryRun))
        {
            throw CommandException.Usage($"{Option.Name} applies only to {dryRun.Name}");
        }
    }

    public int Of(ParseResult parsed, bool differs) =>
        differs && parsed.GetValue(Option) ? ExitCodes.Differs : ExitCodes.Ok;
}
