using Grpc.Core;
using Grpc.Net.Client;
using Quorate.Protocol;
using Quorate.Server.Services;
using CallOptions = Grpc.Core.CallOptions;

namespace Quorate.Server.Api.Grpc;

/// <summary>Thrown when this member rejects a call, without starting it, because its disk is full.</summary>
internal sealed class DiskFullException(Status status, Metadata trailers) : RpcException(status, trailers);

/// <summary>
/// Forwards gRPC calls to the leader, with the caller's credentials, while this follower's disk is full. Such a
/// follower cannot apply entries, so it cannot serve the calls itself. The HTTP API redirects its callers instead, but
/// gRPC has no redirects. Lease renewals are also forwarded while the disk hangs.
/// </summary>
internal sealed class LeaderRelay(ServiceLayer services, TimeProvider time) : IDisposable
{
    private readonly System.Threading.Lock _gate = new();
    private readonly Dictionary<string, NodeConnection?> _connections = [];

    /// <summary>Forwards a unary call to the leader.</summary>
    public Task<TResponse> AskAsync<TRequest, TResponse>(
        DiskFullException own, ServerCallContext context, Method<TRequest, TResponse> method, TRequest request)
        where TRequest : class
        where TResponse : class => AskAsync(
            own, context, (leader, options) => leader.AsyncUnaryCall(method, null, options, request).ResponseAsync,
            context.CancellationToken);

    /// <summary>Forwards one request to the leader.</summary>
    /// <exception cref="RpcException">The leader's error, or this member's if the leader cannot be reached.</exception>
    public async Task<T> AskAsync<T>(
        RpcException own, ServerCallContext context, Func<CallInvoker, CallOptions, Task<T>> askAsync,
        CancellationToken cancellationToken)
    {
        if (!services.Cluster.FollowsAnother
            || services.Outgoing.Choose(LeaderInfo.Of(services.Cluster.Status)?.ClientUrls ?? []) is not { } url
            || ConnectionTo(url) is not { } connection)
        {
            throw own;
        }

        using var channel = connection.CreateChannel();
        var options = new CallOptions(
            deadline: time.GetUtcNow().UtcDateTime + services.UsualTimeout,
            cancellationToken: cancellationToken);
        if (!await LeadsAsync(channel, options))
        {
            throw own;
        }

        try
        {
            var headers = GrpcCallers.CallerOf(context).Credentials.ToForwardedHeaders()
                .Select(static header => new Metadata.Entry(header.Name, header.Value))
                .Concat(context.RequestHeaders.GetAll(WriteIds.Header));
            return await askAsync(channel.CreateCallInvoker(), options.WithHeaders([.. headers]));
        }
        catch (RpcException failed)
        {
            throw failed.Status is { DebugException: null, StatusCode: not StatusCode.DeadlineExceeded }
                ? new RpcException(failed.Status, [.. failed.Trailers.Where(IsOfError)])
                : GrpcErrors.Of(new Failure(FailureCode.Timeout,
                $"the request was forwarded to the leader at {url}, which did not respond"));
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_gate)
        {
            foreach (var connection in _connections.Values)
            {
                connection?.Dispose();
            }
        }
    }

    private static bool IsOfError(Metadata.Entry trailer) => trailer.IsBinary || trailer.Key == ErrorTrailer.Name;

    // Connections to earlier leaders are kept, because calls may still use them. Their sockets close when idle.
    private NodeConnection? ConnectionTo(string url)
    {
        lock (_gate)
        {
            return _connections[url] =
                _connections.GetValueOrDefault(url) ?? services.Outgoing.Open(url, Timeout.InfiniteTimeSpan);
        }
    }

    // Whether the node behind this channel really is the leader. A published URL such as localhost:2379 may reach a
    // different node, which must not get the caller's credentials.
    // The probe is an AuthStatus call, which needs no credentials. The probe fails if that node is itself forwarding
    // calls, so a call is not forwarded twice.
    private async Task<bool> LeadsAsync(GrpcChannel channel, CallOptions options)
    {
        try
        {
            var there = (await new Auth.AuthClient(channel).AuthStatusAsync(new(), options)).Header;
            var here = services.Cluster.Status;
            return there.ClusterId == (ulong)here.ClusterId && there.MemberId == here.Raft.Leader.Value;
        }
        catch (RpcException)
        {
            return false;
        }
    }
}
