using System.ComponentModel;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Quorate.Client;

/// <summary>Configures the endpoints, security, timeouts and retries of a <see cref="QuorateClient"/>.</summary>
public sealed partial record QuorateClientOptions
{
    private IReadOnlyList<string> _endpoints = ["localhost:2379"];
    private ClientTlsOptions? _tls;
    private ClientCredentials? _credentials;
    private Bytes _prefix = DefaultPrefix;
    private TimeSpan _connectTimeout = TimeSpan.FromSeconds(2);
    private TimeSpan _callTimeout = TimeSpan.FromSeconds(10);
    private TimeSpan _leaderTimeout = TimeSpan.FromSeconds(5);
    private bool _needsLeader;
    private TimeSpan _silenceMax = TimeSpan.FromSeconds(5);
    private bool _preferLeader = true;
    private int _watchResponsesMax = 64;
    private int _keyWatchesMax = 10_000;
    private TimeSpan _keyWatchLifetime = TimeSpan.FromDays(30);

    /// <summary>
    /// Gets the client addresses of members, as <c>host:port</c> or as http, https, unix or unixs URLs. When a member
    /// becomes unavailable, the client fails over to the next address. One address is enough if it leads to all
    /// members, as that of a load balancer or a Kubernetes Service does.
    /// </summary>
    /// <value>The default is <c>localhost:2379</c>.</value>
    [ConfigurationKeyName(NotBound)]
    public IReadOnlyList<string> Endpoints { get => _endpoints; init => _endpoints = value; }

    /// <summary>
    /// Gets the TLS settings. If they are set, an endpoint without a scheme uses TLS. Otherwise only https and unixs
    /// endpoints do, with the system's trust store.
    /// </summary>
    [ConfigurationKeyName(NotBound)]
    public ClientTlsOptions? Tls { get => _tls; init => _tls = value; }

    /// <summary>
    /// Gets the credentials for all calls. They also work with a cluster that has authentication disabled.
    /// </summary>
    [ConfigurationKeyName(NotBound)]
    public ClientCredentials? Credentials { get => _credentials; init => _credentials = value; }

    /// <summary>
    /// Gets the prefix, such as <c>shop/</c>, that the client adds to every key that it sends and removes from every
    /// key that it returns. Applications can then share a cluster without seeing each other's keys, locks or history.
    /// </summary>
    /// <remarks>
    /// End it with a separator, because <c>shop</c> also covers the keys of <c>shop2</c>. Roles and policies are not
    /// prefixed, and error messages show keys as they are stored.
    /// </remarks>
    /// <value>The default is empty, for no prefix.</value>
    [ConfigurationKeyName(NotBound)]
    public Bytes Prefix { get => _prefix; init => SetPrefix(value, "the application's code"); }

    /// <summary>
    /// Gets how long to wait for a TCP connection, and then for its TLS handshake, before trying the next endpoint. It
    /// does not include the DNS lookup. An endpoint that has recently completed a slower handshake gets more time.
    /// </summary>
    /// <value>The default is 2 seconds.</value>
    public TimeSpan ConnectTimeout { get => _connectTimeout; init => _connectTimeout = value; }

    /// <summary>Gets the total time limit of a call, including retries.</summary>
    /// <value>The default is 10 seconds.</value>
    public TimeSpan CallTimeout { get => _callTimeout; init => _callTimeout = value; }

    /// <summary>
    /// Gets how long a call is retried while no member is reachable or no leader is known. Every endpoint is tried at
    /// least once. A write that was sent but not confirmed is retried for the whole <see cref="CallTimeout"/>.
    /// </summary>
    /// <value>The default is 5 seconds.</value>
    public TimeSpan LeaderTimeout { get => _leaderTimeout; init => _leaderTimeout = value; }

    /// <summary>
    /// Gets or sets a value indicating whether calls fail immediately while the client is
    /// <see cref="QuorateConnectionState.Disconnected"/>, instead of waiting for the cluster. The client then checks
    /// the cluster in the background. Stale reads fail too, and so may calls during a leader election.
    /// </summary>
    public bool FailFast { get; set; }

    /// <summary>
    /// Gets a value indicating whether a member without a leader rejects calls immediately, so that the client can try
    /// another member or report the error. Otherwise, the member waits for a leader and the call may time out.
    /// </summary>
    public bool RequireLeader { get => _needsLeader; set => _needsLeader = value; }

    /// <summary>Gets the same setting as <see cref="RequireLeader"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public bool NeedsLeader { get => _needsLeader; init => _needsLeader = value; }

    /// <summary>
    /// Gets how long a connection with calls in progress may be idle before the client sends a keepalive ping. The
    /// connection is closed if the ping is not acknowledged within <see cref="ConnectTimeout"/>. The minimum is one
    /// second.
    /// </summary>
    /// <value>The default is 5 seconds.</value>
    public TimeSpan KeepAlivePingDelay { get => _silenceMax; set => _silenceMax = value; }

    /// <summary>Gets the same setting as <see cref="KeepAlivePingDelay"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public TimeSpan SilenceMax { get => _silenceMax; init => _silenceMax = value; }

    /// <summary>
    /// Gets or sets how long a member may send nothing, not even a response to a status request, while calls wait for
    /// it. After that, the client fails over as soon as another endpoint, or a new connection to the same address,
    /// serves linearizable reads. Calls in progress are then retried there, if that is safe.
    /// <see cref="Timeout.InfiniteTimeSpan"/> disables this.
    /// </summary>
    /// <value>The default is 1.5 seconds.</value>
    public TimeSpan StallTimeout { get; set; } = TimeSpan.FromSeconds(1.5);

    /// <summary>
    /// Gets or sets how often the client reads the member list, to use the members' advertised addresses in addition to
    /// <see cref="Endpoints"/>. It uses only those that respond and belong to the same cluster. If this is set, the
    /// client connects when it is created.
    /// </summary>
    /// <value>The default is zero, which disables this, as does <see cref="Timeout.InfiniteTimeSpan"/>.</value>
    public TimeSpan AutoSyncInterval { get; set; }

    /// <summary>
    /// Gets a value indicating whether calls are sent directly to the leader when its endpoint is known, which avoids
    /// forwarding. Otherwise, the client keeps using the first endpoint that responds.
    /// </summary>
    /// <value>The default is <see langword="true"/>.</value>
    public bool PreferLeader { get => _preferLeader; init => _preferLeader = value; }

    /// <summary>
    /// Gets the maximum number of unread responses buffered for each watch. Later events are fetched from the store
    /// after the buffered ones have been read.
    /// </summary>
    /// <value>The default is 64.</value>
    public int MaxBufferedWatchResponses { get => _watchResponsesMax; set => _watchResponsesMax = value; }

    /// <summary>Gets the same setting as <see cref="MaxBufferedWatchResponses"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public int WatchAnswersMax { get => _watchResponsesMax; init => _watchResponsesMax = value; }

    /// <summary>
    /// Gets the maximum number of pending key watches. Exceeding it completes the oldest one with
    /// <see cref="KeyWatchReason.Evicted"/>.
    /// </summary>
    /// <value>The default is 10,000.</value>
    public int MaxKeyWatches { get => _keyWatchesMax; set => _keyWatchesMax = value; }

    /// <summary>Gets the same setting as <see cref="MaxKeyWatches"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public int KeyWatchesMax { get => _keyWatchesMax; init => _keyWatchesMax = value; }

    /// <summary>
    /// Gets how long a key watch waits before it completes with <see cref="KeyWatchReason.Expired"/>. The maximum is 30
    /// days.
    /// </summary>
    /// <value>The default is 30 days.</value>
    public TimeSpan KeyWatchLifetime { get => _keyWatchLifetime; init => _keyWatchLifetime = value; }

    /// <summary>
    /// Called when <c>DisposeAsync</c> fails to release a lock, a leadership or a lease. That method does not throw, so
    /// the error is reported here. If the cluster is unavailable, the release is retried until the client is disposed.
    /// The default callback writes a <see cref="System.Diagnostics.Trace"/> warning.
    /// </summary>
    public Action<QuorateException> OnReleaseFailed { get; init; } =
        static error => System.Diagnostics.Trace.TraceWarning(error.Message);

    /// <summary>Gets the factory for the client's logger, whose category is <c>Quorate.Client</c>.</summary>
    /// <value>By default, a client from a service container uses the container's, and others do not log.</value>
    public ILoggerFactory? LoggerFactory { get; init; }

    /// <summary>Gets the factory for the client's meter, which is named <c>Quorate.Client</c>.</summary>
    /// <value>By default, a client from a service container uses the container's, and others share one meter.</value>
    public IMeterFactory? MeterFactory { get; init; }

    /// <summary>The prefix of new options. The test kit sets it to run whole test suites with a prefix.</summary>
    internal static Bytes DefaultPrefix { get; set; }

    /// <summary>Gets where the prefix was set, for the log. It is null if the application has set none.</summary>
    internal string? PrefixOrigin { get; private set; }

    /// <summary>Gets the dialer. Tests replace it to control DNS.</summary>
    internal Dialer Dialer { get; init; } = Calls.Connections.Dialer;

    /// <summary>Gets the cluster that every new connection must lead to. Only learned endpoints have one.</summary>
    internal ulong? RequiredClusterId { get; init; }

    /// <summary>Sets the prefix, and records the setting that it came from.</summary>
    internal void SetPrefix(Bytes prefix, string origin)
    {
        // Configuration binders assign a property its current value again, which must not hide the origin.
        if (prefix != _prefix)
        {
            _prefix = prefix.Span;
            PrefixOrigin = prefix.IsEmpty ? null : origin;
        }
    }

    /// <summary>Returns every reason why a client cannot be created with these options.</summary>
    internal List<string> FindErrors()
    {
        List<string> errors = [];
        Require(Endpoints.Count > 0, "at least one endpoint is required");
        Require(ConnectTimeout > TimeSpan.Zero, "the connect timeout must be greater than 0");
        Require(CallTimeout > TimeSpan.Zero, "the call timeout must be greater than 0");
        Require(CallTimeout <= TimeSpan.FromDays(1), "the call timeout must be at most one day");
        Require(LeaderTimeout >= TimeSpan.Zero, "the leader timeout must not be negative");
        Require(SilenceMax >= TimeSpan.FromSeconds(1), "KeepAlivePingDelay or SilenceMax must be at least one second");
        Require(
            StallTimeout == Timeout.InfiniteTimeSpan || StallTimeout is { TotalSeconds: >= 0.1, TotalDays: <= 1 },
            "the stall timeout must be between 100 ms and one day, or infinite");
        var isSyncOff = AutoSyncInterval == TimeSpan.Zero || AutoSyncInterval == Timeout.InfiniteTimeSpan;
        Require(
            isSyncOff || AutoSyncInterval is { TotalSeconds: >= 0.1, TotalDays: <= 1 },
            "AutoSyncInterval must be between 100 ms and one day, or zero");
        Require(WatchAnswersMax > 0, "MaxBufferedWatchResponses or WatchAnswersMax must be at least 1");
        Require(KeyWatchesMax > 0, "the limit on key watches must be at least 1");
        Require(
            KeyWatchLifetime.TotalDays is > 0 and <= 30,
            "the key watch lifetime must be greater than 0 and at most 30 days");
        return errors;

        void Require(bool condition, string error)
        {
            if (!condition)
            {
                errors.Add(error);
            }
        }
    }
}
