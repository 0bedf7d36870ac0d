using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Quorate.Client;

namespace Quorate.ServiceDiscovery;

/// <summary>
/// Maps host names to their registered instances. It lives as long as the application, because the service discovery
/// library disposes a provider after a few idle seconds, and an outage may begin before the next request.
/// </summary>
internal sealed class ServiceCatalog : IHostedService, IDisposable
{
    private readonly CancellationTokenSource _stopped = new();
    private readonly Dictionary<string, (WatchedPrefix Watch, string KeyPrefix)> _targets;
    private readonly WatchedPrefix _services;
    private readonly string _prefix;

    public ServiceCatalog(
        IQuorateClient client, ServiceEndpointProviderOptions options, TimeProvider time, ILogger logger)
    {
        (_prefix, Logger) = (options.Prefix, logger);
        _services = new WatchedPrefix(client, _prefix, time, logger, _stopped.Token);
        _targets = options.Targets.ToDictionary(
            static target => target.Key, target => Watch($"{target.Value}/"), StringComparer.OrdinalIgnoreCase);

        (WatchedPrefix, string) Watch(string keys) => (new(client, keys, time, logger, _stopped.Token), keys);
    }

    public ILogger Logger { get; }

    /// <summary>Returns where the instances of a service are registered.</summary>
    public (WatchedPrefix Watch, string KeyPrefix) Locate(string host) =>
        _targets.TryGetValue(host, out var target) ? target : (_services, $"{_prefix}{host.ToLowerInvariant()}/");

    /// <summary>Returns the last known instances of a service.</summary>
    public ServiceInstance[] Find(string host)
    {
        var (watch, keyPrefix) = Locate(host);
        return watch.Find(keyPrefix);
    }

    /// <summary>Returns the instances of a service that have recently lost their registration.</summary>
    public ServiceInstance[] FindRemoved(string host)
    {
        var (watch, keyPrefix) = Locate(host);
        return watch.FindRemoved(keyPrefix);
    }

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Does nothing, because other services may still make requests while they stop.</summary>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public void Dispose() => _stopped.Cancel();
}
