using System.Net;
using Grpc.Core;
using Quorate.Protocol;

namespace Quorate.Client.Calls.Sync;

/// <summary>
/// Checks that a new connection to an advertised address leads to the client's cluster, before the connection carries a
/// call or credentials. An address such as <c>localhost:2379</c> may lead elsewhere, and a former member's may be
/// reused.
/// </summary>
/// <remarks>
/// The check opens its own connection to the same IP address, after the one that it guards. If the server is replaced
/// in between, the guarded connection is already closed. The check prevents accidents; only TLS prevents attacks.
/// </remarks>
internal static class ClusterCheck
{
    /// <exception cref="DialException">The server belongs to another cluster, or did not name its cluster.</exception>
    public static async Task VerifyAsync(
        EndpointAddress address, IPAddress remote, QuorateClientOptions options, Traffic traffic,
        CancellationToken cancellationToken)
    {
        var pinned = options with
        {
            RequiredClusterId = null,
            Dialer = new((_, _) => Task.FromResult<IPAddress[]>([remote])),
        };
        using var channel = Connections.ForGrpc(address, pinned, traffic, new Route());
        var deadline = DateTime.UtcNow + traffic.AllowForDistance(options.ConnectTimeout);
        ResponseHeader? header;
        try
        {
            header = await RequestHeaderAsync(channel, new(deadline: deadline, cancellationToken: cancellationToken))
                .ConfigureAwait(false);
        }
        catch (RpcException cause)
        {
            var why = CallFault.Of(cause).Message is { Length: > 0 } message ? message : "the request timed out";
            throw new DialException($"failed to check its cluster id: {why}");
        }

        if (header?.ClusterId != options.RequiredClusterId)
        {
            throw new DialException($"it belongs to another cluster, with the id {header?.ClusterId:x}");
        }
    }

    // With authentication enabled, Quorate serves only the first request without credentials. Most versions of etcd
    // serve only the second.
    private static async Task<ResponseHeader?> RequestHeaderAsync(ChannelBase channel, CallOptions limits)
    {
        try
        {
            var status = await new Auth.AuthClient(channel).AuthStatusAsync(new AuthStatusRequest(), limits)
                .ResponseAsync.ConfigureAwait(false);
            return status.Header;
        }
        catch (RpcException cause) when (!ReconnectSchedule.IsMemberUnavailable(CallFault.Of(cause)))
        {
            var list = await new Protocol.Cluster.ClusterClient(channel)
                .MemberListAsync(new MemberListRequest(), limits).ResponseAsync.ConfigureAwait(false);
            return list.Header;
        }
    }
}
