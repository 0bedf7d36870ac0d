using System.Diagnostics;
using Grpc.Core;
using Quorate.Protocol;
using Lock = System.Threading.Lock;

namespace Quorate.Client.Calls;

/// <summary>
/// Tracks the connection state. Until the monitor is started, it infers the state from the results of calls. After that
/// it checks the cluster periodically, because an idle or fail-fast client sends no calls that would reveal a change.
/// </summary>
internal sealed class ConnectionMonitor(EndpointPool endpoints, QuorateClientOptions options)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan OutageInterval = TimeSpan.FromMilliseconds(250);

    private readonly Lock _gate = new();
    private volatile ConnectionStateChangedEventArgs _current = new(QuorateConnectionState.Idle, error: null);
    private Task _notified = Task.CompletedTask;
    private object? _sender;

    public event EventHandler<ConnectionStateChangedEventArgs>? Changed;

    public QuorateConnectionState State => _current.State;

    public bool RejectsCalls => options.FailFast && State == QuorateConnectionState.Disconnected;

    private bool IsStarted => Volatile.Read(ref _sender) is not null;

    /// <summary>Starts the periodic connection checks, unless they are already running.</summary>
    /// <param name="sender">The sender of the events.</param>
    public void Start(object sender)
    {
        if (Interlocked.Exchange(ref _sender, sender) is null)
        {
            _ = endpoints.Supervisor.RunAsync("connection monitor", RunAsync, endpoints.Closed);
        }
    }

    public void ThrowIfFailingFast()
    {
        if (options.FailFast && _current.Error is { } error)
        {
            throw new QuorateException(
                error.Reason, $"the call was not sent, because the client is disconnected: {error.Message}", error)
            {
                Endpoint = error.Endpoint,
            };
        }
    }

    public void OnCallSucceeded()
    {
        // Once the periodic checks have started, only they end an outage.
        if (State == QuorateConnectionState.Idle || (State == QuorateConnectionState.Disconnected && !IsStarted))
        {
            Become(QuorateConnectionState.Connected, error: null);
        }
    }

    public void OnCallFailed(QuorateException error)
    {
        if (!IsStarted && IsOutage(error.Reason))
        {
            Become(QuorateConnectionState.Disconnected, error);
        }
    }

    public void OnClosed() => Become(QuorateConnectionState.Closed, error: null);

    private static bool IsOutage(QuorateErrorReason reason) => reason is QuorateErrorReason.Unreachable
        or QuorateErrorReason.NoLeader or QuorateErrorReason.Timeout or QuorateErrorReason.TlsHandshakeFailed;

    private async Task RunAsync()
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        while (!endpoints.Closed.IsCancellationRequested)
        {
            var error = await FindClusterOutageAsync().ConfigureAwait(false);
            Become(error is null ? QuorateConnectionState.Connected : QuorateConnectionState.Disconnected, error);
            await Task.Delay(error is null ? Interval : OutageInterval, endpoints.Closed)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // Checks the current endpoint, and if that fails, checks all endpoints (including the current one again). Reports
    // an outage only if they all fail.
    private async Task<QuorateException?> FindClusterOutageAsync()
    {
        // During an outage the current endpoint has already failed, so do not wait for it before trying the others.
        if (State != QuorateConnectionState.Disconnected)
        {
            var currentError = await FindOutageAsync(endpoints.Current).ConfigureAwait(false);
            if (currentError is null)
            {
                return null;
            }
        }

        QuorateException? clearest = null;
        await foreach (var check in Task.WhenEach(endpoints.All.Select(FindOutageAsync)).ConfigureAwait(false))
        {
            if (await check.ConfigureAwait(false) is not { } error)
            {
                return null;
            }

            // "No leader" comes from a member that responded, so it explains more than a failure to connect.
            if (clearest is null || error.Reason == QuorateErrorReason.NoLeader)
            {
                clearest = error;
            }
        }

        return clearest;
    }

    // Checks an endpoint by listing the members, which is a linearizable read that needs no key permissions.
    // Returns null if it serves calls.
    private async Task<QuorateException?> FindOutageAsync(Endpoint endpoint)
    {
        var deadline = DateTime.UtcNow + endpoint.AllowForDistance(options.ConnectTimeout);
        var limits = new CallOptions(Caller.LeaderNeeded, deadline, endpoints.Closed);
        try
        {
            var sentAt = Stopwatch.GetTimestamp();
            var listing = endpoint.Session is { } session
                ? Caller.AskLoggedInAsync(endpoint, session, ListAsync, limits)
                : ListAsync();
            await listing.ConfigureAwait(false);
            endpoint.Traffic?.OnResponse(sentAt);
            return null;
        }
        catch (RpcException cause)
        {
            var fault = await endpoint.ExplainAsync(
                CallFault.Of(cause), mayProbePlaintext: false, Caller.TimeLeft(limits), CancellationToken.None)
                .ConfigureAwait(false);

            if (IsOutage(fault.Reason))
            {
                return fault.ToException(endpoint);
            }

            // Treat an endpoint that rejects the MemberList call as unreachable. Such a response does not prove that
            // the cluster has a quorum: a learner always rejects the call.
            if (fault.Reason == QuorateErrorReason.Refused)
            {
                return new(QuorateErrorReason.Unreachable, $"{endpoint.Name} serves no calls: {fault.ServerMessage}");
            }

            // Other errors, such as a rejected login, are not an outage.
            return null;
        }
        catch (Exception error) when (error is OperationCanceledException or ObjectDisposedException)
        {
            return new QuorateException(QuorateErrorReason.Unreachable, $"{endpoint.Name} is closed", error);
        }

        Task<MemberListResponse> ListAsync() =>
            endpoint.Cluster.MemberListAsync(new MemberListRequest { Linearizable = true }, limits).ResponseAsync;
    }

    private void Become(QuorateConnectionState state, QuorateException? error)
    {
        lock (_gate)
        {
            if (State == state || State == QuorateConnectionState.Closed)
            {
                return;
            }

            _current = new(state, error);
            if (Changed is { } handlers)
            {
                _notified = NotifyAsync(_notified, handlers, _current);
            }
        }
    }

    private async Task NotifyAsync(
        Task previous, EventHandler<ConnectionStateChangedEventArgs> handlers, ConnectionStateChangedEventArgs change)
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.SuppressThrowing);
        foreach (var handler in Delegate.EnumerateInvocationList(handlers))
        {
            try
            {
                handler(_sender, change);
            }
            catch (Exception error)
            {
                endpoints.Logger.StateHandlerFailed(error);
            }
        }
    }
}
