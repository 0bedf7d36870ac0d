using System.Globalization;
using Quorate.Cli.Errors;
using Quorate.Cli.Network;
using Quorate.Cli.Platform;
using Quorate.Client;

namespace Quorate.Cli.Ctl;

/// <summary>Implements <c>--cluster-id</c>, which keeps a pasted command from changing another cluster.</summary>
/// <remarks>
/// The check uses etcd's Status call, which every version of Quorate and etcd serves, with or without a leader. That
/// call reports only the low 64 bits of the id.
/// </remarks>
internal static class ExpectedCluster
{
    /// <summary>Parses a hexadecimal cluster id.</summary>
    public static bool TryParse(string? text, out UInt128 id) =>
        UInt128.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out id);

    /// <summary>
    /// Checks every endpoint, because a command may fail over to any of them. Returns the options to continue with,
    /// which list the endpoints that did not respond or are in no cluster.
    /// </summary>
    /// <exception cref="CommandException">An endpoint belongs to another cluster, or none responded.</exception>
    public static async Task<ConnectionOptions> CheckAsync(
        ConnectionOptions options, CliContext context, CancellationToken cancellationToken)
    {
        if (options.ClusterId is not { } expected)
        {
            return options;
        }

        try
        {
            return await Retry.RunAsync(
                () => CheckAllAsync(options, expected, context, cancellationToken),
                fault => options.RetryLimit(fault), cancellationToken);
        }
        catch (QuorateException fault)
        {
            throw new CommandException(CommandError.Of(fault).Message, fault);
        }
    }

    private static async Task<ConnectionOptions> CheckAllAsync(
        ConnectionOptions options, UInt128 expected, CliContext context, CancellationToken cancellationToken)
    {
        await using var call = new ClientCall(options.WithoutWaiting() with { NeedsLeader = false }, context);
        var reports = await Task.WhenAll(
            options.Endpoints.Select(endpoint => AskAsync(call, endpoint, cancellationToken)));
        var unconfirmed = Array.FindAll(reports, report => report.ClusterId != (ulong)expected);

        // An endpoint that is down or waits to be added is common. One in another cluster is a mistake.
        if (Array.Find(unconfirmed, static report => report.ClusterId > 0) is { } foreign)
        {
            throw Mismatch(foreign, expected);
        }

        if (unconfirmed.Length == reports.Length)
        {
            throw reports[0].Fault ?? (Exception)Mismatch(reports[0], expected);
        }

        return options with { Unchecked = [.. unconfirmed.Select(static report => report.Endpoint)] };
    }

    private static async Task<Report> AskAsync(ClientCall call, string endpoint, CancellationToken cancellationToken)
    {
        try
        {
            var status = await call.AskAsync(
                client => client.Maintenance.GetStatusAsync(endpoint, cancellationToken), cancellationToken);
            return new Report(endpoint, status.Header.ClusterId, Fault: null);
        }
        catch (QuorateException fault)
        {
            return new Report(endpoint, ClusterId: null, fault);
        }
    }

    private static CommandException Mismatch(Report report, UInt128 expected)
    {
        var expectsNone = expected == UInt128.Zero;
        var problem = report.ClusterId switch
        {
            0 => "is in no cluster yet",
            var found when expectsNone => $"already belongs to a cluster, whose ID ends in {found:x16}",
            var found => $"belongs to another cluster, whose ID ends in {found:x16}",
        };
        var wanted = expectsNone ? "the node that you mean" : $"a member of cluster {expected:x}";
        return new($"{report.Endpoint} {problem}, so nothing was changed; set --endpoints to {wanted}");
    }

    // An endpoint's cluster, which is 0 if it is in none, or else why it did not respond.
    private sealed record Report(string Endpoint, ulong? ClusterId, QuorateException? Fault);
}
