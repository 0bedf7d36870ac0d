using System.CommandLine;
using System.Text.Json;
using Quorate.Cli.Ctl.Printing;
using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Cli.Text;
using Quorate.Client;
using Quorate.Server;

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
                return PrintHealth(call, survey);
            }

            new StatusPrinter(call, survey).Print();
            return survey.ExitCode;
        });
        return command;
    }

    private static int PrintHealth(ClientCall call, ClusterSurvey survey)
    {
        var listErrors = survey.ListFaults.Select(static fault => fault.Message);
        var verdict = new HealthVerdict(survey.Nodes, survey.Quorums, listErrors, call.Context.Time.GetUtcNow());
        string[] texts = [.. verdict.Problems.Select(static problem => $"{problem}")];
        call.Context.Out.WriteLine(call.WantsJson
            ? EtcdJson.Object(json =>
            {
                json.WriteString("health", verdict.Word);
                EtcdJson.WriteTexts(json, "problems", texts);
                WriteDetails(json, verdict.Problems);
            })
            : string.Join(call.Context.Out.NewLine, texts.Select(TerminalText.Escape).Prepend(verdict.Word)));
        return verdict.Severity switch
        {
            Severity.Unwritable => ExitCodes.NoQuorum,
            Severity.Degraded => ExitCodes.Error,
            _ => ExitCodes.Ok,
        };
    }

    private static void WriteDetails(Utf8JsonWriter json, IReadOnlyList<ClusterProblem> problems)
    {
        if (problems is [])
        {
            return;
        }

        json.WriteStartArray("details");
        foreach (var problem in problems)
        {
            json.WriteStartObject();
            json.WriteString("code", problem.Kind.Code);
            json.WriteString("severity", HealthVerdict.WordOf(problem.Kind.Severity));
            json.WriteString("member", problem.Member);
            json.WriteString("text", problem.Text);
            json.WriteEndObject();
        }

        json.WriteEndArray();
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
