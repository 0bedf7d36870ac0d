using System.Diagnostics.CodeAnalysis;
using System.Diagnostics.Metrics;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Quorate.Client.Admin;
using Quorate.Client.Calls;
using Quorate.Client.Calls.Sync;

namespace Quorate.Client;

/// <summary>A client for a Quorate or etcd cluster, connected over gRPC or to a node in the same process.</summary>
/// <remarks>The client is thread-safe; create one instance and reuse it. It connects on first use.</remarks>
public sealed class QuorateClient : IQuorateClient, IDisposable
{
    private readonly EndpointPool _endpoints;
    private readonly LeaderFinder _leader;
    private readonly MemberSync _sync;
    private readonly LeaseRenewer _renewer;
    private readonly Candidates _candidates;
    private readonly WatchStream _stream;
    private readonly WatchStream _keyStream;
    private readonly TransactionClient _transactions;
    private readonly TimeSpan _cleanupTimeout;
    private bool _isDisposed;

    /// <summary>Creates a client for the specified endpoints or connection string.</summary>
    /// <param name="endpoints">
    /// Addresses in the form <c>host:port</c>, URLs such as <c>https://host:port</c>, or one connection string such as
    /// <c>host1:2379,host2:2379;User=app;Password=secret</c>. The default is <c>localhost:2379</c>.
    /// </param>
    /// <exception cref="ArgumentException">An endpoint or the connection string is invalid.</exception>
    public QuorateClient(params string[] endpoints)
        : this(Parse(endpoints))
    {
    }

    /// <summary>Creates a client with the specified options.</summary>
    /// <param name="options">The client options.</param>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    public QuorateClient(QuorateClientOptions options)
        : this(Checked(options), calls: null)
    {
    }

    /// <summary>Creates a client that uses an existing call invoker, such as that of an embedded node.</summary>
    /// <param name="calls">The call invoker. The client does not dispose it.</param>
    /// <param name="options">The client options. Their endpoints are ignored.</param>
    public QuorateClient(CallInvoker calls, QuorateClientOptions? options = null)
        : this(Checked(options ?? new QuorateClientOptions()), calls)
    {
    }

    /// <summary>Creates a client that uses a container's logging and metrics. Dependency injection calls it.</summary>
    /// <param name="services">The service container.</param>
    /// <param name="options">
    /// The client options. The default is the <see cref="QuorateClientSettings"/> or
    /// <see cref="QuorateClientOptions"/> that are configured in the container.
    /// </param>
    /// <param name="calls">A call invoker to use instead of the endpoints. The client does not dispose it.</param>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    [SuppressMessage(
        "ApiDesign", "RS0026",
        Justification = "A container needs one constructor whose parameters include those of all others.")]
    public QuorateClient(IServiceProvider services, QuorateClientOptions? options = null, CallInvoker? calls = null)
        : this(Checked(Complete(options, services)), calls)
    {
    }

    private QuorateClient(QuorateClientOptions options, CallInvoker? calls)
    {
        var endpoints = _endpoints = new EndpointPool(options, calls);
        Prefix = options.Prefix;
        if (options.PrefixOrigin is { } origin)
        {
            Logger.PrefixUsed(Prefix.ToString(), origin);
        }

        _leader = new LeaderFinder(endpoints, options);
        _renewer = new LeaseRenewer(endpoints, options);
        var caller = new Caller(endpoints, _leader, options);
        var leases = new LeaseClient(caller, _renewer, options);
        _stream = new WatchStream(caller, options, Caller.LeaderNeeded);
        _keyStream = new WatchStream(caller, options, KeyWatches.UntilSnapshot);
        Watch = new WatchClient(_stream);
        var transactionCalls = new TransactionCalls(caller);
        var keyWatches = new KeyWatches(new WatchClient(_keyStream), transactionCalls, options);
        _transactions = new TransactionClient(transactionCalls, Watch, keyWatches);
        var kv = new KvClient(caller, leases, _transactions);
        Kv = kv;
        History = new HistoryClient(caller);
        Lease = leases;
        _candidates = new Candidates(kv, Watch, leases);
        Lock = new LockClient(_candidates);
        Election = new ElectionClient(_candidates, Kv, Watch);
        Cluster = new ClusterClient(caller);
        Policies = new PolicyClient(caller);
        Maintenance = new MaintenanceClient(caller, options);
        Auth = new AuthClient(caller);
        Admin = new AdminClient(new HttpCalls(caller, options), options);
        _cleanupTimeout = caller.CleanupTimeout;
        _sync = new MemberSync(endpoints, options);
        _sync.Start();
        if (options.FailFast)
        {
            endpoints.Monitor.Start(this);
        }
    }

    /// <inheritdoc/>
    public event EventHandler<ConnectionStateChangedEventArgs>? ConnectionStateChanged
    {
        add
        {
            _endpoints.Monitor.Changed += value;
            _endpoints.Monitor.Start(this);
        }

        remove => _endpoints.Monitor.Changed -= value;
    }

    /// <inheritdoc/>
    public QuorateConnectionState ConnectionState => _endpoints.Monitor.State;

    /// <inheritdoc/>
    public IKvClient Kv { get; }

    /// <inheritdoc/>
    public ITransactionClient Transactions => _transactions;

    /// <inheritdoc/>
    public IWatchClient Watch { get; }

    /// <inheritdoc/>
    public IHistoryClient History { get; }

    /// <inheritdoc/>
    public ILeaseClient Lease { get; }

    /// <inheritdoc/>
    public ILockClient Lock { get; }

    /// <inheritdoc/>
    public IElectionClient Election { get; }

    /// <inheritdoc/>
    public IClusterClient Cluster { get; }

    /// <inheritdoc/>
    public IMaintenanceClient Maintenance { get; }

    /// <inheritdoc/>
    public IPolicyClient Policies { get; }

    /// <inheritdoc/>
    public IAdminClient Admin { get; }

    /// <inheritdoc/>
    public IAuthClient Auth { get; }

    /// <inheritdoc/>
    public IReadOnlyList<string> Endpoints => _endpoints.Names;

    /// <summary>Gets the prefix that the client adds to every key. It is empty if there is none.</summary>
    public Bytes Prefix { get; }

    internal ILogger Logger => _endpoints.Logger;

    /// <summary>The names of the configured and the learned endpoints.</summary>
    internal IEnumerable<string> EndpointsInUse => _endpoints.All.Select(static endpoint => endpoint.Name);

    internal CancellationToken Closed => _endpoints.Closed;

    /// <summary>Creates a separate watch stream. The caller must dispose it, also when the client closes.</summary>
    internal WatchStream NewWatchStream() => _stream.NewChild();

    /// <inheritdoc/>
    public Task ConnectAsync(CancellationToken cancellationToken = default) =>
        Cluster.GetMembersAsync(isStaleAllowed: false, cancellationToken);

    /// <summary>
    /// Looks up the endpoints' host names in advance, so that slow DNS does not use up the timeout of the first call.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>
    /// A task that completes when one endpoint has an address, all lookups have failed, or the call timeout has passed.
    /// A failed lookup is reported by the next call.
    /// </returns>
    public Task ResolveEndpointsAsync(CancellationToken cancellationToken = default) =>
        _endpoints.ResolveAsync(cancellationToken);

    /// <inheritdoc/>
    public ITransaction BeginTransaction(TransactionOptions? options = null) => _transactions.Begin(options);

    /// <summary>Releases all locks and leaderships, closes all watches and stops renewing leases.</summary>
    /// <returns>A task that completes when the connections are closed. It does not fail.</returns>
    /// <remarks>
    /// In an outage, this waits for at most three seconds. Locks that were not released expire with their leases.
    /// </remarks>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, true))
        {
            return;
        }

        await CloseAsync(_candidates).ConfigureAwait(false);
        _endpoints.OnClosing();
        await CloseAsync(_stream, _keyStream, _renewer, _leader, _sync).ConfigureAwait(false);
        _endpoints.Dispose();
        _sync.CloseConnections();
    }

    /// <summary>Does the same as <see cref="DisposeAsync"/>, and blocks until it is done.</summary>
    public void Dispose() => Task.Run(() => DisposeAsync().AsTask()).GetAwaiter().GetResult();

    private async Task CloseAsync(params IAsyncDisposable[] parts) =>
        await Task.WhenAll(parts.Select(static part => part.DisposeAsync().AsTask())).WaitAsync(_cleanupTimeout)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private static QuorateClientOptions Parse(string[] endpoints) => endpoints switch
    {
        [] => new QuorateClientOptions(),
        [var text] when IsConnectionString(text) => new QuorateClientSettings { ConnectionString = text }.ToOptions(),
        _ => new QuorateClientOptions { Endpoints = endpoints },
    };

    // A Unix socket URL is not a connection string, even if its path contains ',', ';' or '='.
    private static bool IsConnectionString(string text) => text.AsSpan().ContainsAny(",;=")
        && EndpointAddress.TryParse(text, defaultsToTls: false, out _)?.SocketPath is null;

    // Validates the options. Returns a copy, because a configuration binder could later modify the original.
    private static QuorateClientOptions Checked(QuorateClientOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        if (options.FindErrors() is [var error, ..])
        {
            throw new ArgumentException(error, nameof(options));
        }

        options.Tls?.Validate();
        return options with { };
    }

    // Prefers QuorateClientSettings to QuorateClientOptions, but only if the settings have endpoints. A null check is
    // not enough, because IOptions returns default settings even if none were registered.
    private static QuorateClientOptions FindOptions(IServiceProvider services) =>
        services.GetService<IOptions<QuorateClientSettings>>()?.Value is { HasEndpoints: true } settings
            ? settings.ToOptions()
            : services.GetService<IOptions<QuorateClientOptions>>()?.Value ?? new QuorateClientOptions();

    private static QuorateClientOptions Complete(QuorateClientOptions? options, IServiceProvider services)
    {
        ArgumentNullException.ThrowIfNull(services);
        options ??= FindOptions(services);
        return options with
        {
            LoggerFactory = options.LoggerFactory ?? services.GetService<ILoggerFactory>(),
            MeterFactory = options.MeterFactory ?? services.GetService<IMeterFactory>(),
        };
    }
}
