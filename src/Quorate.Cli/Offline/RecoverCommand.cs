using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Offline.Salvage;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Quorate.Node;
using Quorate.Server;
using Quorate.Storage;

namespace Quorate.Cli.Offline;

/// <summary>
/// <c>quorate recover</c>: forms a single-member cluster from a survivor after permanent quorum loss.
/// </summary>
internal static class RecoverCommand
{
    public static Command Create(CliContext context)
    {
        var path = OfflineCommand.DataDirectory();
        var survey = new Option<string[]>("--survey")
        {
            Description = "Another member's data directory to compare with; it is not changed. Repeatable.",
            HelpName = "DIR",
            DefaultValueFactory = _ => [],
            AllowMultipleArgumentsPerToken = true,
        };
        var (yes, json) = (OfflineCommand.Yes(), OfflineCommand.Json());
        var command = new Command("recover", "Rebuild a cluster from one member if quorum is lost for good.")
        {
            path, survey, yes, json,
        };
        OfflineCommand.RequireYes(command, yes, json);
        OfflineCommand.SetBody(command, context, parsed =>
        {
            using var directories = OpenedDirectories.Open(
                OfflineCommand.FullPath(parsed.GetRequiredValue(path), context),
                [.. parsed.GetRequiredValue(survey).Select(other => OfflineCommand.FullPath(other, context))]);
            var plan = directories.PlanRecovery();
            using var state = ProgressDisplay.During(context, "verifying", () => DamagedSurvivor.Load(plan));
            if (!parsed.GetValue(json))
            {
                RecoverReport.PrintPlan(context.Out, plan);
                Confirmation.Require(context, plan.Name, isGiven: parsed.GetValue(yes));
            }

            var keptIdentity = directories.Own.KeptIdentityName;
            var cluster = ProgressDisplay.During(context, "recovering", () => QuorumRecovery.Run(
                directories.Own, plan, state.Machine, new CryptoRandom(), TimeProvider.System.GetUtcNow(),
                CliVersion.Number, new WalOptions()));
            if (parsed.GetValue(json))
            {
                context.Out.WriteLine(OfflineJson.OfRecovery(plan, cluster));
            }
            else
            {
                RecoverReport.PrintDone(context.Out, plan, cluster, keptIdentity);
            }

            return ExitCodes.Ok;
        });
        return command;
    }
}
