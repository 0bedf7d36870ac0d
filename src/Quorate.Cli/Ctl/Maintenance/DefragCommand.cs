using System.CommandLine;
using Quorate.Cli.Ctl.Printing;
using Quorate.Cli.Platform;

namespace Quorate.Cli.Ctl.Maintenance;

/// <summary><c>quorate defrag</c>, for maintenance scripts that were written for etcd.</summary>
internal static class DefragCommand
{
    // Runs on one member at a time, because an etcd member blocks all requests while it defragments.
    public static Command Create(CliContext context) => EachEndpoint.Ask(
        new Command("defrag", "Wait until compacted history is freed. Optional: this happens automatically."),
        context,
        static (_, call, name, token) => RunAsync(call, name, token),
        static (call, all) =>
        {
            foreach (var (endpoint, took) in all)
            {
                call.Context.Out.WriteLine(call.WantsJson
                    ? EtcdJson.Object(json => json.WriteString("endpoint", endpoint))
                    : $"Finished defragmenting etcd member[{endpoint}]. took {GoUnits.Time(took)}");
            }
        },
        inTurn: true);

    /// <summary>Defragments one member.</summary>
    public static Task<Done> RunAsync(ClientCall call, string endpoint, CancellationToken cancellationToken) =>
        call.AskSlowAsync(
            $"defragmenting {endpoint}",
            async client =>
            {
                var startedAt = call.Context.Time.GetTimestamp();
                await client.Maintenance.DefragmentAsync(endpoint, cancellationToken);
                return new Done(endpoint, call.Context.Time.GetElapsedTime(startedAt));
            },
            cancellationToken);

    /// <summary>The result for one member.</summary>
    public sealed record Done(string Endpoint, TimeSpan Took);
}
