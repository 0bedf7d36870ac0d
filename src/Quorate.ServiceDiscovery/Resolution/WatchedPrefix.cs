using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Primitives;
using Quorate.Client;

namespace Quorate.ServiceDiscovery;

/// <summary>Follows the registrations under one key prefix, and keeps the last known ones during an outage.</summary>
internal sealed class WatchedPrefix
{
    // Reading the prefix again notices a restore from a backup that the watch cannot detect.
    private static readonly TimeSpan ResyncInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan RemovedLifetime = TimeSpan.FromMinutes(1);

    private readonly TaskCompletionSource _attempted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConditionalWeakTable<KeyValue, ServiceInstance?> _decoded = [];
    private readonly IQuorateClient _client;
    private readonly string _prefix;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private volatile State _state = new([], []);
    private bool _isFailing;

    public WatchedPrefix(
        IQuorateClient client, string prefix, TimeProvider time, ILogger logger, CancellationToken stopped)
    {
        (_client, _prefix, _time, _logger) = (client, prefix, time, logger);
        _ = Task.Run(() => RunAsync(stopped), CancellationToken.None);
    }

    /// <summary>Completes when the first read has succeeded or failed.</summary>
    public Task Attempted => _attempted.Task;

    /// <summary>Signals the next change. Get it before the instances, so that no change is missed.</summary>
    public IChangeToken NextChange => new CancellationChangeToken(_state.Replaced.Token);

    /// <summary>Returns the valid registrations whose keys start with a prefix.</summary>
    public ServiceInstance[] Find(string keyPrefix)
    {
        var state = _state;
        if (state.Services.TryGetValue(keyPrefix, out var found))
        {
            return found;
        }

        // Any host name can be looked up, so only registered services are cached.
        found = Select(state.Keys, keyPrefix);
        return found.Length == 0 ? found : state.Services[keyPrefix] = found;
    }

    /// <summary>Returns the registrations that were removed within the last minute.</summary>
    public ServiceInstance[] FindRemoved(string keyPrefix) =>
        Select(_state.RecentlyRemoved(_time).Select(static one => one.Stored), keyPrefix);

    private ServiceInstance[] Select(IEnumerable<KeyValue> keys, Bytes prefix) =>
    [
        .. keys.Where(one => one.Key.Span.StartsWith(prefix.Span))
            .Select(one => _decoded.GetValue(one, Decode)).OfType<ServiceInstance>()
            .DistinctBy(static one => one.Address),
    ];

    private ServiceInstance? Decode(KeyValue stored)
    {
        if (ServiceAddress.Decode(stored.Value) is { } address)
        {
            return new ServiceInstance(address);
        }

        _logger.InvalidRegistration(Interval.Show(stored.Key));
        return null;
    }

    private async Task RunAsync(CancellationToken stopped)
    {
        var supervisor = LeaseClient.SupervisorOf(_client.Lease);
        await supervisor.RunAsync("service discovery", FollowAsync, stopped).ConfigureAwait(false);

        async Task FollowAsync()
        {
            try
            {
                using var view = await OpenAsync(stopped).ConfigureAwait(false);
                await foreach (var snapshot in view.WatchAsync(stopped).ConfigureAwait(false))
                {
                    var previous = _state;
                    _state = previous.Next(snapshot, _time);
                    _attempted.TrySetResult();
                    _ = supervisor.ObserveAsync("service discovery callback", previous.Replaced.CancelAsync());
                }
            }
            finally
            {
                _attempted.TrySetResult();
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
                    .OpenAsync(_client, KeyRange.Prefix(_prefix), ResyncInterval, OnStatus, stopped)
                    .ConfigureAwait(false);
                OnStatus(null);
                return view;
            }
            catch (QuorateException error)
            {
                OnStatus(error);
                _attempted.TrySetResult();
            }

            await Task.Delay(RetryDelay, stopped).ConfigureAwait(false);
        }
    }

    private void OnStatus(QuorateException? error)
    {
        var wasFailing = Interlocked.Exchange(ref _isFailing, error is not null);
        if (error is not null && !wasFailing)
        {
            _logger.CatalogFailed(_prefix, error.Message);
        }
        else if (error is null && wasFailing)
        {
            _logger.CatalogRecovered(_prefix);
        }
    }

    private sealed record State(IEnumerable<KeyValue> Keys, (KeyValue Stored, long At)[] Removed)
    {
        public CancellationTokenSource Replaced { get; } = new();

        public ConcurrentDictionary<string, ServiceInstance[]> Services { get; } = new(StringComparer.Ordinal);

        public IEnumerable<(KeyValue Stored, long At)> RecentlyRemoved(TimeProvider time) =>
            Removed.Where(one => time.GetElapsedTime(one.At) < RemovedLifetime);

        public State Next(PrefixSnapshot snapshot, TimeProvider time)
        {
            var now = time.GetTimestamp();
            var known = Keys.Select(one => (Stored: one, At: now)).Concat(RecentlyRemoved(time));
            return new(snapshot.Values, [.. known.Where(one => !snapshot.ContainsKey(one.Stored.Key))]);
        }
    }
}
