using System.CommandLine;
using Quorate.Cli.Ctl.Printing;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.Text;

namespace Quorate.Cli.Ctl.Maintenance;

/// <summary><c>quorate endpoint health|status|hashkv</c>, as in etcdctl. They also work against etcd.</summary>
internal static class EndpointCommand
{
    public static Command Create(CliContext context)
    {
        var revision = NumberOption.Create("--rev", "The last revision to hash. Defaults to the latest.");
        return new Command("endpoint", "Show the health, status or key hash of each endpoint.")
        {
            EachEndpoint.Ask(
                new Command("health", "Check that each endpoint reaches a quorum and has no alarms."),
                context,
                static (_, call, name, token) => EndpointHealth.AskAsync(call, name, token),
                PrintHealth),
            EachEndpoint.Ask(
                new Command("status", "Show the version, size, leader and Raft indexes of each endpoint."),
                context,
                static (_, call, name, token) =>
                    call.AskAsync(client => client.Maintenance.GetStatusAsync(name, token), token),
                static (call, responses) => EndpointListings.Status.Print(call.Context, call.Form, responses)),
            EachEndpoint.Ask(
                new Command("hashkv", "Show a hash of the key history of each endpoint.") { revision },
                context,
                (parsed, call, name, token) => call.AskSlowAsync(
                    $"hashing {name}", client => client.Maintenance.HashKvAsync(name, parsed.GetValue(revision), token),
                    token),
                static (call, responses) => EndpointListings.Hash.Print(call.Context, call.Form, responses)),
        };
    }

    private static void PrintHealth(ClientCall call, IReadOnlyList<EndpointHealth> all)
    {
        if (call.Form is OutputFormat.Usual or OutputFormat.Simple)
        {
            foreach (var (endpoint, took, error) in all)
            {
                (error.Length == 0 ? call.Context.Out : call.Context.Error).WriteLine(error.Length == 0
                    ? $"{endpoint} is healthy: successfully committed proposal: took = {GoUnits.Time(took)}"
                    : $"{endpoint} is unhealthy: failed to commit proposal: {TerminalText.Escape(error)}");
            }
        }
        else
        {
            EndpointListings.Health.Print(call.Context, call.Form, all);
        }

        if (all.Any(static health => !health.IsHealthy))
        {
            throw new CommandException("unhealthy cluster");
        }
    }
}
