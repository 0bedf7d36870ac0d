using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.ServiceDiscovery;
using Quorate.Client;

namespace Quorate.ServiceDiscovery;

/// <summary>
/// Maps host names to their registered instances. It lives as long as the application, because the service discovery
/// library disposes a provider after a few idle seconds, and an outage may begin before the next request.
/// </summary>
internal sealed class ServiceCatalog : IHostedService, IHealthCheck, IDisposable
{
    private readonly CancellationTokenSource _stopped = new();
    private readonly Lock _gate = new();
    private readonly IQuorateClient _client;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Dictionary<string, WatchedPrefix> _targets;
    private readonly WatchedPrefix _services;
    private readonly WatchedPrefix[] _watches;
    private readonly Lazy<Task> _limitedFirstRead;
    private volatile State _state = new([], [], []);

    public ServiceCatalog(
        IQuorateClient client, ServiceEndpointProviderOptions options, TimeProvider time, ILogger logger)
    {
        (_client, Options, _time, _logger) = (client, options, time, logger);
        _targets = options.Targets.ToDictionary(
            static target => target.Key,
            target => new WatchedPrefix(client, $"{target.Value}/", _ => target.Key.ToLowerInvariant(), time, logger),
            StringComparer.OrdinalIgnoreCase);
        _services = new WatchedPrefix(client, options.Prefix, ServiceOf, time, logger);
        _watches = [_services, .. _targets.Values];
        _limitedFirstRead = new(
            () => Task.WhenAny(_services.Attempted, Task.Delay(options.FirstReadTimeout, _stopped.Token)));
        foreach (var watch in _watches)
        {
            watch.Start(Update, _stopped.Token);
        }

        // A key that belongs to no service still claims its address.
        string ServiceOf(string key) =>
            key.Split('/', 2) is [var name, _] && !_targets.ContainsKey(name) ? name : "";
    }

    public ServiceEndpointProviderOptions Options { get; }

    /// <summary>Signals the next change. Get it before the instances, so that no change is missed.</summary>
    public CancellationToken NextChange => _state.Replaced.Token;

    /// <summary>
    /// Completes when the first read for a service has succeeded or failed. A name that looks like one from DNS waits
    /// only briefly, and a request of a credentials callback does not wait.
    /// </summary>
    public Task WhenReady(string host, ServiceEndpointQuery query)
    {
        var url = Uri.TryCreate(query.ToString(), UriKind.Absolute, out var parsed) ? parsed : null;
        return LoginRequests.IsMarked(url) ? Task.CompletedTask
            : _targets.TryGetValue(host, out var target) ? target.Attempted
            : host == "localhost" || Uri.CheckHostName(host) is UriHostNameType.IPv4 or UriHostNameType.IPv6
                ? Task.CompletedTask
            : query.ServiceName.AsSpan().ContainsAny('.', ':') || url is { IsDefaultPort: false }
                ? _limitedFirstRead.Value
            : _services.Attempted;
    }

    /// <summary>Returns the last known instances of a service, and those that were recently removed.</summary>
    public (ServiceInstance[] Registered, Removal[] Removed) Find(string host)
    {
        var (state, service) = (_state, host.ToLowerInvariant());
        return ([.. state.Services[service]], [.. state.Removals[service].Where(IsRecent)]);
    }

    /// <summary>Returns whether the instances of a service may be out of date, because they cannot be read.</summary>
    public bool IsFailing(string host) => _targets.GetValueOrDefault(host, _services).IsFailing;

    /// <summary>Returns whether any service is registered at the address of a URL.</summary>
    public bool IsRegistered(Uri url) => _state.Registered.Any(one => one.IsAt(url));

    /// <inheritdoc/>
    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        // A caller that uses only its targets needs no permission for the other services.
        var services = _services.Health;
        if (_targets.Count > 0 && services.Status == HealthStatus.Unhealthy)
        {
            services = HealthCheckResult.Degraded(services.Description, services.Exception);
        }

        HealthCheckResult[] results = [services, .. _targets.Values.Select(static one => one.Health), CheckHidden()];
        return Task.FromResult(results.MinBy(static one => one.Status));
    }

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Does nothing, because other services may still make requests while they stop.</summary>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public void Dispose() => _stopped.Cancel();

    private static IEnumerable<Hidden> FindHidden(ServiceInstance[] all)
    {
        var claims = all
            .SelectMany(static one => one.Address.Claims, static (one, claim) => (Claim: claim, Instance: one))
            .ToLookup(static one => one.Claim, static one => one.Instance, StringComparer.Ordinal);
        foreach (var one in all)
        {
            var atSameAddress = one.Address.Claims.SelectMany(claim => claims[claim]);
            if (atSameAddress.FirstOrDefault(other => other.Supersedes(one)) is { } owner)
            {
                yield return new Hidden(one, owner);
            }
        }
    }

    // A hidden instance is normal for a while after a crash, so only a service that has no other instance counts.
    private HealthCheckResult CheckHidden()
    {
        var state = _state;
        var hidden = state.Hidden.FirstOrDefault(
            one => one.Instance.Service.Length > 0 && !state.Services.Contains(one.Instance.Service));
        if (hidden is null)
        {
            return HealthCheckResult.Healthy();
        }

        return HealthCheckResult.Degraded(
            $"The service {Interval.Show(hidden.Instance.Service)} is hidden, because another application has since "
            + $"registered its address as {Interval.Show(hidden.Owner.Stored.Key)}. If both are running behind one "
            + "gateway, set SharesAddresses in AddQuorateRegistration.");
    }

    private bool IsRecent(Removal removal) => _time.GetElapsedTime(removal.At) < Removal.Lifetime;

    private void Update()
    {
        State previous;
        lock (_gate)
        {
            previous = _state;
            ServiceInstance[] all = [.. _watches.SelectMany(static one => one.Instances)];
            Hidden[] hidden = [.. FindHidden(all)];
            foreach (var (one, owner) in hidden.Except(previous.Hidden))
            {
                _logger.RegistrationSuperseded(Interval.Show(one.Stored.Key), Interval.Show(owner.Stored.Key));
            }

            ServiceInstance[] registered = [.. all.Except(hidden.Select(static one => one.Instance))];
            var removed = previous.Registered.Except(registered).Select(
                one => new Removal(one, _time.GetTimestamp(), Task.Delay(Options.ReplacementTimeout, _stopped.Token)));
            _state = new(registered, hidden, [.. previous.Removed.Where(IsRecent), .. removed]);
        }

        _ = LeaseClient.SupervisorOf(_client.Lease)
            .ObserveAsync("service discovery callback", previous.Replaced.CancelAsync());
    }

    /// <summary>A registration that callers ignore for as long as a newer one owns its address.</summary>
    private sealed record Hidden(ServiceInstance Instance, ServiceInstance Owner);

    private sealed record State(ServiceInstance[] Registered, Hidden[] Hidden, Removal[] Removed)
    {
        public CancellationTokenSource Replaced { get; } = new();

        public ILookup<string, ServiceInstance> Services { get; } = Registered
            .DistinctBy(static one => (one.Service, one.Address.Scheme, one.Address.Authority))
            .ToLookup(static one => one.Service, StringComparer.Ordinal);

        public ILookup<string, Removal> Removals { get; } =
            Removed.ToLookup(static one => one.Instance.Service, StringComparer.Ordinal);
    }
}
