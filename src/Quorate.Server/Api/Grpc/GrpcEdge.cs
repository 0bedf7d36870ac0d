using System.Diagnostics;
using Grpc.Core;
using Microsoft.Net.Http.Headers;
using Quorate.Protocol;
using Quorate.Raft;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Grpc;

/// <summary>
/// Runs every call in a <see cref="CallScope"/>. It also checks that this member can serve the call, records metrics
/// and traces, and stops the node if an invariant is violated.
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
        return (request, context) => RespondAsync(method, rpc, request, context, handler);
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

    /// <summary>Looks up a gRPC method's metrics and its operation.</summary>
    public Rpc RpcOf(IMethod method) => new(metrics.Of(method), RpcTable.Operations[method.FullName]);

    /// <summary>Starts to count and trace a call. End it with <see cref="Succeed"/> or <see cref="Fail"/>.</summary>
    public Call Begin(ServerCallContext context, Rpc rpc, object? request)
    {
        var span = ServerTraces.AreWanted
            ? ServerTraces.Begin(context.Method[1..], context.RequestHeaders.GetValue(HeaderNames.TraceParent))
            : null;
        var bytes = request is null ? 0 : CountedMessages.SizeOf(request);
        rpc.Stats.Begin();
        if (request is not null)
        {
            rpc.Stats.Receive(bytes);
        }

        var scope = CallScope.Begin(services, RpcTable.Refine(rpc.Operation, request));
        return new Call(context, rpc.Stats, scope, request, bytes, span);
    }

    /// <summary>Authenticates the caller, and throws unless this member may serve the call.</summary>
    public Task AdmitAsync(Call call)
    {
        Validate(call.Context, call.Scope.Operation);
        var credentials = GrpcCallers.CredentialsOf(call.Context);
        if (call.Scope.TryAdmit(services, credentials) is not { } caller)
        {
            return WaitAndAdmitAsync(call, credentials);
        }

        GrpcCallers.SetCaller(call.Context, caller);
        return Task.CompletedTask;
    }

    /// <summary>
    /// Serves a unary call. It first starts tracking the call (<c>Begin</c>) and checks that it may be served
    /// (<c>AdmitAsync</c>). A caller that has already done both passes the call as <c>admitted</c>.
    /// </summary>
    public async Task<TResponse> RespondAsync<TRequest, TResponse>(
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
            catch (DiskFullException own) when (call.Scope.Operation.ServedBy.HasFlag(ServedBy.Relayed))
            {
                response = await relay.AskAsync(own, context, method, request);
            }

            var bytes = CountedMessages.SizeOf(response);
            if (bytes >= SendBacklog.LargeBytes && GrpcCalls.MemoryOf(context) is { } memory
                && !memory.TryReserve(bytes))
            {
                throw GrpcErrors.Of(memory.Reject(wasApplied: MayWrite(call)));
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
    public void Succeed(Call call, int bytes)
    {
        call.Stats.Send(bytes);
        var elapsed = End(call, StatusCode.OK, sentBytes: bytes);
        if (call.Request is RangeRequest range)
        {
            services.Monitor.LogIfSlowRange(
                new(range.Key.Memory, range.RangeEnd.Memory), GrpcCallers.CallerOf(call.Context), bytes, elapsed);
        }
    }

    /// <summary>Records the end of a call that has thrown.</summary>
    public void Fail(Call call, Exception exception)
    {
        if (InvariantFaults.Find(exception) is { } violation)
        {
            mustStop(violation);
        }

        // Most streams end because the client disconnects, which is not a server error.
        var isGone = call.Context.CancellationToken.IsCancellationRequested || exception is IOException;
        var code = (exception as RpcException)?.StatusCode ?? (isGone ? StatusCode.Cancelled : StatusCode.Unknown);
        End(call, code, exception as RpcException);
    }

    private static bool MayWrite(Call call) => call.Scope.Operation.Effect == OperationEffect.Mixed
        ? KeyNeed.Of(KvRequests.CommandOf(call.Request)!).Any(static need => need.IsWrite)
        : call.Scope.Operation.Effect != OperationEffect.Read;

    // Our listener decodes invalid UTF-8 as U+FFFD, so that character indicates invalid input.
    private static bool IsUtf8(string? text) => text?.Contains('\uFFFD') != true;

    private async Task WaitAndAdmitAsync(Call call, Credentials credentials)
    {
        var (context, operation) = (call.Context, call.Scope.Operation);
        var (caller, denial) = await call.Scope.AdmitAsync(
            services, credentials, call.Bytes, context.Deadline, context.CancellationToken);
        GrpcCallers.SetCaller(context, caller);
        if (operation.Effect == OperationEffect.Mixed && services.Limits.HasRateLimit(caller))
        {
            denial ??= await CallScope.AdmitTransactionAsync(
                services.Limits, operation, caller, KvRequests.CommandOf(call.Request), call.Bytes,
                context.Deadline - time.GetUtcNow().UtcDateTime);
        }

        if (denial is not null)
        {
            throw GrpcErrors.Of(denial);
        }
    }

    private async Task StreamAsync(ServerCallContext context, Rpc rpc, object? request, Func<Action<Cost>, Task> serve)
    {
        var call = Begin(context, rpc, request);
        try
        {
            await AdmitAsync(call);
            var caller = GrpcCallers.CallerOf(context);
            using var token = services.Tokens.Hold(caller);
            await ServeAsync(context, () => serve(load => services.Load.Record(caller, load)));
            End(call, context.Status.StatusCode);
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

    private void Validate(ServerCallContext context, Operation operation)
    {
        if (services.IsStopping)
        {
            throw GrpcErrors.Of(Failures.Of(RefusalReason.ShuttingDown));
        }

        var raft = services.Cluster.Raft;
        if (raft.Config.IsLearner(raft.Self) && !operation.ServedBy.HasFlag(ServedBy.AnyMember)
            && ReconfigRules.IsLearner(services.Cluster.Status, raft.Self))
        {
            throw GrpcErrors.Of(Failure.WithEtcdText(FailureCode.PreconditionFailed, "learner"));
        }

        var headers = context.RequestHeaders;
        if (!IsUtf8(headers.GetValue(ClientVersion)))
        {
            throw GrpcErrors.Of(Failure.Invalid("etcdserver: invalid client api version"));
        }

        if (raft.Leader == NodeId.None && headers.GetValue(WantsLeader) == "true" && !services.Cluster.NeedsNoElection)
        {
            throw GrpcErrors.Of(services.Cluster.Explain(Failures.Of(RefusalReason.NoLeader)));
        }
    }

    private TimeSpan End(Call call, StatusCode status, RpcException? error = null, int sentBytes = 0)
    {
        var (context, request) = (call.Context, call.Request ?? RpcAudit.RequestOf(error));
        var sent = error?.Status ?? new Status(status, "");
        var elapsed = call.Scope.End(
            services, GrpcCallers.FindCaller(context), call.Bytes + sentBytes, GrpcErrors.ResultOf(sent),
            (context, request, sent), static of =>
                RpcAudit.Describe(GrpcCallers.CredentialsOf(of.context), of.context.Method, of.request, of.sent));
        call.Stats.End(status, elapsed);
        metrics.RequestCompleted(context.Method, (int)status, elapsed);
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
    private bool IsOnlySeen(Call call, Exception exception)
    {
        Fail(call, exception);
        return false;
    }

    /// <summary>A gRPC method's metrics and its operation.</summary>
    public sealed record Rpc(MethodStats Stats, Operation Operation);

    /// <summary>A call in progress. <c>Bytes</c> is the size of its request.</summary>
    public sealed record Call(
        ServerCallContext Context, MethodStats Stats, CallScope Scope, object? Request, long Bytes, Activity? Span);
}
