using System.Collections.Concurrent;
using System.Diagnostics;
using Grpc.Core;
using Quorate.Client.Calls;

namespace Quorate.Client;

/// <summary>Renews all leases that the client keeps, over one stream.</summary>
internal sealed class LeaseRenewer : IAsyncDisposable
{
    // How often to check for due renewals. It must be well below the shortest TTL, which is about two seconds.
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan LoginRetryDelay = TimeSpan.FromSeconds(1);

    private readonly EndpointPool _endpoints;
    private readonly TimeSpan _timeout;
    private readonly ConcurrentDictionary<long, KeptLease> _leases = new();
    private readonly CancellationTokenSource _ends = new();
    private readonly Lazy<Task> _running;

    // The last stream that was replaced for being slow. It stays open, because its responses may still arrive first.
    private RenewalStream? _overdue;

    /// <summary>Creates an instance. The keep-alive stream opens when the first lease is added.</summary>
    public LeaseRenewer(EndpointPool endpoints, QuorateClientOptions options)
    {
        _endpoints = endpoints;
        _timeout = options.ConnectTimeout;
        _running = new Lazy<Task>(() => endpoints.Supervisor.RunAsync("lease renewal", RunAsync, Closed));
        Closed = _ends.Token;
    }

    /// <summary>Signals that the client is disposed.</summary>
    public CancellationToken Closed { get; }

    /// <summary>Renews a lease from now on.</summary>
    public void Add(KeptLease lease)
    {
        _leases[lease.Id.Value] = lease;
        _ = _running.Value;
    }

    /// <summary>Stops renewing a lease.</summary>
    public void Remove(KeptLease lease) => _leases.TryRemove(lease.Id.Value, out _);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _ends.CancelAsync().ConfigureAwait(false);
        if (_running.IsValueCreated)
        {
            await _running.Value.ConfigureAwait(false);
        }

        ReplaceOverdue(null);
        foreach (var lease in _leases.Values)
        {
            lease.Lose();
        }

        _ends.Dispose();
    }

    private async Task RunAsync()
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        using var ticks = new PeriodicTimer(Tick);
        do
        {
            var endpoint = _endpoints.Current;
            var refreshes = 0;
            while (LiveLeases().Count > 0 && await RenewAtAsync(endpoint, ticks, refreshes).ConfigureAwait(false))
            {
                refreshes++;
            }
        }
        while (await ticks.WaitForNextTickAsync(Closed).ConfigureAwait(false));
    }

    // Renews leases until the keep-alive stream ends. Returns whether to reopen it at once with a new auth token.
    private async Task<bool> RenewAtAsync(Endpoint endpoint, PeriodicTimer ticks, int refreshes)
    {
        Login? login = null;
        RenewalStream? stream = null;
        try
        {
            if (endpoint.Session is { } session)
            {
                login = await session.GetAsync(endpoint, DeadlineAt(endpoint), Closed).ConfigureAwait(false);
            }

            stream = new RenewalStream(endpoint, Closed);
            await SendRenewalsAsync(endpoint, stream, ticks).ConfigureAwait(false);
            if (!stream.HasStalled)
            {
                _endpoints.FailOverFrom(endpoint);
            }
        }
        catch (RpcException cause) when (!Closed.IsCancellationRequested)
        {
            var fault = CallFault.Of(cause);
            if (endpoint.Session?.TryRefresh(login, fault.Reason, refreshes) == true)
            {
                return true;
            }

            await OnFailedAsync(endpoint, fault, login, stream?.Pending ?? []).ConfigureAwait(false);
        }
        finally
        {
            if (stream != _overdue)
            {
                stream?.Dispose();
            }
        }

        return false;
    }

    private async Task SendRenewalsAsync(Endpoint endpoint, RenewalStream stream, PeriodicTimer ticks)
    {
        using var wait = new StallWait(endpoint.RenewalDetector);
        while (!stream.Reading.IsCompleted)
        {
            if (stream.HasStalled)
            {
                ReplaceOverdue(stream);
                return;
            }

            if (stream.IsOverdue)
            {
                endpoint.OnRenewalOverdue(stream.LongestWait);
                ReplaceOverdue(stream);
                return;
            }

            if (_overdue?.Pending.Any(static lease => lease.IsDue && !lease.Lost.IsCancellationRequested) == false)
            {
                ReplaceOverdue(null);
            }

            var due = LiveLeases().FindAll(static lease => lease.IsDue);
            wait.Set(due.Count > 0);
            foreach (var lease in due)
            {
                await stream.RenewAsync(lease).ConfigureAwait(false);
            }

            await ticks.WaitForNextTickAsync(Closed).ConfigureAwait(false);
        }

        await stream.Reading.ConfigureAwait(false);
    }

    private async Task OnFailedAsync(Endpoint endpoint, CallFault fault, Login? login, IEnumerable<KeptLease> pending)
    {
        _endpoints.Logger.RenewalInterrupted(endpoint.Name, fault.Message);
        if (fault.Reason == QuorateErrorReason.PermissionDenied)
        {
            await Task.WhenAll(pending.Select(lease => RenewAloneAsync(endpoint, lease))).ConfigureAwait(false);
        }
        else if (fault.Reason != QuorateErrorReason.Unauthenticated)
        {
            _endpoints.FailOverFrom(endpoint);
        }
        else if (!fault.IsTransient && login is null or { IsBasic: true } && endpoint.Session is { } session)
        {
            // The password is wrong. Only a callback can supply another one before the leases expire.
            if (session.IsRotating)
            {
                await Task.Delay(LoginRetryDelay, Closed).ConfigureAwait(false);
            }
            else
            {
                LiveLeases().ForEach(static lease => lease.Lose());
            }
        }
    }

    // Renews one lease on a separate stream. When the server denies a renewal, it closes the shared stream without
    // saying which lease was denied. Renewing separately keeps the other leases from expiring.
    private async Task RenewAloneAsync(Endpoint endpoint, KeptLease lease)
    {
        try
        {
            var sentAt = Stopwatch.GetTimestamp();
            var limits = new CallOptions(Caller.LeaderNeeded, DeadlineAt(endpoint), Closed);
            var response = await LeaseClient.RenewOnceAsync(endpoint, lease.Id, limits).ConfigureAwait(false);
            lease.Extend(sentAt, TimeSpan.FromSeconds(response.TTL));
        }
        catch (RpcException cause)
        {
            if (CallFault.Of(cause).Reason == QuorateErrorReason.PermissionDenied)
            {
                lease.Lose();
            }
        }
    }

    // Forgets the leases that are lost, and returns the others.
    private List<KeptLease> LiveLeases()
    {
        foreach (var lost in _leases.Values.Where(static lease => lease.Lost.IsCancellationRequested))
        {
            Remove(lost);
        }

        return [.. _leases.Values];
    }

    private DateTime DeadlineAt(Endpoint endpoint) => DateTime.UtcNow + endpoint.AllowForDistance(_timeout);

    private void ReplaceOverdue(RenewalStream? stream) => Interlocked.Exchange(ref _overdue, stream)?.Dispose();
}
