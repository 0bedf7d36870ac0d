using System.Diagnostics;
using System.Runtime.CompilerServices;
using Grpc.Core;
using Quorate.Client.Admin;

namespace Quorate.Client.Calls;

/// <summary>
/// Asks members until one answers. What may have been done is done again only where that is harmless. No other place
/// repeats a call.
/// </summary>
internal sealed class Caller(EndpointPool endpoints, LeaderFinder leader, QuorateClientOptions options)
{
    private const string HasLeader = "hasleader";

    /// <summary>Wants an answer only from a member that knows a leader.</summary>
    public static readonly Metadata LeaderNeeded = new() { { HasLeader, "true" } };

    private readonly Metadata _wishes = options.NeedsLeader ? LeaderNeeded : Metadata.Empty;
    private readonly ClientTelemetry _telemetry = new(options.MeterFactory);

    /// <summary>The revision in the header of a recent answer: the store has come at least so far.</summary>
    public long HeardRevision { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>Where members are asked.</summary>
    public EndpointPool Endpoints => endpoints;

    /// <summary>Lets a member respond without a leader, and keeps the other headers.</summary>
    public static CallOptions WithoutLeader(CallOptions limits) => limits.Headers?.Get(HasLeader) is { } entry
        ? limits.WithHeaders([.. limits.Headers.Where(other => other != entry)])
        : limits;

    /// <summary>Makes one call, in as many tries as it takes.</summary>
    /// <param name="attempt">One try.</param>
    /// <param name="what">What it is told.</param>
    /// <param name="isHarmlessTwice">Whether nothing is wrong if it is done more than once.</param>
    /// <param name="cancellationToken">Ends the call.</param>
    /// <exception cref="QuorateException">It brought no success.</exception>
    public ValueTask<Answered<T>> AskAsync<TWhat, T>(
        Func<Endpoint, TWhat, CallOptions, Task<T>> attempt, TWhat what, bool isHarmlessTwice,
        CancellationToken cancellationToken) =>
        AskAsync(attempt, what, isHarmlessTwice, logsIn: true, cancellationToken);

    /// <summary>The same; without <c>logsIn</c>, the attempt handles credentials itself or needs none.</summary>
    public ValueTask<Answered<T>> AskAsync<TWhat, T>(
        Func<Endpoint, TWhat, CallOptions, Task<T>> attempt, TWhat what, bool isHarmlessTwice, bool logsIn,
        CancellationToken cancellationToken) => _telemetry.IsEnabled
        ? ObserveAnyAsync(attempt, what, isHarmlessTwice, logsIn, cancellationToken)
        : AskAnyAsync(attempt, what, isHarmlessTwice, logsIn, observed: null, cancellationToken);

    // A separate method, so that a call without listeners does not allocate the closure.
    private ValueTask<Answered<T>> ObserveAnyAsync<TWhat, T>(
        Func<Endpoint, TWhat, CallOptions, Task<T>> attempt, TWhat what, bool isHarmlessTwice, bool logsIn,
        CancellationToken cancellationToken) => _telemetry.ObserveAsync<TWhat, T>(
        observed => AskAnyAsync(attempt, what, isHarmlessTwice, logsIn, observed, cancellationToken));

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<Answered<T>> AskAnyAsync<TWhat, T>(
        Func<Endpoint, TWhat, CallOptions, Task<T>> attempt, TWhat what, bool isHarmlessTwice, bool logsIn,
        ObservedCall? observed, CancellationToken cancellationToken)
    {
        var startedAt = Stopwatch.GetTimestamp();
        var endpoint = endpoints.Current;
        var refreshes = 0;
        Tries? tries = null;
        while (true)
        {
            ICallFault fault;
            var session = logsIn ? endpoint.Session : null;
            Login? login = null;
            var headers = observed?.BeginAttempt(endpoint, _wishes) ?? _wishes;
            endpoint.Detector?.OnCallStarted();
            try
            {
                var deadline = DateTime.UtcNow + options.CallTimeout - Stopwatch.GetElapsedTime(startedAt);
                if (session is not null)
                {
                    login = await session.GetAsync(endpoint, deadline, cancellationToken).ConfigureAwait(false);
                }

                var limits = new CallOptions(headers, deadline, cancellationToken);
                return new Answered<T>(await attempt(endpoint, what, limits).ConfigureAwait(false), endpoint);
            }
            catch (RpcException cause)
            {
                ThrowIfCancelled(cause, cancellationToken);
                var failed = session is not null && login is null ? CallFault.OfLogin(cause) : CallFault.Of(cause);
                if (session?.TryRefresh(login, failed.Reason, refreshes)
                    ?? (failed.RacedAuthChange && refreshes < Session.RefreshesMax))
                {
                    await Session.DelayAsync(refreshes++, cancellationToken).ConfigureAwait(false);
                    continue;
                }

                fault = failed;
            }
            catch (HttpFault failed)
            {
                fault = failed;
            }
            finally
            {
                endpoint.Detector?.OnCallEnded();
            }

            tries ??= new Tries(endpoints, options, isHarmlessTwice, startedAt);
            var next = await tries.AfterAsync(fault, endpoint, cancellationToken).ConfigureAwait(false);
            endpoints.Logger.Retrying(OperationName<TWhat, T>.Value, endpoint.Name, fault.Reason, next.Name);
            observed?.OnRetry(fault.Reason);
            endpoint = next;
        }
    }

    /// <summary>Asks one endpoint, and no other.</summary>
    /// <exception cref="QuorateException">It brought no success.</exception>
    public Task<Answered<T>> AskOneAsync<TWhat, T>(
        string name, Func<Endpoint, TWhat, CallOptions, Task<T>> attempt, TWhat what,
        CancellationToken cancellationToken) => AskOneAsync(name, attempt, what, logsIn: true, cancellationToken);

    /// <summary>The same; without <c>logsIn</c>, the attempt handles credentials itself.</summary>
    public Task<Answered<T>> AskOneAsync<TWhat, T>(
        string name, Func<Endpoint, TWhat, CallOptions, Task<T>> attempt, TWhat what, bool logsIn,
        CancellationToken cancellationToken) => _telemetry.IsEnabled
        ? _telemetry.ObserveAsync<TWhat, T>(
            observed => AskOnlyAsync(name, attempt, what, logsIn, observed, cancellationToken)).AsTask()
        : AskOnlyAsync(name, attempt, what, logsIn, observed: null, cancellationToken).AsTask();

    private async ValueTask<Answered<T>> AskOnlyAsync<TWhat, T>(
        string name, Func<Endpoint, TWhat, CallOptions, Task<T>> attempt, TWhat what, bool logsIn,
        ObservedCall? observed, CancellationToken cancellationToken)
    {
        var endpoint = endpoints.Find(name);
        var limits = new CallOptions(
            observed?.BeginAttempt(endpoint, Metadata.Empty), DateTime.UtcNow + options.CallTimeout, cancellationToken);
        ICallFault fault;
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

        fault = await endpoint.ExplainAsync(fault, mayProbePlaintext: true, cancellationToken).ConfigureAwait(false);
        throw fault.ToException(endpoint);
    }

    /// <summary>Who has answered, and at which state.</summary>
    public AnswerHeader HeaderOf(Endpoint endpoint, Protocol.ResponseHeader? header)
    {
        // etcd 3.4 omits the header from some responses, such as the list of alarms.
        if (header is null)
        {
            return default(AnswerHeader) with { Endpoint = endpoint.Name };
        }

        leader.Heard(header.RaftTerm);
        HeardRevision = header.Revision;
        return new AnswerHeader(
            endpoint.Name, header.ClusterId, header.MemberId, header.Revision, header.RaftTerm);
    }

    private static async Task<T> AskLoggedInAsync<T>(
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

    private static void ThrowIfCancelled(RpcException cause, CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested)
        {
            throw new OperationCanceledException("the call was canceled by the caller", cause, cancellationToken);
        }
    }
}
