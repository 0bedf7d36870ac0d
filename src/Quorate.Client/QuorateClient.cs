using Grpc.Core;
using Quorate.Client.Admin;
using Quorate.Client.Calls;

namespace Quorate.Client;

/// <summary>A client for a Quorate or etcd cluster, connected over gRPC or to a node in the same process.</summary>
/// <remarks>The client is thread-safe; create one instance and reuse it. It connects on first use.</remarks>
public sealed class QuorateClient : IQuorateClient, IDisposable
{
    private readonly EndpointPool _endpoints;
    private readonly LeaderFinder _leader;
    private readonly LeaseKeeper _keeper;
    private readonly Candidates _candidates;
    private readonly WatchStream _stream;
    private readonly WatchStream _keyStream;
    private readonly TransactionClient _transactions;
    private bool _isDisposed;

    /// <summary>Creates a client for the specified endpoints.</summary>
    /// <param name="endpoints">
    /// Addresses in the form <c>host:port</c> or URLs such as <c>https://host:port</c>.
    /// The default is <c>localhost:2379</c>.
    /// </param>
    public QuorateClient(params string[] endpoints)
        : this(endpoints.Length == 0
            ? new QuorateClientOptions()
            : new QuorateClientOptions { Endpoints = endpoints })
    {
    }

    /// <summary>Creates a client with the specified options.</summary>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    public QuorateClient(QuorateClientOptions options)
        : this(new EndpointPool(Checked(options)), options)
    {
    }

    /// <summary>Creates a client that uses an existing call invoker, such as that of an embedded node.</summary>
    /// <param name="calls">The call invoker. The client does not dispose it.</param>
    /// <param name="options">The client options. Their endpoints are ignored.</param>
    public QuorateClient(CallInvoker calls, QuorateClientOptions? options = null)
        : this(Checked(options ?? new QuorateClientOptions()), calls)
    {
    }

    private QuorateClient(QuorateClientOptions options, CallInvoker calls)
        : this(new EndpointPool(options, calls), options)
    {
    }

    private QuorateClient(EndpointPool endpoints, QuorateClientOptions options)
    {
        _endpoints = endpoints;
        _leader = new LeaderFinder(endpoints, options);
        _keeper = new LeaseKeeper(endpoints, options);
        var caller = new Caller(endpoints, _leader, options);
        _stream = new WatchStream(caller, options, Caller.LeaderNeeded);
        _keyStream = new WatchStream(caller, options, KeyWatches.UntilSnapshot);
        var kv = new KvClient(caller);
        Kv = kv;
        Watch = new WatchClient(_stream);
        var calls = new TransactionCalls(caller);
        var keyWatches = new KeyWatches(new WatchClient(_keyStream), calls, options);
        _transactions = new TransactionClient(calls, Watch, keyWatches);
        var leases = new LeaseClient(caller, _keeper, options);
        Lease = leases;
        _candidates = new Candidates(kv, Watch, leases);
        Lock = new LockClient(_candidates);
        Election = new ElectionClient(_candidates, Kv, Watch);
        Cluster = new ClusterClient(caller);
        Maintenance = new MaintenanceClient(caller, options);
        Auth = new AuthClient(caller);
        Admin = new AdminClient(new HttpCalls(caller, options), options);
    }

    /// <inheritdoc/>
    public IKvClient Kv { get; }

    /// <inheritdoc/>
    public ITransactionClient Transactions => _transactions;

    /// <inheritdoc/>
    public IWatchClient Watch { get; }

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
    public IAdminClient Admin { get; }

    /// <inheritdoc/>
    public IAuthClient Auth { get; }

    /// <inheritdoc/>
    public IReadOnlyList<string> Endpoints => _endpoints.Names;

    /// <inheritdoc/>
    public ITransaction BeginTransaction(TransactionOptions? options = null) => _transactions.Begin(options);

    /// <summary>Releases all locks and leaderships, closes all watches and stops renewing leases.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, true))
        {
            return;
        }

        await _candidates.DisposeAsync().ConfigureAwait(false);
        await _stream.DisposeAsync().ConfigureAwait(false);
        await _keyStream.DisposeAsync().ConfigureAwait(false);
        await _keeper.DisposeAsync().ConfigureAwait(false);
        await _leader.DisposeAsync().ConfigureAwait(false);
        _endpoints.Dispose();
    }

    /// <summary>Does the same as <see cref="DisposeAsync"/>, and blocks until it is done.</summary>
    public void Dispose() => Task.Run(() => DisposeAsync().AsTask()).GetAwaiter().GetResult();

    private static QuorateClientOptions Checked(QuorateClientOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        Require(options.Endpoints.Count > 0, "at least one endpoint is required");
        Require(options.ConnectTimeout > TimeSpan.Zero, "the connect timeout must be greater than 0");
        Require(options.CallTimeout > TimeSpan.Zero, "the call timeout must be greater than 0");
        Require(options.CallTimeout <= TimeSpan.FromDays(1), "the call timeout must be at most one day");
        Require(options.LeaderTimeout >= TimeSpan.Zero, "the leader timeout must not be negative");
        Require(options.SilenceMax >= TimeSpan.FromSeconds(1), "SilenceMax must be at least one second");
        Require(options.WatchAnswersMax > 0, "WatchAnswersMax must be at least 1");
        Require(options.KeyWatchesMax > 0, "the limit on key watches must be at least 1");
        Require(
            options.KeyWatchLifetime.TotalDays is > 0 and <= 30,
            "the key watch lifetime must be greater than 0 and at most 30 days");
        options.Tls?.Validate();
        return options;

        static void Require(bool condition, string fault)
        {
            if (!condition)
            {
                throw new ArgumentException(fault, nameof(options));
            }
        }
    }
}
