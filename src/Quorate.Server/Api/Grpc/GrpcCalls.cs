using Google.Protobuf;
using Grpc.Core;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Protocol;
using Quorate.Raft;
using Quorate.Server.Api.Grpc.Marshalling;
using Quorate.Server.Services;
using CallOptions = Quorate.Server.Services.CallOptions;

namespace Quorate.Server.Api.Grpc;

/// <summary>Code shared by all gRPC services: call options, stream lifetimes and response headers.</summary>
internal sealed class GrpcCalls(ServiceLayer services, TimeProvider time)
{
    // Added to the client's deadline when computing the service layer's timeout. This does not prolong the call,
    // because the gRPC library enforces the original deadline itself.
    private static readonly TimeSpan Margin = TimeSpan.FromMilliseconds(100);

    // Replaced when the node gets a new identity.
    private volatile ResponseHeaders _headers = new(clusterId: 0, NodeId.None);

    /// <summary>Collects the statistics of requests and streams.</summary>
    public RequestMonitor Monitor => services.Monitor;

    /// <inheritdoc cref="OwnContext.Unsent"/>
    public static SendBacklog? UnsentOf(ServerCallContext context) =>
        context is OwnContext own ? own.Unsent : context.GetHttpContext().Features.Get<SendBacklog>();

    /// <inheritdoc cref="OwnContext.Memory"/>
    public static MemoryReservation? MemoryOf(ServerCallContext context) =>
        context is OwnContext own ? own.Memory : context.GetHttpContext().Features.Get<MemoryReservation>();

    /// <summary>
    /// Builds a call's options. They let the service layer retry a request that definitely had no effect, until the
    /// call's deadline.
    /// </summary>
    /// <param name="context">The call.</param>
    /// <param name="level">How fresh a read must be.</param>
    /// <param name="behind">Earlier responses that are not sent yet. A large read waits for them.</param>
    public CallOptions OptionsOf(
        ServerCallContext context, ReadLevel level = ReadLevel.Default, SendBacklog? behind = null)
    {
        var limit = LimitOf(context);
        return new CallOptions(Deadline.After(time, limit), GrpcCallers.CallerOf(context))
        {
            Wait = limit,
            Level = level,
            Unsent = behind,
            Memory = MemoryOf(context),
            CallerGone = context.CancellationToken,
        };
    }

    /// <summary>Serves a stream until its caller is gone or this member can no longer serve it.</summary>
    /// <param name="context">The call.</param>
    /// <param name="needs">The conditions for keeping it open. A leader is required only with <c>hasleader</c>.</param>
    /// <param name="serve">Serves it until its token is cancelled.</param>
    public async Task StreamAsync(ServerCallContext context, StreamNeeds needs, Func<CancellationToken, Task> serve)
    {
        var waived = WantsLeader(context) ? StreamNeeds.None : StreamNeeds.Leader | StreamNeeds.SteadyLeader;
        using var call = services.LongCalls.Begin(needs & ~waived, context.CancellationToken);
        try
        {
            call.Token.ThrowIfCancellationRequested();
            await serve(call.Token);
        }
        catch (OperationCanceledException) when (!context.CancellationToken.IsCancellationRequested)
        {
            throw StreamError(context, call.Error ?? Failures.Of(RefusalReason.NoLeader));
        }
        catch (InvalidProtocolBufferException invalid)
        {
            // Use INTERNAL, as etcd's gRPC library does for a request that it cannot decode.
            throw GrpcErrors.Of(new Failure(FailureCode.Internal, $"cannot decode a request: {invalid.Message}"));
        }
    }

    /// <summary>
    /// Serves a call that blocks until a change occurs. The call fails if this member can no longer serve it.
    /// </summary>
    /// <param name="context">The call.</param>
    /// <param name="wait">Waits for the change. Its argument creates the options for each request.</param>
    public async Task<T> WaitAsync<T>(ServerCallContext context, Func<Func<CallOptions>, ValueTask<Outcome<T>>> wait)
    {
        if (services.Cluster.Status.NodeState == NodeState.Unconfigured)
        {
            // The node has not joined a cluster yet. Wait for a leader, as a write does, instead of failing at once.
            await services.Cluster.WaitForLeaderAsync(OptionsOf(context));
        }

        var needs = StreamNeeds.Changes | StreamNeeds.EventualLeader;
        using var call = services.LongCalls.Begin(
            WantsLeader(context) ? needs | StreamNeeds.Leader : needs, context.CancellationToken);
        using var token = services.Tokens.Hold(GrpcCallers.CallerOf(context));
        var ends = call.Token;
        try
        {
            ends.ThrowIfCancellationRequested();
            return Settle(await wait(() => OptionsOf(context) with { CallerGone = ends }));
        }
        catch (OperationCanceledException) when (!context.CancellationToken.IsCancellationRequested)
        {
            return Settle<T>(call.Error ?? Failures.Of(RefusalReason.NoLeader));
        }
    }

    /// <summary>The error that ends a stream which its caller should resume at another member.</summary>
    /// <remarks>
    /// As in etcd, only a caller that sent the <c>hasleader</c> metadata can get "no leader", because that error makes
    /// etcd's Go client abandon the watch. Other callers get "server stopped", which makes that client reconnect.
    /// </remarks>
    public RpcException StreamError(ServerCallContext context, Failure reason)
    {
        var explained = services.Cluster.Explain(reason);
        return GrpcErrors.Of(WantsLeader(context) ? explained : explained with { Code = FailureCode.ShuttingDown });
    }

    /// <summary>A response header with the store's current revision.</summary>
    public ResponseHeader HeaderNow() => HeaderAt(services.Cluster.Status.Revision);

    /// <summary>A response header with this member's identity and the given revision.</summary>
    public ResponseHeader HeaderAt(Revision revision)
    {
        var raft = services.Cluster.Raft;
        return HeadersOf(raft.Self).Create(revision.Value, raft.HardState.Term.Value);
    }

    /// <summary>Writes the encoding of <see cref="HeaderAt"/> to the end of a buffer, and returns its length.</summary>
    public int WriteHeader(Revision revision, Span<byte> output)
    {
        var raft = services.Cluster.Raft;
        return HeadersOf(raft.Self).WriteToEnd(revision.Value, raft.HardState.Term.Value, output);
    }

    /// <summary>
    /// Returns the value on success. Otherwise throws a gRPC error that includes this node's explanation of the cause.
    /// </summary>
    public T Settle<T>(in Outcome<T> outcome) => outcome.TryGet(out var value, out var rejected)
        ? value
        : throw GrpcErrors.Of(services.Cluster.Explain(rejected));

    private static bool WantsLeader(ServerCallContext context) =>
        context.RequestHeaders.GetValue(GrpcEdge.WantsLeader) == "true";

    private TimeSpan LimitOf(ServerCallContext context)
    {
        if (context.Deadline == DateTime.MaxValue)
        {
            return services.UsualTimeout;
        }

        var left = context.Deadline - time.GetUtcNow().UtcDateTime + Margin;
        return left < services.UsualTimeout ? left : services.UsualTimeout;
    }

    private ResponseHeaders HeadersOf(NodeId self) =>
        _headers is var known && known.Member == self ? known : Identify();

    private ResponseHeaders Identify()
    {
        var status = services.Cluster.Status;
        return _headers = new ResponseHeaders((ulong)status.ClusterId, status.Raft.Self);
    }
}
