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
            return await Retry.RunAsync(CheckAllAsync, fault => options.RetryLimit(fault), cancellationToken);
        }
        catch (QuorateException fault)
        {
            throw new CommandException(CommandError.Of(fault).Message, fault);
        }

        async Task<ConnectionOptions> CheckAllAsync()
        {
            await using var call = new ClientCall(options.WithoutWaiting() with { NeedsLeader = false }, context);
            var faults = await Task.WhenAll(
                options.Endpoints.Select(endpoint => CheckOneAsync(call, endpoint, expected, cancellationToken)));
            return faults.Contains(null)
                ? options with { Unchecked = [.. options.Endpoints.Where((_, at) => faults[at] is not null)] }
                : throw faults[0]!;
        }
    }

    // Returns the error if the endpoint does not report a cluster.
    private static async Task<Exception?> CheckOneAsync(
        ClientCall call, string endpoint, UInt128 expected, CancellationToken cancellationToken)
    {
        try
        {
            var status = await call.AskAsync(
                client => client.Maintenance.GetStatusAsync(endpoint, cancellationToken), cancellationToken);
            var found = status.Header.ClusterId;
            if (found == (ulong)expected)
            {
                return null;
            }

            // A node that waits to be added is often among the endpoints.
            var mismatch = new CommandException(Describe(endpoint, found, expected));
            return found == 0 ? mismatch : throw mismatch;
        }
        catch (QuorateException fault)
        {
            return fault;
        }
    }

    private static string Describe(string endpoint, ulong found, UInt128 expected)
    {
        var problem = found == 0 ? "is in no cluster yet"
            : expected == UInt128.Zero ? $"already belongs to a cluster, whose ID ends in {found:x16}"
            : $"belongs to another cluster, whose ID ends in {found:x16}";
        var wanted = expected == UInt128.Zero ? "the node that you mean" : $"a member of cluster {expected:x}";
        return $"{endpoint} {problem}, so nothing was changed; set --endpoints to {wanted}";
    }
}
