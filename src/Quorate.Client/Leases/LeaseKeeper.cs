using System.Collections.Concurrent;
using Grpc.Core;
using Quorate.Client.Calls;
using Quorate.Protocol;

namespace Quorate.Client;

/// <summary>Renews all leases that the client keeps, over one stream.</summary>
internal sealed class LeaseKeeper : IAsyncDisposable
{
    // How often to check for due renewals. It must be well below the shortest TTL, which is about two seconds.
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(200);

    private readonly EndpointPool _endpoints;
    private readonly TimeSpan _timeout;
    private readonly ConcurrentDictionary<long, KeptLease> _leases = new();
    private readonly CancellationTokenSource _ends = new();
    private readonly Lazy<Task> _running;

    /// <summary>Creates an instance. The keep-alive stream opens when the first lease is added.</summary>
    public LeaseKeeper(EndpointPool endpoints, QuorateClientOptions options)
    {
        _endpoints = endpoints;
        _timeout = options.ConnectTimeout;
        _running = new Lazy<Task>(RunAsync);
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
            await _running.Value.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        foreach (var lease in _leases.Values)
        {
            lease.Lose();
        }

        _ends.Dispose();
    }

    private async Task RunAsync()
    {
        using var ticks = new PeriodicTimer(Tick);
        while (await ticks.WaitForNextTickAsync(_ends.Token).ConfigureAwait(false))
        {
            if (_leases.IsEmpty)
            {
                continue;
            }

            var endpoint = _endpoints.Current;
            var refreshes = 0;
            while (await RenewAtAsync(endpoint, ticks, refreshes).ConfigureAwait(false))
            {
                refreshes++;
            }
        }
    }

    // Renews leases until the keep-alive stream ends. Returns whether to reopen it at once with a new auth token.
    private async Task<bool> RenewAtAsync(Endpoint endpoint, PeriodicTimer ticks, int refreshes)
    {
        Login? login = null;
        try
        {
            if (endpoint.Session is { } session)
            {
                login = await session.GetAsync(endpoint, DateTime.UtcNow + _timeout, _ends.Token).ConfigureAwait(false);
            }

            await StreamAsync(endpoint, ticks).ConfigureAwait(false);
        }
        catch (RpcException cause) when (CallFault.Of(cause) is
        { Reason: QuorateErrorReason.Unauthenticated or QuorateErrorReason.PermissionDenied } fault)
        {
            if (endpoint.Session?.TryRefresh(login, fault.Reason, refreshes) == true)
            {
                return true;
            }

            if (fault.Reason == QuorateErrorReason.PermissionDenied)
            {
                await Task.WhenAll(_leases.Values.Where(static lease => lease.IsRenewing)
                    .Select(lease => RenewAloneAsync(endpoint, lease))).ConfigureAwait(false);
            }
            else if (login is null or { IsBasic: true } && endpoint.Session is not null)
            {
                // Stop renewing all leases: the password is wrong, so logging in again would fail too.
                foreach (var lease in _leases.Values)
                {
                    Abandon(lease);
                }
            }

            return false;
        }
        catch (Exception exception) when (exception is RpcException or InvalidOperationException)
        {
            // The stream has failed. The next one goes to another member.
        }
        finally
        {
            foreach (var lease in _leases.Values)
            {
                lease.ForgetRenewal();
            }
        }

        _endpoints.After(endpoint);
        return false;
    }

    // Renews one lease on a separate stream. When the server denies a renewal, it closes the shared stream without
    // saying which lease was denied. Renewing separately keeps the other leases from expiring.
    private async Task RenewAloneAsync(Endpoint endpoint, KeptLease lease)
    {
        try
        {
            var limits = new CallOptions(Caller.LeaderNeeded, DateTime.UtcNow + _timeout, _ends.Token);
            var response = await LeaseClient.RenewOnceAsync(endpoint, lease.Id, limits).ConfigureAwait(false);
            lease.OnRenewed(TimeSpan.FromSeconds(response.TTL));
        }
        catch (Exception exception) when (exception is RpcException or InvalidOperationException)
        {
            if (exception is RpcException { StatusCode: StatusCode.PermissionDenied })
            {
                Abandon(lease);
            }
        }
    }

    private void Abandon(KeptLease lease)
    {
        Remove(lease);
        lease.Lose();
    }

    private async Task StreamAsync(Endpoint endpoint, PeriodicTimer ticks)
    {
        using var stream = endpoint.Lease.LeaseKeepAlive(Caller.LeaderNeeded, cancellationToken: _ends.Token);
        var answers = ReadAsync(stream.ResponseStream);
        try
        {
            while (!answers.IsCompleted && !_leases.Values.Any(static lease => lease.IsOverdue))
            {
                await SendDueAsync(stream.RequestStream).ConfigureAwait(false);
                await ticks.WaitForNextTickAsync(_ends.Token).ConfigureAwait(false);
            }

            if (answers.IsCompleted)
            {
                await answers.ConfigureAwait(false);
            }
        }
        finally
        {
            // Close the stream and wait for its reader. Otherwise, a late response could be mistaken for the response
            // to the next renewal.
            stream.Dispose();
            await answers.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task SendDueAsync(IClientStreamWriter<LeaseKeepAliveRequest> requests)
    {
        foreach (var lease in _leases.Values)
        {
            if (lease.Lost.IsCancellationRequested)
            {
                Remove(lease);
            }
            else if (lease.TryBeginRenewal())
            {
                await requests.WriteAsync(new LeaseKeepAliveRequest { ID = lease.Id.Value }, _ends.Token)
                    .ConfigureAwait(false);
            }
        }
    }

    private async Task ReadAsync(IAsyncStreamReader<LeaseKeepAliveResponse> answers)
    {
        while (await answers.MoveNext(_ends.Token).ConfigureAwait(false))
        {
            var answer = answers.Current;
            if (_leases.TryGetValue(answer.ID, out var lease))
            {
                lease.OnRenewed(TimeSpan.FromSeconds(answer.TTL));
            }
        }
    }
}
