using System.Text;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Quorate.Client;

namespace Quorate.ServiceDiscovery;

/// <summary>Follows the registrations under one key prefix, and keeps the last known ones during an outage.</summary>
/// <param name="client">The client.</param>
/// <param name="prefix">The key prefix.</param>
/// <param name="serviceOf">Returns the service of a key, given the part after the prefix.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">The logger.</param>
internal sealed class WatchedPrefix(
    IQuorateClient client, string prefix, Func<string, string> serviceOf, TimeProvider time, ILogger logger)
{
    // Reading the prefix again notices a restore from a backup that the watch cannot detect.
    private static readonly TimeSpan ResyncInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan StaleReadDelay = TimeSpan.FromSeconds(1);

    private readonly TaskCompletionSource _attempted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _gate = new();
    private volatile Dictionary<KeyValue, ServiceInstance?>? _decoded;
    private QuorateException? _failure;

    /// <summary>Completes when a read has succeeded, or when even a stale read has failed.</summary>
    public Task Attempted => _attempted.Task;

    /// <summary>The valid registrations. An unchanged registration keeps its object.</summary>
    public IEnumerable<ServiceInstance> Instances => _decoded?.Values.OfType<ServiceInstance>() ?? [];

    /// <summary>Whether the read or the watch has failed, and no read has succeeded since.</summary>
    public bool IsFailing => Volatile.Read(ref _failure) is not null;

    public HealthCheckResult Health => LoopHealth.Of(Volatile.Read(ref _failure), $"read the keys under '{prefix}'");

    public void Start(Action onChanged, CancellationToken stopped) => _ = Task.Run(
        async () =>
        {
            // This covers a client that was created without QuorateClientSettings.
            using var scope = LoginRequests.EnterScope();
            var supervisor = LeaseClient.SupervisorOf(client.Lease);
            await Task.WhenAll(
                supervisor.RunAsync("service discovery", () => ReadStaleAsync(onChanged, stopped), stopped),
                supervisor.RunAsync("service discovery", () => FollowAsync(onChanged, stopped), stopped))
                .ConfigureAwait(false);
        },
        CancellationToken.None);

    private async Task FollowAsync(Action onChanged, CancellationToken stopped)
    {
        try
        {
            using var view = await OpenAsync(stopped).ConfigureAwait(false);
            await foreach (var snapshot in view.WatchAsync(stopped).ConfigureAwait(false))
            {
                Publish(snapshot.Values, isStale: false, onChanged);
            }
        }
        finally
        {
            _attempted.TrySetResult();
        }
    }

    // Without a quorum, the registrations that one member has are better than none.
    private async Task ReadStaleAsync(Action onChanged, CancellationToken stopped)
    {
        await Task.Delay(StaleReadDelay, stopped).ConfigureAwait(false);
        while (_decoded is null)
        {
            try
            {
                var stale = await client.Kv.GetAsync(KeyRange.Prefix(prefix), new() { IsStaleAllowed = true }, stopped)
                    .ConfigureAwait(false);
                Publish(stale.KeyValues, isStale: true, onChanged);
            }
            catch (QuorateException)
            {
                // The linearizable read fails too, and reports the cause.
                _attempted.TrySetResult();
                await Task.Delay(StaleReadDelay, stopped).ConfigureAwait(false);
            }
        }
    }

    private async Task<PrefixView> OpenAsync(CancellationToken stopped)
    {
        while (true)
        {
            try
            {
                var view = await PrefixView
                    .OpenAsync(client, KeyRange.Prefix(prefix), ResyncInterval, OnStatus, stopped)
                    .ConfigureAwait(false);
                OnStatus(null);
                return view;
            }
            catch (QuorateException error)
            {
                OnStatus(error);
            }

            await Task.Delay(RetryDelay, stopped).ConfigureAwait(false);
        }
    }

    private void Publish(IEnumerable<KeyValue> keys, bool isStale, Action onChanged)
    {
        lock (_gate)
        {
            if (_decoded is var known && (known is null || !isStale))
            {
                _decoded = keys.ToDictionary(
                    static one => one, one => known?.TryGetValue(one, out var same) == true ? same : Decode(one));
                onChanged();
            }
        }

        _attempted.TrySetResult();
    }

    private ServiceInstance? Decode(KeyValue stored)
    {
        switch (ServiceAddress.Decode(stored.Value))
        {
            case null:
                logger.InvalidRegistration(Interval.Show(stored.Key));
                return null;
            case { IsOnAnotherMachine: true } address:
                logger.RegistrationOnAnotherMachine(Interval.Show(stored.Key), address.Machine);
                return null;
            case var address:
                var rest = Encoding.UTF8.GetString(stored.Key.Span[Encoding.UTF8.GetByteCount(prefix)..]);
                return new ServiceInstance(serviceOf(rest), stored, address, time, logger);
        }
    }

    private void OnStatus(QuorateException? error)
    {
        var previous = Interlocked.Exchange(ref _failure, error);
        if (error is not null && LoopHealth.IsNews(error, previous))
        {
            logger.CatalogFailed(prefix, error.Message);
        }
        else if (error is null && previous is not null)
        {
            logger.CatalogRecovered(prefix);
        }
    }
}
