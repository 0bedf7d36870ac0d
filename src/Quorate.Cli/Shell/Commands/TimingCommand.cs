using System.CommandLine;
using Quorate.Server;

namespace Quorate.Cli.Shell.Commands;

/// <summary><c>\timing [on|off]</c>, as in psql.</summary>
internal sealed class TimingCommand : ReplCommand
{
    private readonly Argument<string> _state = new("on|off") { Arity = ArgumentArity.ZeroOrOne };

    public TimingCommand()
    {
        _state.CompletionSources.Add("on", "off");
        _state.Validators.Add(result =>
        {
            if (result.Tokens is [var word] && BoolText.Parse(word.Value) is null)
            {
                result.AddError($"expected on or off, not '{word.Value}'");
            }
        });
    }

    /// <inheritdoc/>
    public override Command Syntax => field ??= new("\\timing", "Print how long each command takes.") { _state };

    /// <inheritdoc/>
    public override string Details => "Without an argument, toggles timing.";

    /// <inheritdoc/>
    public override string Examples => "\\timing on";

    /// <inheritdoc/>
    public override Task RunAsync(ParseResult parsed, ReplSession session, CancellationToken cancellationToken)
    {
        session.IsTiming = parsed.GetValue(_state) is { } state ? BoolText.Parse(state) == true : !session.IsTiming;
        session.Out.WriteLine($"Timing is {(session.IsTiming ? "on" : "off")}.");
        return Task.CompletedTask;
    }
}
