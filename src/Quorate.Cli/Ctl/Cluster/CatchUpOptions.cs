using System.CommandLine;
using System.CommandLine.Parsing;
using Quorate.Cli.Parsing;

namespace Quorate.Cli.Ctl.Cluster;

/// <summary>Whether and how long a command waits for a new member to catch up.</summary>
internal sealed class CatchUpOptions
{
    private readonly Option<bool> _noWait = new("--no-wait")
    {
        Description = "Return as soon as the new member is a learner. It is still promoted once it has caught up.",
    };

    private readonly Option<string> _limit = new("--catch-up")
    {
        Description = "How long to wait for the new member to catch up and become a voter.",
        HelpName = "DURATION",
        DefaultValueFactory = _ => "10m",
    };

    public CatchUpOptions() => _limit.Validators.Add(RejectInvalidLimit);

    public void AddTo(Command command)
    {
        command.Options.Add(_noWait);
        command.Options.Add(_limit);
    }

    public bool Waits(ParseResult parsed) => !parsed.GetValue(_noWait);

    public TimeSpan Limit(ParseResult parsed) =>
        Duration.TryParse(parsed.GetRequiredValue(_limit), out var limit) ? limit : TimeSpan.Zero;

    private static void RejectInvalidLimit(OptionResult result)
    {
        var text = result.GetValueOrDefault<string>() ?? "";
        if (!Duration.TryParse(text, out _))
        {
            result.AddError($"--catch-up '{text}' is not {Duration.Expected}");
        }
    }
}
