using System.Diagnostics;
using Grpc.Core;
using Microsoft.Net.Http.Headers;
using Quorate.Protocol;
using Quorate.Raft;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Grpc;

/// <summary>
/// Runs around every call. It checks that this member can serve the call and that the caller may make it, records
/// metrics and traces, and stops the node if an invariant is violated.
/// </summary>
internal sealed class GrpcEdge(
    ServiceLayer services, LeaderRelay relay, TimeProvider time, ServerMetrics metrics, Action<Exception> mustStop)
{
    /// <summary>The header with which a client asks that its call fail if the member has no leader.</summary>
    public const string WantsLeader = "hasleader";

    /// <summary>The header with the version of the caller's library.</summary>
    public const string ClientVersion = "client-api-version";

    /// <summary>Wraps a unary handler.</summary>
    public UnaryServerMethod<TRequest, TResponse> Around<TRequest, TResponse>(
        Method<TRequest, TResponse> method, UnaryServerMethod<TRequest, TResponse> handler)
        where TRequest : class
        where TResponse : class
    {
        var rpc = RpcOf(method);
        return (request, context) => AnswerAsync(method, rpc, request, context, handler);
    }

    /// <summary>Wraps a server-streaming handler.</summary>
    public ServerStreamingServerMethod<TRequest, TResponse> Around<TRequest, TResponse>(
        IMethod method, ServerStreamingServerMethod<TRequest, TResponse> handler)
        where TRequest : class
        where TResponse : class
    {
        var rpc = RpcOf(method);
        return (request, responses, context) => StreamAsync(context, rpc, request, record => handler(
            request,
            new CountedMessages.Writer<TResponse>(responses, rpc.Stats, GrpcCalls.MemoryOf(context), record), context));
    }

    /// <summary>Wraps a bidirectional streaming handler.</summary>
    public DuplexStreamingServerMethod<TRequest, TResponse> Around<TRequest, TResponse>(
        IMethod method, DuplexStreamingServerMethod<TRequest, TResponse> handler)
        where TRequest : class
        where TResponse : class
    {
        var rpc = RpcOf(method);
        return (requests, responses, context) => StreamAsync(context, rpc, request: null, record => handler(
            new CountedMessages.Reader<TRequest>(requests, rpc.Stats, record),
            new CountedMessages.Writer<TResponse>(responses, rpc.Stats, GrpcCalls.MemoryOf(context), record), context));
    }

    /// <summary>Looks up a gRPC method's metrics, and the access level that its callers need.</summary>
    public Rpc RpcOf(IMethod method) => new(metrics.Of(method), RpcAccess.Of(method));

    /// <summary>Starts to count and trace a call. End it with <see cref="Succeed"/> or <see cref="Fail"/>.</summary>
    public Call Begin(ServerCallContext context, Rpc rpc, object? request)
    {
        var span = ServerTraces.AreWanted
            ? ServerTraces.Begin(context.Method[1..], context.RequestHeaders.GetValue(HeaderNames.TraceParent))
            : null;
        rpc.Stats.Begin();
        var bytes = request is null ? 0 : CountedMessages.SizeOf(request);
        if (request is not null)
        {
            rpc.Stats.Receive(bytes);
        }

        return new Call(
            context, rpc.Stats, RpcAccess.Of(request, rpc.Access), request, bytes, span, time.GetTimestamp());
    }

    /// <summary>Authenticates the caller, and throws unless this member may serve the call.</summary>
    public async ValueTask AdmitAsync(Call call)
    {
        Validate(call.Context, call.Request);
        var (caller, denial) = await services.Authorizer.AdmitAsync(
            GrpcCallers.CredentialsOf(call.Context), call.Access, call.Context.CancellationToken);
        GrpcCallers.SetCaller(call.Context, caller);
        if (services.Limits.HasRate(caller))
        {
            var over = denial is null ? RpcRates.Of(call) : OverRate.Delay;
            var timeLeft = call.Context.Deadline - time.GetUtcNow().UtcDateTime;
            denial = await services.Limits.AdmitAsync(caller, over, call.Bytes, timeLeft) ?? denial;
        }

        if (denial is not null)
        {
            throw GrpcErrors.Of(denial);
        }
    }

    /// <summary>
    /// Serves a unary call. It first starts tracking the call (<c>Begin</c>) and checks that it may be served
    /// (<c>AdmitAsync</c>). A caller that has already done both passes the call as <c>admitted</c>.
    /// </summary>
    public async Task<TResponse> AnswerAsync<TRequest, TResponse>(
        Method<TRequest, TResponse> method, Rpc rpc, TRequest request, ServerCallContext context,
        UnaryServerMethod<TRequest, TResponse> handler, Call? admitted = null)
        where TRequest : class
        where TResponse : class
    {
        var call = admitted ?? Begin(context, rpc, request);
        try
        {
            if (admitted is null)
            {
                await AdmitAsync(call);
            }

            TResponse response;
            try
            {
                response = await handler(request, context);
            }
            catch (DiskFullException own) when (LeaderRelay.Carries(method))
            {
                response = await relay.AskAsync(own, context, method, request);
            }

            var bytes = CountedMessages.SizeOf(response);
            if (bytes >= SendBacklog.LargeBytes && GrpcCalls.MemoryOf(context) is { } memory
                && !memory.TryReserve(bytes))
            {
                throw GrpcErrors.Of(memory.Reject(wasApplied: MayWrite(request)));
            }

            Succeed(call, bytes);
            return response;
        }
        catch (Exception exception) when (IsOnlySeen(call, exception))
        {
            throw;
        }
    }

    /// <summary>Records the end of a unary call with a response of the given size.</summary>
    public void Succeed(in Call call, int bytes)
    {
        call.Stats.Send(bytes);
        var elapsed = End(call, StatusCode.OK, sentBytes: bytes);
        if (call.Request is RangeRequest range)
        {
            services.Monitor.Gathered(
                new(range.Key.Memory, range.RangeEnd.Memory), GrpcCallers.CallerOf(call.Context), bytes, elapsed);
        }
    }

    /// <summary>Records the end of a call that has thrown.</summary>
    public void Fail(in Call call, Exception exception)
    {
        if (exception is InvariantViolationException)
        {
            mustStop(exception);
        }

        // Most streams end because the client disconnects, which is not a server error.
        var isGone = call.Context.CancellationToken.IsCancellationRequested || exception is IOException;
        var code = (exception as RpcException)?.StatusCode ?? (isGone ? StatusCode.Cancelled : StatusCode.Unknown);
        End(call, code, exception as RpcException);
    }

    private static RpcException Refused(StatusCode code, string words) => new(new Status(code, words));

    // Whether the call is to one of etcd's services rather than Quorate's own. A learner rejects most calls to etcd's
    // services, but serves Quorate's own, as it does the HTTP API.
    private static bool IsEtcds(ServerCallContext context) =>
        !context.Method.StartsWith("/quorate.", StringComparison.Ordinal);

    // Treats every request as a write unless it is known to be a read. If a write were mistaken for a read, its error
    // could wrongly tell the client that nothing was changed.
    private static bool MayWrite(object request) => request switch
    {
        RangeRequest or LeaseTimeToLiveRequest or LeaseLeasesRequest or LeaderRequest or MemberListRequest
            or Protocol.V1.ReadRequest or Protocol.V1.DescribeRequest or Protocol.V1.ConflictsRequest => false,
        Protocol.V1.ChangesRequest or Protocol.V1.RangeAtRequest or Protocol.V1.DiffRequest => false,
        TxnRequest txn => txn.Success.Concat(txn.Failure).Any(static operation =>
            operation.RequestRange is null && (operation.RequestTxn is not { } nested || MayWrite(nested))),
        _ => true,
    };

    // Our listener decodes invalid UTF-8 as U+FFFD, so that character indicates invalid input.
    private static bool IsUtf8(string? text) => text?.Contains('\uFFFD') != true;

    private async Task StreamAsync(ServerCallContext context, Rpc rpc, object? request, Func<Action<Cost>, Task> serve)
    {
        var call = Begin(context, rpc, request);
        try
        {
            await AdmitAsync(call);
            var caller = GrpcCallers.CallerOf(context);
            using var token = services.Tokens.Hold(caller);
            await ServeAsync(context, () => serve(load => services.Load.Record(caller, load)));
            End(call, StatusCode.OK);
        }
        catch (Exception exception) when (IsOnlySeen(call, exception))
        {
            throw;
        }
    }

    // Grpc.AspNetCore throws InvalidOperationException on a write after the client has cancelled. Convert it to a
    // cancellation, so that it is not logged as a server error.
    private static async Task ServeAsync(ServerCallContext context, Func<Task> serve)
    {
        try
        {
            await serve();
        }
        catch (InvalidOperationException late) when (context.CancellationToken.IsCancellationRequested)
        {
            throw new OperationCanceledException(late.Message, late, context.CancellationToken);
        }
    }

    private void Validate(ServerCallContext context, object? request)
    {
        var isForLearners = request is StatusRequest or Protocol.SnapshotRequest or RangeRequest { Serializable: true };
        if (services.IsStopping)
        {
            throw GrpcErrors.Of(Failures.Of(RefusalReason.ShuttingDown));
        }

        var raft = services.Cluster.Raft;
        if (!isForLearners && raft.Config.IsLearner(raft.Self) && IsEtcds(context)
            && ReconfigRules.IsLearner(services.Cluster.Status, raft.Self))
        {
            throw Refused(StatusCode.FailedPrecondition, "etcdserver: rpc not supported for learner");
        }

        var headers = context.RequestHeaders;
        if (!IsUtf8(headers.GetValue(ClientVersion)))
        {
            throw Refused(StatusCode.InvalidArgument, "etcdserver: invalid client api version");
        }

        if (raft.Leader == NodeId.None && headers.GetValue(WantsLeader) == "true" && !services.Cluster.NeedsNoElection)
        {
            throw GrpcErrors.Of(services.Cluster.Explain(Failures.Of(RefusalReason.NoLeader)));
        }
    }

    private TimeSpan End(in Call call, StatusCode status, RpcException? error = null, int sentBytes = 0)
    {
        var (context, request) = (call.Context, call.Request ?? RpcAudit.RequestOf(error));
        RpcAudit.Record(services.Audit, context, call.Access, request, error?.Status ?? new Status(status, ""));
        var elapsed = time.GetElapsedTime(call.StartedAt);
        if (GrpcCallers.FindCaller(context) is { } caller)
        {
            // Streams, Lock calls and Campaign calls mostly wait for other clients. Do not count their duration in the
            // caller's usage statistics.
            var waits = call.Request is null or LockRequest or CampaignRequest
                || call.Stats.Name is "Observe" or "Watch";
            elapsed -= caller.Usage.Delay;
            services.Load.Record(caller, new Cost(1, (long)call.Bytes + sentBytes, waits ? default : elapsed));
        }

        call.Stats.End(status, elapsed);
        metrics.RequestAnswered(context.Method, (int)status, elapsed);
        if (call.Span is { Recorded: true } span)
        {
            span.SetTag("rpc.system", "grpc").SetTag("rpc.service", call.Stats.Service)
                .SetTag("rpc.method", call.Stats.Name).SetTag("rpc.grpc.status_code", (int)status)
                .SetStatus(status is StatusCode.OK or StatusCode.Cancelled ? default : ActivityStatusCode.Error);
        }

        call.Span?.Dispose();
        return elapsed;
    }

    // An exception filter that records the failure and never catches. The gRPC library logs unexpected exceptions and
    // sends the error.
    private bool IsOnlySeen(in Call call, Exception exception)
    {
        Fail(call, exception);
        return false;
    }

    /// <summary>A gRPC method's metrics, and the access level that its callers need.</summary>
    public sealed record Rpc(MethodStats Stats, Access Access);

    /// <summary>A call in progress.</summary>
    public readonly record struct Call(
        ServerCallContext Context, MethodStats Stats, Access Access, object? Request, int Bytes, Activity? Span,
        long StartedAt);
}
