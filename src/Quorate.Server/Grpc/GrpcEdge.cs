using System.Diagnostics;
using System.Text;
using System.Text.Unicode;
using Grpc.Core;
using Microsoft.Net.Http.Headers;
using Quorate.Protocol;
using Quorate.Raft;
using Quorate.Server.Service;

namespace Quorate.Server.Grpc;

/// <summary>
/// Around every call: judges, as etcd does, whether this member answers it at all; counts and traces, and stops
/// the node for a broken law.
/// </summary>
internal sealed class GrpcEdge(
    ServiceFloor floor, TimeProvider time, ServerMetrics metrics, Action<Exception> mustStop)
{
    /// <summary>The header by which a caller wants an answer only from a member that knows a leader.</summary>
    public const string WantsLeader = "hasleader";

    /// <summary>The header with the version of the caller's library.</summary>
    public const string ClientVersion = "client-api-version";

    /// <summary>A method is served: its series stand at zero before its first call.</summary>
    public void Expect(IMethod method) => metrics.Of(method.FullName, method.Type);

    /// <summary>Serves a call with one request and one answer.</summary>
    public async Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation)
        where TRequest : class
        where TResponse : class
    {
        var call = Begin(context, MethodType.Unary, request);
        try
        {
            Judge(context, request);
            var response = await continuation(request, context);
            var bytes = CountedMessages.SizeOf(response);
            call.Tally.Send(bytes);
            var elapsed = End(call, context, StatusCode.OK);
            if (request is RangeRequest range)
            {
                floor.Monitor.Gathered(range.Key.Memory, bytes, elapsed);
            }

            return response;
        }
        catch (Exception exception) when (IsOnlySeen(call, context, exception))
        {
            throw;
        }
    }

    /// <summary>Serves a call with a stream of answers.</summary>
    public Task ServerStreamingServerHandler<TRequest, TResponse>(
        TRequest request, IServerStreamWriter<TResponse> responseStream, ServerCallContext context,
        ServerStreamingServerMethod<TRequest, TResponse> continuation)
        where TRequest : class
        where TResponse : class =>
        StreamAsync(context, MethodType.ServerStreaming, request, tally => continuation(
            request, new CountedMessages.Writer<TResponse>(responseStream, tally), context));

    /// <summary>Serves a call with a stream each way.</summary>
    public Task DuplexStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requestStream, IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context, DuplexStreamingServerMethod<TRequest, TResponse> continuation)
        where TRequest : class
        where TResponse : class =>
        StreamAsync(context, MethodType.DuplexStreaming, request: null, tally => continuation(
            new CountedMessages.Reader<TRequest>(requestStream, tally),
            new CountedMessages.Writer<TResponse>(responseStream, tally), context));

    private static RpcException Refused(StatusCode code, string words) => new(new Status(code, words));

    // Our own services work at a learner too, as the HTTP API does.
    private static bool IsEtcds(ServerCallContext context) =>
        !context.Method.StartsWith("/quorate.", StringComparison.Ordinal);

    // Our listener gives the bytes of this header as they are, a character each.
    private static bool IsUtf8(string? text) =>
        text is null || Ascii.IsValid(text) || Utf8.IsValid(Encoding.Latin1.GetBytes(text));

    private async Task StreamAsync(
        ServerCallContext context, MethodType type, object? request, Func<MethodTally, Task> serve)
    {
        var call = Begin(context, type, request);
        try
        {
            Judge(context, request);
            await serve(call.Tally);
            End(call, context, StatusCode.OK);
        }
        catch (Exception exception) when (IsOnlySeen(call, context, exception))
        {
            throw;
        }
    }

    private void Judge(ServerCallContext context, object? request)
    {
        var isForLearners = request is StatusRequest or Protocol.SnapshotRequest or RangeRequest { Serializable: true };
        if (floor.IsStopping)
        {
            throw GrpcErrors.Of(Refusals.Of(RefusalReason.ShuttingDown));
        }

        var raft = floor.Cluster.Raft;
        if (!isForLearners && raft.Config.IsLearner(raft.Self) && IsEtcds(context)
            && ReconfigRules.IsLearner(floor.Cluster.Status, raft.Self))
        {
            throw Refused(StatusCode.FailedPrecondition, "etcdserver: rpc not supported for learner");
        }

        var headers = context.RequestHeaders;
        if (!IsUtf8(headers.GetValue(ClientVersion)))
        {
            throw Refused(StatusCode.InvalidArgument, "etcdserver: invalid client api version");
        }

        if (raft.Leader == NodeId.None && headers.GetValue(WantsLeader) == "true")
        {
            throw GrpcErrors.Of(floor.Cluster.Explain(Refusals.Of(RefusalReason.NoLeader)));
        }
    }

    private Call Begin(ServerCallContext context, MethodType type, object? request)
    {
        var tally = metrics.Of(context.Method, type);
        tally.Begin();
        if (request is not null)
        {
            tally.Receive(CountedMessages.SizeOf(request));
        }

        var span = ServerTraces.AreWanted
            ? ServerTraces.Begin(context.Method[1..], context.RequestHeaders.GetValue(HeaderNames.TraceParent))
            : null;
        return new Call(tally, span, time.GetTimestamp());
    }

    private TimeSpan End(in Call call, ServerCallContext context, StatusCode status)
    {
        var elapsed = time.GetElapsedTime(call.StartedAt);
        call.Tally.End(status, elapsed);
        metrics.RequestAnswered(context.Method, (int)status, elapsed);
        if (call.Span is { Recorded: true } span)
        {
            span.SetTag("rpc.system", "grpc").SetTag("rpc.service", call.Tally.Service)
                .SetTag("rpc.method", call.Tally.Name).SetTag("rpc.grpc.status_code", (int)status)
                .SetStatus(status is StatusCode.OK or StatusCode.Cancelled ? default : ActivityStatusCode.Error);
        }

        call.Span?.Dispose();
        return elapsed;
    }

    // Never catches: the packages log what was not foreseen, and answer for it.
    private bool IsOnlySeen(in Call call, ServerCallContext context, Exception exception)
    {
        if (exception is InvariantViolationException)
        {
            mustStop(exception);
        }

        // A caller that goes is how most streams end, and no failure that anybody should be woken for.
        var isGone = context.CancellationToken.IsCancellationRequested || exception is IOException;
        var code = (exception as RpcException)?.StatusCode ?? (isGone ? StatusCode.Cancelled : StatusCode.Unknown);
        End(call, context, code);
        return false;
    }

    private readonly record struct Call(MethodTally Tally, Activity? Span, long StartedAt);
}
