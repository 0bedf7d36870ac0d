using System.Collections.Concurrent;
using System.Diagnostics;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Lock = System.Threading.Lock;

namespace Quorate.Client.Calls;

/// <summary>
/// The client's endpoints. All calls go to one endpoint for as long as it responds. The leader is preferred, because
/// other members would forward the calls to it.
/// </summary>
internal sealed class EndpointPool : IDisposable
{
    private readonly Endpoint[] _configured;
    private readonly ConcurrentDictionary<string, Endpoint> _others = new(StringComparer.Ordinal);
    private readonly QuorateClientOptions _options;
    private readonly Session? _session;
    private readonly CancellationTokenSource _closed = new();
    private readonly Lock _gate = new();
    private volatile Endpoint[] _all;
    private volatile Endpoint _current;
    private int _changes;
    private volatile bool _isClosing;

    /// <summary>
    /// Creates the configured endpoints, or a single in-process endpoint if <paramref name="inProcess"/> is given.
    /// </summary>
    public EndpointPool(QuorateClientOptions options, CallInvoker? inProcess = null)
    {
        _options = options;
        _session = Session.Of(options);
        Logger = new SafeLogger(options.LoggerFactory?.CreateLogger(ClientTelemetry.Name) ?? NullLogger.Instance);
        _all = _configured = inProcess is null
            ? [.. options.Endpoints.Select(name => new Endpoint(name, Parse(name), options, _session, Logger))]
            : [new Endpoint("in-process", inProcess, options, _session)];
        _current = _all[0];
        Names = Array.ConvertAll(_all, static endpoint => endpoint.Name);
        Array.ForEach(_all, one => one.Diagnosis?.Cluster = Array.ConvertAll(_all, static other => other.Traffic!));
        Supervisor = new Supervisor(Logger.BackgroundTaskFailed, _ => _isClosing);
        Monitor = new ConnectionMonitor(this, options);
        Array.ForEach(_all, one => one.DetectStalls(this, options));
    }

    /// <summary>The client's logger.</summary>
    public ILogger Logger { get; }

    /// <summary>Runs the background work of the client and of the integrations that use it.</summary>
    public Supervisor Supervisor { get; }

    /// <summary>Tracks whether any endpoint serves calls.</summary>
    public ConnectionMonitor Monitor { get; }

    /// <summary>Canceled when the client is disposed.</summary>
    public CancellationToken Closed => _closed.Token;

    /// <summary>The names of the configured endpoints.</summary>
    public IReadOnlyList<string> Names { get; }

    /// <summary>The number of endpoints that calls may use.</summary>
    public int Count => _all.Length;

    /// <summary>The configured endpoints, followed by those learned from the member list.</summary>
    public IReadOnlyList<Endpoint> All => _all;

    /// <summary>The number of failovers and of changes to <see cref="All"/>.</summary>
    public int Changes => Volatile.Read(ref _changes);

    /// <summary>The endpoint for new calls.</summary>
    public Endpoint Current => _current;

    /// <summary>Fails over from an endpoint, and returns the next one to try.</summary>
    /// <remarks>
    /// That may be the same endpoint. Its <see cref="ReconnectingChannel"/> has seen the failure too, and replaces the
    /// connection if the failures continue.
    /// </remarks>
    public Endpoint FailOverFrom(Endpoint failed)
    {
        lock (_gate)
        {
            // If many calls fail at once, only the first one changes the endpoint.
            if (_current != failed)
            {
                return _current;
            }

            // Skip stalled endpoints. A frozen process still accepts connections, so a write sent there would have an
            // unknown outcome.
            var next = (Array.IndexOf(_all, failed) + 1) % _all.Length;
            for (var skipped = 0; skipped < _all.Length && _all[next].IsStalled; skipped++)
            {
                next = (next + 1) % _all.Length;
            }

            _changes++;
            return _current = _all[next];
        }
    }

    /// <summary>Sends new calls to this endpoint, unless it has been removed.</summary>
    public void Prefer(Endpoint endpoint)
    {
        lock (_gate)
        {
            _current = _all.Contains(endpoint) ? endpoint : _current;
        }
    }

    /// <summary>Switches new calls to the working endpoint, if the failed one is still the current endpoint.</summary>
    public void Replace(Endpoint failed, Endpoint working)
    {
        lock (_gate)
        {
            _changes++;
            if (_current == failed)
            {
                Prefer(working);
            }
        }
    }

    /// <summary>
    /// Returns the configured endpoint with this name. Any other name is parsed as an address, and its endpoint is
    /// created on first use.
    /// </summary>
    public Endpoint Find(string name) =>
        Array.Find(_configured, endpoint => endpoint.Name == name) ?? _others.GetOrAdd(name, CreateOther);

    /// <summary>The canonical name of an address, which <see cref="Find"/> maps back to it.</summary>
    public string NameOf(EndpointAddress address) => address.ToName(defaultsToTls: _options.Tls is not null);

    /// <summary>Whether the user has configured this address.</summary>
    public bool IsConfigured(EndpointAddress address) =>
        Array.Exists(_configured, endpoint => endpoint.Address == address);

    /// <summary>Whether an address sends plaintext over the network, although a configured one does not.</summary>
    public bool IsLessSecure(EndpointAddress address) =>
        address.IsExposed && Array.Exists(_configured, static endpoint => endpoint.Address is { IsExposed: false });

    /// <summary>Creates an endpoint that connects only to members of one cluster. The caller must dispose it.</summary>
    public Endpoint CreateLearned(EndpointAddress address, ulong clusterId)
    {
        var options = _options with { RequiredClusterId = clusterId };
        var endpoint = new Endpoint(NameOf(address), address, options, _session, Logger);
        endpoint.DetectStalls(this, options);
        return endpoint;
    }

    /// <summary>Replaces the endpoints that follow the configured ones. Calls in progress continue.</summary>
    public void SetLearned(Endpoint[] learned)
    {
        Endpoint[] all = [.. _configured, .. learned];
        lock (_gate)
        {
            if (_all.SequenceEqual(all))
            {
                return;
            }

            _all = all;
            _current = all.Contains(_current) ? _current : all[0];
            _changes++;
        }
    }

    /// <summary>Looks up all host names, and waits until one endpoint has an address.</summary>
    public async Task ResolveAsync(CancellationToken cancellationToken)
    {
        var startedAt = Stopwatch.GetTimestamp();
        await foreach (var lookup in Task.WhenEach(_configured.Select(TryResolveAsync)).ConfigureAwait(false))
        {
            if (await lookup.ConfigureAwait(false))
            {
                return;
            }
        }

        async Task<bool> TryResolveAsync(Endpoint endpoint)
        {
            // Only a TCP endpoint needs a lookup. The loop repeats while that lookup is still in progress.
            while (endpoint.Address is { SocketPath: null } address)
            {
                try
                {
                    await _options.Dialer.ResolveAsync(address.Url.IdnHost, cancellationToken).ConfigureAwait(false);
                    break;
                }
                catch (DialException error)
                {
                    if (!error.IsLookupPending || Stopwatch.GetElapsedTime(startedAt) >= _options.CallTimeout)
                    {
                        return false;
                    }
                }
            }

            return true;
        }
    }

    /// <summary>Records that the client is being disposed, so that its background work is expected to fail.</summary>
    public void OnClosing() => _isClosing = true;

    /// <inheritdoc/>
    public void Dispose()
    {
        Monitor.OnClosed();
        _closed.Cancel();
        foreach (var endpoint in _configured.Concat(_others.Values))
        {
            endpoint.Dispose();
        }
    }

    private EndpointAddress Parse(string name) => EndpointAddress.Parse(name, defaultsToTls: _options.Tls is not null);

    // Creates an endpoint that was not configured, such as one from a member list. If it uses plaintext while a
    // configured endpoint uses TLS, the client sends it no credentials.
    private Endpoint CreateOther(string name)
    {
        var address = Parse(name);
        var isDowngrade =
            !IsConfigured(address) && Array.Exists(_configured, endpoint => endpoint.IsDowngradeTo(address));
        return new Endpoint(name, address, _options, isDowngrade ? null : _session, Logger);
    }
}
