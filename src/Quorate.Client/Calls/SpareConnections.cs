using Grpc.Core;
using Quorate.Protocol;

namespace Quorate.Client.Calls;

/// <summary>
/// The additional connections that look for a working member behind an address while its connection is silent. Each
/// stays open when the next one is added, because it may only be slow. This class is not thread-safe.
/// </summary>
/// <param name="endpoint">The address.</param>
/// <param name="channel">The silent connection.</param>
/// <param name="timeout">How long each connection has to complete a linearizable read.</param>
/// <param name="pause">The delay before a read is repeated, and before its success is reported.</param>
internal sealed class SpareConnections(Endpoint endpoint, ReconnectingChannel channel, TimeSpan timeout, TimeSpan pause)
    : IDisposable
{
    private readonly CancellationTokenSource _disposed = new();
    private volatile Serving? _serving;

    /// <summary>A connection that serves calls, if there is one. It stays open until this object is disposed.</summary>
    public Serving? Found => _serving;

    /// <summary>Opens and probes another connection. The task completes when it has been released.</summary>
    public async Task AddAsync()
    {
        var disposed = _disposed.Token;
        var spare = channel.OpenSpare();
        try
        {
            var memberId = await ReadAsync(spare, disposed).ConfigureAwait(false);

            // A member that resumes after a pause responds on all connections. Let the original one catch up.
            await Task.Delay(pause, disposed).ConfigureAwait(false);
            _serving = new(spare, memberId);
            await Task.Delay(Timeout.InfiniteTimeSpan, disposed).ConfigureAwait(false);
        }
        catch (Exception error) when (error is RpcException or ObjectDisposedException or OperationCanceledException)
        {
            // The connection has failed, or the search is over.
        }
        finally
        {
            channel.Release(spare);
        }
    }

    public void Dispose()
    {
        _disposed.Cancel();
        _disposed.Dispose();
    }

    // Returns the id of the member that completed a linearizable read.
    private async Task<ulong> ReadAsync(ReconnectingChannel.Connection spare, CancellationToken cancellationToken)
    {
        var cluster = new Protocol.Cluster.ClusterClient(endpoint.Wrap(spare.Calls));
        var limits = new CallOptions(Caller.LeaderNeeded, DateTime.UtcNow + timeout, cancellationToken);
        while (true)
        {
            try
            {
                var response = await cluster.MemberListAsync(new MemberListRequest { Linearizable = true }, limits)
                    .ResponseAsync.ConfigureAwait(false);
                return response.Header?.MemberId ?? 0;
            }
            catch (RpcException cause) when (CallFault.Of(cause).Reason == QuorateErrorReason.NoLeader)
            {
                // The silent member may have been the leader.
                await Task.Delay(pause, cancellationToken).ConfigureAwait(false);
            }
            catch (RpcException cause) when (CallFault.Of(cause).Reason == QuorateErrorReason.Unauthenticated)
            {
                // The client may lack a token only because its login is stuck on the silent connection.
                return 0;
            }
        }
    }

    /// <summary>A working connection, and the id of its member; zero if that is unknown.</summary>
    internal sealed record Serving(ReconnectingChannel.Connection Connection, ulong MemberId);
}
