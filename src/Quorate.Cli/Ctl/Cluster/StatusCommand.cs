using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Cluster;

/// <summary><c>quorate status</c>: every member of the cluster, and whether it has a quorum.</summary>
internal static class StatusCommand
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    public static Command Create(CliContext context)
    {
        var options = new ClientOptions(context);
        var cluster = new Option<bool>("--cluster")
        {
            Description = "Query all members. The exit code is 1 if a member is down, and 6 if there is no quorum or "
                + "no leader. Use --cluster=false to query only --endpoints.",
            DefaultValueFactory = _ => true,
        };
        var check = new Option<bool>("--check")
        {
            Description = "Print only the health and its causes. The exit code is 0 if the cluster is healthy, 1 if it "
                + "is degraded, and 6 if it cannot accept writes.",
        };
        var command = new Command("status", "Show all members and the state of the quorum.") { cluster, check };
        options.AddTo(command);
        ClientCommand.SetBody(command, options, context, async (parsed, call, cancellationToken) =>
        {
            var survey = await SurveyAsync(call, parsed.GetValue(cluster), cancellationToken);
            if (parsed.GetValue(check))
            {
                var health = new HealthReport(survey, call.Context.Time.GetUtcNow());
                health.Print(call);
                return health.ExitCode;
            }

            new StatusPrinter(call, survey).Print();
            return survey.ExitCode;
        });
        return command;
    }

    private static async Task<ClusterSurvey> SurveyAsync(
        ClientCall call, bool findsMembers, CancellationToken cancellationToken)
    {
        // The loop below implements --wait, so turn it off in the client. A hung member then delays each poll by at
        // most --timeout.
        await using var client = new QuorateClient(call.Options.WithoutWaiting().ToClientOptions());
        await client.ResolveEndpointsAsync(cancellationToken);
        var time = call.Context.Time;
        var started = time.GetTimestamp();
        while (true)
        {
            var survey = new ClusterSurvey(client.Admin, time) { DefaultsToTls = call.Options.Tls is not null };
            await survey.RunAsync(client.Endpoints, findsMembers, cancellationToken);

            // Stop waiting if all nodes reject the credentials or certificates, because time will not fix that.
            var isRejected = survey.Nodes.All(static node => node.Fault?.IsAboutSecurity == true);
            if (survey.IsAvailable || isRejected || time.GetElapsedTime(started) >= call.Options.Wait)
            {
                return survey;
            }

            await Task.Delay(Pause, time, cancellationToken);
        }
    }
}
