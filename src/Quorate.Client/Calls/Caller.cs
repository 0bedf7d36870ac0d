using System.Diagnostics;
using System.Runtime.CompilerServices;
using Grpc.Core;
using Quorate.Client.Admin;

namespace Quorate.Client.Calls;

/// <summary>
/// Runs a call with its login, telemetry and retries. An attempt that may have been applied is repeated only if it is
/// idempotent or has a write id.
/// </summary>
internal sealed class Caller(EndpointPool endpoints, LeaderFinder leader, QuorateClientOptions options)
{
    private const string HasLeader = "hasleader";

    /// <summary>Request headers that make a member reject the call if it has no leader.</summary>
    public static readonly Metadata LeaderNeeded = new() { { HasLeader, "true" } };

    private readonly Metadata _defaultHeaders = options.NeedsLeader ? LeaderNeeded : Metadata.Empty;
    private readonly ClientTelemetry _telemetry = new(options.MeterFactory);

    /// <summary>The revision of a recent response, which is a lower bound for the store's revision.</summary>
    public long HeardRevision { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>The client's endpoints.</summary>
    public EndpointPool Endpoints => endpoints;

    /// <inheritdoc cref="QuorateClientOptions.CallTimeout"/>
    public TimeSpan CallTimeout => options.CallTimeout;

    /// <summary>
    /// How long disposal waits for the cluster to release a resource, such as a lock, that would expire anyway.
    /// </summary>
    /// <remarks>Includes one second for a lock release to wait for the holder's cancellation callbacks.</remarks>
    public TimeSpan CleanupTimeout => TimeSpan.FromSeconds(1 + Math.Min(options.CallTimeout.TotalSeconds, 2));

    /// <summary>The time until a call's deadline, never negative.</summary>
    public static TimeSpan TimeLeft(CallOptions limits) =>
        TimeSpan.FromTicks(Math.Max(0, (limits.Deadline!.Value - DateTime.UtcNow).Ticks));

    /// <summary>Removes the header that requires a leader, and keeps the other headers.</summary>
    public static CallOptions WithoutLeader(CallOptions limits) => limits.Headers?.Get(HasLeader) is { } entry
        ? limits.WithHeaders([.. limits.Headers.Where(other => other != entry)])
        : limits;

    /// <summary>Makes a call, and retries it within the call timeout.</summary>
    /// <param name="attempt">Makes one attempt.</param>
    /// <param name="what">The argument of each attempt.</param>
    /// <param name="isIdempotent">Whether the call is idempotent.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="QuorateException">The call failed.</exception>
    public ValueTask<Answered<T>> AskAsync<TWhat, T>(
        Func<Endpoint, TWhat, CallOptions, Task<T>> attempt, TWhat what, bool isIdempotent,
        CancellationToken cancellationToken) =>
        AskAsync(attempt, what, isIdempotent, logsIn: true, cancellationToken);

    /// <summary>
    /// Makes a call with retries. Set <c>logsIn</c> to false to skip the login, if the <c>attempt</c> delegate supplies
    /// its own credentials or needs none.
    /// </summary>
    public ValueTask<Answered<T>> AskAsync<TWhat, T>(
        Func<Endpoint, TWhat, CallOptions, Task<T>> attempt, TWhat what, bool isIdempotent, bool logsIn,
        CancellationToken cancellationToken) => _telemetry.IsEnabled
        ? RunWithTelemetryAsync(attempt, what, isIdempotent, logsIn, cancellationToken)
        : RunWithFailoverAsync(attempt, what, isIdempotent, logsIn, observed: null, cancellationToken);

    // A separate method, so that a call without telemetry listeners does not allocate the closure.
    private ValueTask<Answered<T>> RunWithTelemetryAsync<TWhat, T>(
        Func<Endpoint, TWhat, CallOptions, Task<T>> attempt, TWhat what, bool isIdempotent, bool logsIn,
        CancellationToken cancellationToken) => _telemetry.ObserveAsync<TWhat, T>(
        observed => RunWithFailoverAsync(attempt, what, isIdempotent, logsIn, observed, cancellationToken));

    // The retry loop. A refresh replaces a rejected token or a write id that the server has forgotten, and retries at
    // the same endpoint. RetryPolicy handles all other failures. "In doubt" means that a write may have been applied.
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<Answered<T>> RunWithFailoverAsync<TWhat, T>(
        Func<Endpoint, TWhat, CallOptions, Task<T>> attempt, TWhat what, bool isIdempotent, bool logsIn,
        ObservedCall? observed, CancellationToken cancellationToken)
    {
        endpoints.Monitor.ThrowIfFailingFast();
        var write = what as PendingWrite;
        var startedAt = write?.StartedAt ?? Stopwatch.GetTimestamp();
        var endpoint = endpoints.Current;
        var refreshes = 0;
        RetryPolicy? retries = null;

        // An edit (such as a revert) has a request id, by which the server detects a retry as it would by a write id.
        var isEdit = what is Protocol.V1.EditOptions;
        while (true)
        {
            ICallFault fault;
            var session = logsIn ? endpoint.Session : null;
            Login? login = null;
            var isSent = false;
            var isUnrepeatable = false;
            var isInDoubt = retries is { IsInDoubt: true };
            var headers = observed?.BeginAttempt(endpoint, _defaultHeaders) ?? _defaultHeaders;
            endpoint.Detector?.OnCallStarted();
            try
            {
                var deadline = DateTime.UtcNow + options.CallTimeout - Stopwatch.GetElapsedTime(startedAt);
                if (session is not null)
                {
                    login = await session.GetAsync(endpoint, deadline, cancellationToken).ConfigureAwait(false);
                }

                var limits = new CallOptions(headers, deadline, cancellationToken);
                if (write is not null)
                {
                    limits = await write.PrepareAsync(endpoint, limits, isInDoubt).ConfigureAwait(false);
                }

                isUnrepeatable = !isIdempotent && !isEdit && write is not { HasId: true };
                if (isUnrepeatable)
                {
                    endpoint.Detector?.OnUnrepeatableWriteSent();
                }

                isSent = true;
                var response = await attempt(endpoint, what, limits).ConfigureAwait(false);
                endpoints.Monitor.OnCallSucceeded();

                // A scan's next chunk may already be buffered, so its duration is no measure of the round trip.
                if (what is not RangeScan)
                {
                    endpoint.Traffic?.OnResponse(startedAt);
                }

                return new Answered<T>(response, endpoint);
            }
            catch (Exception error) when (error is RpcException || CallFault.IsTransportError(error))
            {
                var cause = error as RpcException ?? CallFault.ConnectionLost(error);
                ThrowIfCancelled(cause, cancellationToken);
                var failed = isSent ? CallFault.Of(cause) : CallFault.OfUnsentCall(cause);

                // A write that may have been applied must keep its id, or a retry could apply it twice.
                var refreshableWrite = isInDoubt ? null : write;
                var isRefreshed = failed.IsNotDone && TryRefresh(failed, session, login, refreshableWrite, refreshes);
                if (isRefreshed && HasTimeToRefresh(startedAt, refreshes))
                {
                    await Session.DelayAsync(refreshes, cancellationToken).ConfigureAwait(false);
                    refreshes++;
                    continue;
                }

                fault = failed;
            }
            catch (HttpFault failed)
            {
                endpoint.OnHttpFailed(failed);
                fault = failed;
            }
            catch (ObjectDisposedException) when (isInDoubt)
            {
                // The client was disposed during a retry, but an earlier attempt may still have been applied.
                throw retries!.ReportUnknownOutcome();
            }
            finally
            {
                endpoint.Detector?.OnCallEnded(isUnrepeatable);
            }

            retries ??= new RetryPolicy(endpoints, options, isIdempotent, startedAt)
            {
                IsRecomputedPerAttempt = isEdit,
            };
            var hasWriteId = isEdit || write is { HasId: true };
            var next = await retries.NextEndpointOrThrowAsync(fault, endpoint, hasWriteId, cancellationToken)
                .ConfigureAwait(false);
            endpoints.Logger.Retrying(OperationName<TWhat, T>.Value, endpoint.Name, fault.Reason, next.Name);
            observed?.OnRetry(fault.Reason);
            endpoint = next;
        }
    }

    /// <summary>Calls one endpoint, without failover.</summary>
    /// <exception cref="QuorateException">The call failed.</exception>
    public Task<Answered<T>> AskOneAsync<TWhat, T>(
        string name, Func<Endpoint, TWhat, CallOptions, Task<T>> attempt, TWhat what,
        CancellationToken cancellationToken) => AskOneAsync(name, attempt, what, logsIn: true, cancellationToken);

    /// <summary>Calls one endpoint. If <c>logsIn</c> is false, the attempt handles credentials itself.</summary>
    public Task<Answered<T>> AskOneAsync<TWhat, T>(
        string name, Func<Endpoint, TWhat, CallOptions, Task<T>> attempt, TWhat what, bool logsIn,
        CancellationToken cancellationToken) => _telemetry.IsEnabled
        ? _telemetry.ObserveAsync<TWhat, T>(
            observed => RunAtEndpointAsync(name, attempt, what, logsIn, observed, cancellationToken)).AsTask()
        : RunAtEndpointAsync(name, attempt, what, logsIn, observed: null, cancellationToken).AsTask();

    // Repeats the attempt while the endpoint's DNS lookup is pending, because nothing has been sent in that case.
    private async ValueTask<Answered<T>> RunAtEndpointAsync<TWhat, T>(
        string name, Func<Endpoint, TWhat, CallOptions, Task<T>> attempt, TWhat what, bool logsIn,
        ObservedCall? observed, CancellationToken cancellationToken)
    {
        var endpoint = endpoints.Find(name);
        var limits = new CallOptions(
            observed?.BeginAttempt(endpoint, Metadata.Empty), DateTime.UtcNow + options.CallTimeout, cancellationToken);
        ICallFault fault;
        do
        {
            try
            {
                var calling = logsIn && endpoint.Session is { } session
                    ? AskLoggedInAsync(endpoint, session, () => attempt(endpoint, what, limits), limits)
                    : attempt(endpoint, what, limits);
                return new Answered<T>(await calling.ConfigureAwait(false), endpoint);
            }
            catch (RpcException cause)
            {
                ThrowIfCancelled(cause, cancellationToken);
                fault = CallFault.Of(cause);
            }
            catch (HttpFault failed)
            {
                fault = failed;
            }
        }
        while (fault.IsLookupPending && TimeLeft(limits) > options.Dialer.LookupWait);

        fault = await endpoint.ExplainAsync(fault, mayProbePlaintext: true, TimeLeft(limits), cancellationToken)
            .ConfigureAwait(false);
        throw fault.ToException(endpoint);
    }

    /// <summary>Converts a response header, and records its term and revision.</summary>
    public AnswerHeader HeaderOf(Endpoint endpoint, Protocol.ResponseHeader? header)
    {
        // etcd 3.4 omits the header from some responses, such as the list of alarms.
        if (header is null)
        {
            return default(AnswerHeader) with { Endpoint = endpoint.Name };
        }

        leader.OnResponse(header.RaftTerm);
        HeardRevision = header.Revision;
        endpoint.LastMemberId = header.MemberId;
        return new AnswerHeader(
            endpoint.Name, header.ClusterId, header.MemberId, header.Revision, header.RaftTerm);
    }

    /// <summary>Makes an attempt at one endpoint, and logs in again if its token is rejected.</summary>
    public static async Task<T> AskLoggedInAsync<T>(
        Endpoint endpoint, Session session, Func<Task<T>> attempt, CallOptions limits)
    {
        for (var refreshes = 0; ; refreshes++)
        {
            var login = await session.GetAsync(endpoint, limits.Deadline!.Value, limits.CancellationToken)
                .ConfigureAwait(false);
            try
            {
                return await attempt().ConfigureAwait(false);
            }
            catch (RpcException cause) when (session.TryRefresh(login, CallFault.Of(cause).Reason, refreshes))
            {
                await Session.DelayAsync(refreshes, limits.CancellationToken).ConfigureAwait(false);
            }
        }
    }

    private bool HasTimeToRefresh(long startedAt, int refreshes) =>
        Stopwatch.GetElapsedTime(startedAt) + Session.DelayAfter(refreshes) < options.CallTimeout;

    // Discards a stale write id or token, and returns whether to repeat the attempt at the same endpoint.
    private static bool TryRefresh(CallFault fault, Session? session, Login? login, PendingWrite? write, int refreshes)
    {
        if (fault.IsIdForgotten && write is not null)
        {
            write.DiscardId();
            return refreshes < Session.RefreshesMax;
        }

        if (session is not null)
        {
            return session.TryRefresh(login, fault.Reason, refreshes);
        }

        // There is no token to replace, but a call that raced with a change of users or roles is worth repeating.
        return fault.RacedAuthChange && refreshes < Session.RefreshesMax;
    }

    private static void ThrowIfCancelled(RpcException cause, CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested)
        {
            throw new OperationCanceledException("the call was canceled by the caller", cause, cancellationToken);
        }
    }
}
