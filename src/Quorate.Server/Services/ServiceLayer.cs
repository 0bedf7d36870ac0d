using Microsoft.Extensions.Logging;
using Quorate.Mvcc;
using Quorate.Node;

namespace Quorate.Server.Services;

/// <summary>
/// The operations of a node, shared by all APIs: limits, authorization, waiting for a leader, retries, and one set of
/// errors. It depends on no API.
/// </summary>
internal sealed class ServiceLayer : IDisposable
{
    private readonly CancellationTokenSource _stopping = new();

    /// <summary>Creates the services. They keep working if the node replaces its member instance.</summary>
    /// <param name="member">The local member.</param>
    /// <param name="options">The node's options, including its limits.</param>
    /// <param name="settings">The member's settings.</param>
    /// <param name="time">The clock for time limits.</param>
    /// <param name="node">The process that hosts the member.</param>
    /// <param name="logger">Where slow requests are logged.</param>
    /// <param name="jwtKeys">The keys of <see cref="AuthOptions.Jwt"/>; null for simple tokens.</param>
    /// <param name="backups">The directory of <see cref="BackupOptions"/>; null for no scheduled backups.</param>
    /// <param name="connections">The listeners' limit on client connections; null to create a new one.</param>
    /// <param name="scheduler">Decides where work runs; null to use a <c>ThreadScheduler</c>.</param>
    public ServiceLayer(
        IHostedMember member, ServerOptions options, MemberOptions settings, TimeProvider time, INodeControl node,
        ILogger logger, JwtKeys? jwtKeys = null, BackupCatalog? backups = null, ConnectionLimit? connections = null,
        WorkScheduler? scheduler = null)
    {
        Time = time;
        UsualTimeout = options.RequestTimeout ?? TimeSpan.FromSeconds(5) + 2 * settings.ElectionTimeout;
        Connections = connections
            ?? new ConnectionLimit(MemoryBudget.Of(options.Limits.MemoryBudgetBytes), options.ConnectionsMax);
        Supervisor = node.Supervisor ?? new Supervisor(logger, time);
        Memory = Connections.Budget;
        var guard = new AdminGuard(member, options.InsecureAdmin, options.AllowsRemoteSetup);
        var passwords = new PasswordChecker(options.Auth.BcryptCost, UsualTimeout, time);
        var jwt = jwtKeys is null ? null : new JwtTokens(jwtKeys, options.Auth.Jwt!.Ttl, time);
        var simpleTokens = new SimpleTokenTracker(options.Auth.SimpleTokenTtl, time);
        Tokens = new TokenRenewer(member, simpleTokens, options.Auth.SimpleTokenTtl, time, Supervisor);
        var authenticator = new Authenticator(member, passwords, simpleTokens, jwt)
        {
            CatchUpTimeout = Deadline.ForInternalRead(settings.ElectionTimeout),
        };
        Authorizer = new Authorizer(member, authenticator, guard);
        var attempts = new Attempts(member, time, _stopping.Token);
        var commands = new CommandBounds(options.Limits.RequestBytes, options.Limits.TxnOperations);
        var quotaBytes = settings.HasDefaultQuota ? member.Status.QuotaBytes : settings.QuotaBytes;
        var outages = new Outages(member, settings, () => node.JoinResponse);
        Load = new LoadTracker(time);
        Rejections = new LimitRejections(Load);
        Monitor = new RequestMonitor(member, outages, Rejections, options.SlowRequest, time, logger);
        var causes = new TimeoutCauses(member, settings);
        var backlog = new Backlog(member, options.Limits.Unapplied);
        var proposer = new Proposer(member, attempts, causes, Monitor);
        var values = new ValueReads(scheduler ?? new ThreadScheduler(), time, logger);
        var reads = new ReadPipeline(member, Authorizer, attempts, causes, Monitor, proposer.Freshness, values);
        var rules = new UserRules(member, time);
        var tenants = new TenantSpace(rules, Rejections, Load, time);
        Limits = new UserLimits(rules, Rejections, reads, Memory, time);
        Puts = new WriteThrottle(inFlight => member.Space?.HasMemoryForPut(inFlight) != false, attempts, time, logger);
        var quota = new StoreQuota(member, tenants, quotaBytes, Puts);
        var authors = new Authors(guard);
        var admission = new WriteAdmission(member, Authorizer, authors, quota, backlog);
        var writes = new WritePipeline(
            member, Authorizer, authors, attempts, commands, admission, quota, proposer, reads);
        Kv = new KvCalls(member, attempts, proposer.Freshness, reads, writes, Monitor);
        Alarms = new AlarmCalls(Kv);
        Policies = new PolicyCalls(member, Kv, Limits);
        Users = new AuthCalls(member, Kv, passwords, jwt, time);
        Leases = new LeaseCalls(member, Kv, Limits, (long)Math.Ceiling(1.5 * settings.ElectionTimeout.TotalSeconds));
        Browse = new BrowseCalls(member, Kv);
        History = new HistoryCalls(member, Kv, time);
        Edits = new EditCalls(member, Kv, History);
        Watches = new WatchCalls(member, Authorizer, Limits, values, time, _stopping.Token);
        Transactions = new TransactionCalls(member, Authorizer, Kv, attempts, commands, time);
        var unusedLeases = new UnusedLeases(Kv, UsualTimeout, time, Supervisor, _stopping.Token);
        TtlWrites = new TtlWrites(Authorizer, Kv, Transactions, Leases, unusedLeases);
        var locks = new LockQueue(Kv, UsualTimeout, time, Supervisor, _stopping.Token);
        Holders = new HolderCalls(Authorizer, Kv, locks, Leases, unusedLeases, Watches, time);
        ElectionTimeout = settings.ElectionTimeout;
        LongCalls = new LongCalls(new StreamMonitor(member, settings, UsualTimeout), time, _stopping.Token);
        Cluster = new ClusterCalls(member, Authorizer, attempts, outages, node.BeginStop);
        Reconfig = new ReconfigCalls(member, Cluster, Kv, options.Limits, time);
        Maintenance = new MaintenanceCalls(member, Authorizer, Kv, logger);
        var views = new BackupViews(member, Kv, Cluster, time, logger);
        Backups = backups is null ? null : new BackupScheduler(backups, options.Backup, member, views, time, logger);
        Outgoing = node.Outgoing;
        Setup = new SetupCalls(member, Authorizer, settings, Outgoing, time);
        Ends = new EndCalls(member, Authorizer, settings, Outgoing, node.BeginStop);
        Drain = new Drain(member, Authorizer, time, logger);
        Health = new HealthCalls(member, outages, new RestartGate(member, time), Drain, Supervisor, UsualTimeout);
    }

    public TimeProvider Time { get; }

    /// <summary>Makes puts wait for memory.</summary>
    public WriteThrottle Puts { get; }

    /// <summary>The memory that clients may make this process hold.</summary>
    public MemoryBudget Memory { get; }

    /// <summary>Runs the work that no request waits for.</summary>
    public Supervisor Supervisor { get; }

    /// <summary>Counts the stalls of the I/O threads; null if the node has no real sockets.</summary>
    public IoThreadMonitor? IoThreads { get; init; }

    /// <summary>Admits client connections.</summary>
    public ConnectionLimit Connections { get; }

    /// <summary>Authenticates and authorizes callers.</summary>
    public Authorizer Authorizer { get; }

    /// <summary>Enforces the limits of users.</summary>
    public UserLimits Limits { get; }

    public LimitRejections Rejections { get; }

    /// <summary>Where the APIs record what each request has cost.</summary>
    public LoadTracker Load { get; }

    /// <summary>Where the APIs record admin requests and denied requests; null if that is off.</summary>
    public AuditLog? Audit { get; init; }

    /// <summary>Connects to the client URLs of other nodes.</summary>
    public OutgoingConnections Outgoing { get; }

    /// <summary>Key/value operations.</summary>
    public KvCalls Kv { get; }

    /// <summary>The alarms that block puts in the whole cluster.</summary>
    public AlarmCalls Alarms { get; }

    /// <summary>History retention and limits for prefixes and users.</summary>
    public PolicyCalls Policies { get; }

    /// <summary>Users, roles and logins.</summary>
    public AuthCalls Users { get; }

    /// <summary>Keeps simple tokens valid while they are in use.</summary>
    public TokenRenewer Tokens { get; }

    public LeaseCalls Leases { get; }

    /// <summary>Writes that attach their keys to a new lease.</summary>
    public TtlWrites TtlWrites { get; }

    /// <summary>Paged reads of keys, leases and locks, for the dashboard.</summary>
    public BrowseCalls Browse { get; }

    /// <summary>Changes, differences and earlier states of keys.</summary>
    public HistoryCalls History { get; }

    /// <summary>Operations that revert, copy and move keys.</summary>
    public EditCalls Edits { get; }

    /// <summary>Optimistic transactions.</summary>
    public TransactionCalls Transactions { get; }

    /// <summary>Locks and elections of clients.</summary>
    public HolderCalls Holders { get; }

    public WatchCalls Watches { get; }

    /// <summary>Membership and leadership.</summary>
    public ClusterCalls Cluster { get; }

    /// <summary>Membership and leadership changes with etcd's semantics.</summary>
    public ReconfigCalls Reconfig { get; }

    /// <summary>Backups, defragmentation and downgrades.</summary>
    public MaintenanceCalls Maintenance { get; }

    /// <summary>Scheduled backups; null if they are off.</summary>
    public BackupScheduler? Backups { get; }

    /// <summary>Forms a cluster from several nodes in one call.</summary>
    public SetupCalls Setup { get; }

    /// <summary>Shuts down all nodes of the cluster.</summary>
    public EndCalls Ends { get; }

    /// <summary>Takes this member out of load balancers before its removal.</summary>
    public Drain Drain { get; }

    public HealthCalls Health { get; }

    /// <summary>The statistics of requests and of the member.</summary>
    public RequestMonitor Monitor { get; }

    /// <summary>The timeout of calls that do not specify one.</summary>
    public TimeSpan UsualTimeout { get; }

    /// <summary>The minimum election timeout.</summary>
    public TimeSpan ElectionTimeout { get; }

    /// <summary>Ends streams and blocking requests when this member can no longer serve them.</summary>
    public LongCalls LongCalls { get; }

    /// <summary>Cancelled when the node begins to shut down, which ends long-running calls.</summary>
    public CancellationToken Stopping => _stopping.Token;

    /// <summary>Whether the node is shutting down, so that new calls must be rejected.</summary>
    public bool IsStopping => _stopping.IsCancellationRequested;

    /// <summary>Begins the shutdown: calls stop waiting for a leader, so that they can finish.</summary>
    public void BeginStop() => _stopping.Cancel();

    /// <inheritdoc/>
    public void Dispose()
    {
        Backups?.Dispose();
        Tokens.Dispose();
        LongCalls.Dispose();
        Watches.Dispose();
        _stopping.Dispose();
    }
}
