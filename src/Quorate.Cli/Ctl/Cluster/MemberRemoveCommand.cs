using System.CommandLine;
using System.CommandLine.Parsing;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;
using Quorate.Client;
using Quorate.Client.Admin;
using Shared;

namespace Quorate.Cli.Ctl.Cluster;

/// <summary><c>quorate member remove</c>: removes a member, and on request drains it first.</summary>
internal static class MemberRemoveCommand
{
    private static readonly TimeSpan DrainMax = TimeSpan.FromMinutes(30);

    // The member must not become ready again while its removal is in progress.
    private static readonly TimeSpan RemovalTime = TimeSpan.FromSeconds(30);

    public static Command Create(CliContext context)
    {
        var (named, force, options) = (MemberCommand.Named(), MemberCommand.Force(), new ClientOptions(context));
        var drain = new Option<TimeSpan>("--drain")
        {
            Description = "First fail its readiness probe for this long, so that load balancers stop using it.",
            HelpName = "DURATION",
            CustomParser = ParseDrain,
        };
        var command = new Command("remove", "Remove a member permanently.") { named, force, drain };
        options.AddTo(command);
        ClientCommand.SetBody(command, options, context, async (parsed, call, cancellationToken) =>
        {
            var (target, duration) = (parsed.GetRequiredValue(named), parsed.GetValue(drain));
            var draining = duration > TimeSpan.Zero
                ? await TryBeginDrainAsync(call, target, duration, cancellationToken)
                : null;
            MemberChange response;
            try
            {
                await WaitForDrainAsync(context, draining, duration, cancellationToken);
                response = await call.ChangeMembersAsync(
                    admin => admin.RemoveMemberAsync(target, parsed.GetValue(force), cancellationToken),
                    cancellationToken);
            }
            catch (Exception e) when (draining is not null && e is (QuorateException or CommandException))
            {
                await TryDrainAsync(call, draining, TimeSpan.Zero, "cannot end the drain of", CancellationToken.None);
                throw;
            }

            await MemberPrinter.PrintDoneAsync(call, response, "removed from", cancellationToken);
            return ExitCodes.Ok;
        });
        return command;
    }

    private static TimeSpan ParseDrain(ArgumentResult result)
    {
        var text = result.Tokens[^1].Value;
        if (!Duration.TryParse(text, out var duration) || duration > DrainMax)
        {
            result.AddError($"--drain '{text}' is not a duration such as 10s, up to {DurationText.Format(DrainMax)}");
        }

        return duration;
    }

    // Returns the member if it is draining.
    private static async Task<MemberDetails?> TryBeginDrainAsync(
        ClientCall call, string target, TimeSpan duration, CancellationToken cancellationToken) =>
        (await call.ListMembersAsync(cancellationToken)).FindNamed(target) is { } member
        && await TryDrainAsync(call, member, duration + RemovalTime, "cannot drain", cancellationToken)
            ? member
            : null;

    private static async Task WaitForDrainAsync(
        CliContext context, MemberDetails? draining, TimeSpan duration, CancellationToken cancellationToken)
    {
        if (draining is null)
        {
            return;
        }

        using var interruption = new Interruption(context, cancellationToken);
        using var display = ProgressDisplay.Start(context, $"Draining {TerminalText.Escape(draining.DisplayName)}");
        await Task.Delay(duration, interruption.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (interruption.HasCome)
        {
            throw new CommandException($"interrupted; {draining.DisplayName} was not removed");
        }
    }

    // A member that is down cannot drain, and must still be removable. So a failure is only a warning.
    private static async Task<bool> TryDrainAsync(
        ClientCall call, MemberDetails member, TimeSpan duration, string failure, CancellationToken cancellationToken)
    {
        try
        {
            // By id, because the member's client URL may lead to a namesake in another cluster.
            await call.Client.Admin.DrainMemberAsync(member.Id, duration, cancellationToken);
            return true;
        }
        catch (QuorateException e)
        {
            if (!call.Context.ErrorsAreJson)
            {
                var warning = $"warning: {failure} {member.DisplayName}: {e.Message}";
                call.Context.Error.WriteLine(TerminalText.Escape(warning));
            }

            return false;
        }
    }
}
