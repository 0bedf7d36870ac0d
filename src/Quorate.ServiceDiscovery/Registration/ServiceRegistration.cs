using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Quorate.Client;

namespace Quorate.ServiceDiscovery;

/// <summary>Keeps one key for each address of a service under a lease, while the application is healthy.</summary>
internal sealed class ServiceRegistration(
    string name, ServiceRegistrationOptions options, IServiceProvider services, ILogger logger)
    : IHealthCheck, IDisposable
{
    private const string LoopbackOnly =
        "The application listens only on loopback, which callers on other machines cannot reach. Listen on another "
        + "address, for example with ASPNETCORE_URLS=http://*:8080, or set Addresses in AddQuorateRegistration.";

    // Without a quorum, the removal cannot succeed and must not hold up the shutdown.
    private static readonly TimeSpan RemovalTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan HealthTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    private readonly IQuorateClient _client = services.GetQuorateClient(options.ClientKey);
    private readonly HealthCheckService? _health = services.GetService<HealthCheckService>();
    private readonly CancellationTokenSource _stopping = new();
    private ServiceAddress[] _addresses = [];
    private Task _running = Task.CompletedTask;
    private IKeptLease? _lease;
    private IKeptLease? _lostLease;
    private bool _isRegistered;
    private bool _isUnhealthy;
    private bool _hasKeySuffix;
    private volatile bool _wasRegistered;
    private volatile bool _isUnreachable;
    private volatile QuorateException? _failure;

    private string Keys => $"{options.Prefix}{name.ToLowerInvariant()}/";

    /// <exception cref="InvalidOperationException">An address is invalid, or there is none.</exception>
    public void Start(string owner)
    {
        _addresses = AdvertisedAddresses.Find(name, owner, options, services.GetService<IServer>());
        _running = Task.Run(() =>
            LeaseClient.SupervisorOf(_client.Lease).RunAsync($"registration {name}", RunAsync, _stopping.Token));
    }

    /// <summary>Removes the registration, and gives callers time to notice.</summary>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
        try
        {
            if (_lease is not null)
            {
                await RemoveAsync().WaitAsync(RemovalTimeout, cancellationToken).ConfigureAwait(false);
                await Task.Delay(options.DrainDelay, cancellationToken)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
        catch (Exception error) when (error is TimeoutException or OperationCanceledException)
        {
            logger.DeregistrationFailed(name, "the cluster did not respond in time");
        }
    }

    /// <summary>Reports a new instance as unhealthy, so that a deployment waits for its registration.</summary>
    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default) => Task.FromResult(_failure switch
        {
            _ when _isUnreachable => HealthCheckResult.Unhealthy(LoopbackOnly),
            null when !_wasRegistered => HealthCheckResult.Unhealthy($"The service '{name}' is not registered yet."),
            { } failure when !_wasRegistered && !IsOutage(failure) => HealthCheckResult.Unhealthy(
                $"Failed to read and write the keys under '{Keys}': {failure.Message}", failure),
            var failure => LoopHealth.Of(failure, $"read and write the keys under '{Keys}'"),
        });

    /// <summary>Removes the registration in the background, if the host is disposed without having stopped.</summary>
    public void Dispose() => _ = StopAsync(CancellationToken.None);

    // During an outage, callers keep their last known endpoints. After any other failure, they would see the old
    // instances leave and no new one arrive.
    private static bool IsOutage(QuorateException failure) =>
        failure.Reason is QuorateErrorReason.NoLeader or QuorateErrorReason.Unreachable or QuorateErrorReason.Timeout;

    private static bool IsHeldByReplica(ServiceAddress address, KeyValue stored) => address.MayHaveReplicas
        ? stored.Value != address.Encode()
        : address.Machine is not null && ServiceAddress.Decode(stored.Value) is { IsOnAnotherMachine: true };

    private string KeyOf(ServiceAddress address) =>
        _hasKeySuffix && (address.MayHaveReplicas || address.Machine is not null)
            ? $"{Keys}{address.Authority}/{address.Owner}"
            : $"{Keys}{address.Authority}";

    private async Task RunAsync()
    {
        ServiceAddress[]? reachable = null;
        while (true)
        {
            try
            {
                _addresses = reachable ??= await AdvertisedAddresses
                    .KeepReachableAsync(_addresses, _client, _stopping.Token).ConfigureAwait(false);
                if (_addresses.Length == 0)
                {
                    _isUnreachable = true;
                    logger.NotRegistering(name, LoopbackOnly);
                    return;
                }

                await ReconcileAsync().ConfigureAwait(false);
                _failure = null;
            }
            catch (QuorateException error)
            {
                var level = LoopHealth.IsNews(error, _failure) ? LogLevel.Warning : LogLevel.Debug;
                logger.RegistrationFailed(level, name, error.Message);
                _failure = error;
            }

            var isFailing = _failure is not null;
            var isUrgent = isFailing || (!_wasRegistered && options.CheckInterval > RetryDelay);
            using var wake = CancellationTokenSource.CreateLinkedTokenSource(
                _stopping.Token, isFailing ? default : _lease?.Lost ?? default);
            await Task.Delay(isUrgent ? RetryDelay : options.CheckInterval, wake.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
            _stopping.Token.ThrowIfCancellationRequested();
        }
    }

    private async Task ReconcileAsync()
    {
        _isRegistered &= await AreKeysStoredAsync().ConfigureAwait(false);
        var fault = await FindFaultAsync().ConfigureAwait(false);
        if (fault is not null && _lease is not null)
        {
            // An outage of the cluster can fail the health checks of all instances at once, and must not remove them
            // all when it ends. So the checks must fail again after the cluster has served another read.
            await AreKeysStoredAsync().ConfigureAwait(false);
            fault = await FindFaultAsync().ConfigureAwait(false);
        }

        if (fault is not null && !_isUnhealthy)
        {
            logger.Unhealthy(name, fault);
            await RemoveAsync().WaitAsync(_stopping.Token).ConfigureAwait(false);
        }
        else if (fault is null && (!_isRegistered || _lease!.Lost.IsCancellationRequested))
        {
            _isUnhealthy = false;
            await RegisterAsync().ConfigureAwait(false);
        }

        _isUnhealthy = fault is not null;
    }

    // This must fail without a quorum. A transaction that has only conditions would be served from local state.
    private async Task<bool> AreKeysStoredAsync()
    {
        var read = new Txn { Then = [.. _addresses.Select(address => new Op.Get(KeyOf(address)))] };
        var response = await _client.Kv.TxnAsync(read, _stopping.Token).ConfigureAwait(false);

        // Replicas with one address need separate keys, or the last one to register would remove them all.
        if (!_hasKeySuffix && _addresses.Zip(response.Answers)
            .Any(one => one.Second is GetAnswer { First: { } stored } && IsHeldByReplica(one.First, stored)))
        {
            (_hasKeySuffix, _isRegistered) = (true, false);
            return false;
        }

        return response.Answers.All(static one => one is GetAnswer { Count: > 0 });
    }

    private async Task<string?> FindFaultAsync()
    {
        if (_health is null)
        {
            return null;
        }

        using var limit = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
        limit.CancelAfter(HealthTimeout);
        try
        {
            var report = await _health.CheckHealthAsync(IsRelevant, limit.Token)
                .WaitAsync(limit.Token).ConfigureAwait(false);
            var failed = report.Entries.Where(static one => one.Value.Status == HealthStatus.Unhealthy);
            return report.Status == HealthStatus.Unhealthy
                ? string.Join(", ", failed.Select(static one => $"the health check '{one.Key}' failed"))
                : null;
        }
        catch (OperationCanceledException) when (!_stopping.IsCancellationRequested)
        {
            return $"the health checks took more than {HealthTimeout.TotalSeconds} s";
        }
    }

    // A denied loop must not block its own recovery, or remove all instances of a service at once.
    private bool IsRelevant(HealthCheckRegistration check) =>
        !check.Tags.Contains(LoopHealth.Tag) && options.HealthCheckPredicate?.Invoke(check) != false;

    // A lease that the client considers lost may still hold the keys, because the cluster does not count time without
    // a leader. It is revoked only after the keys have moved to the new lease, so that callers see no gap.
    private async Task RegisterAsync()
    {
        _isRegistered = false;
        if (_lease is not { Lost.IsCancellationRequested: false } lease)
        {
            lease = await _client.Lease.KeepNewAsync(options.LeaseDuration, _stopping.Token).ConfigureAwait(false);
            _ = RevokeAsync(_lostLease);
            (_lostLease, _lease) = (_lease, lease);
        }

        var put = new PutOptions { Lease = lease.Id };
        var write = new Txn { Then = [.. _addresses.Select(one => new Op.Put(KeyOf(one), one.Encode(), put))] };
        await _client.Kv.TxnAsync(write, _stopping.Token).ConfigureAwait(false);
        _ = RevokeAsync(_lostLease);
        (_lostLease, _isRegistered, _wasRegistered) = (null, true, true);
        logger.Registered(name, _addresses);
    }

    private async Task RemoveAsync()
    {
        var (lease, lost) = (_lease, _lostLease);
        (_lease, _lostLease, _isRegistered) = (null, null, false);
        if (lease is null)
        {
            return;
        }

        try
        {
            await Task.WhenAll(lease.ReleaseAsync(), RevokeAsync(lost)).ConfigureAwait(false);
            logger.Deregistered(name);
        }
        catch (QuorateException error)
        {
            logger.DeregistrationFailed(name, (error.InnerException ?? error).Message);
        }
    }

    private static Task RevokeAsync(IKeptLease? lease) => lease?.DisposeAsync().AsTask() ?? Task.CompletedTask;
}
