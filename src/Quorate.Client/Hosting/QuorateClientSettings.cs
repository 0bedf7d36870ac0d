using System.ComponentModel;
using Microsoft.Extensions.Configuration;
using Quorate.Client.Calls;

namespace Quorate.Client;

/// <summary>
/// The mutable counterpart of <see cref="QuorateClientOptions"/>, for <c>AddQuorateClient</c> and the options pattern.
/// </summary>
public sealed class QuorateClientSettings
{
    // There is no default endpoint: a missing setting must not send writes to whatever runs on this machine.
    private QuorateClientOptions _options = new() { Endpoints = [] };
    private string? _connectionString;
    private string? _readError;

    /// <summary>
    /// Gets or sets a connection string, such as <c>host1:2379,host2:2379;User=app;Password=secret</c>. Setting it
    /// sets the other properties that it specifies. Errors are reported by <see cref="ToOptions"/>.
    /// </summary>
    public string? ConnectionString
    {
        get => _connectionString;
        set => SetConnectionString(value, "the connection string");
    }

    /// <summary>Gets or sets the members' addresses. Either this or <see cref="ConnectionString"/> is needed.</summary>
    [ConfigurationKeyName(QuorateClientOptions.NotBound)]
    public IReadOnlyList<string> Endpoints
    {
        get => _options.Endpoints;
        set => _options = _options with { Endpoints = value };
    }

    /// <inheritdoc cref="QuorateClientOptions.Tls"/>
    [ConfigurationKeyName(QuorateClientOptions.NotBound)]
    public ClientTlsOptions? Tls { get => _options.Tls; set => _options = _options with { Tls = value }; }

    /// <inheritdoc cref="QuorateClientOptions.Credentials"/>
    [ConfigurationKeyName(QuorateClientOptions.NotBound)]
    public ClientCredentials? Credentials
    {
        get => _options.Credentials;
        set => _options = _options with { Credentials = value };
    }

    /// <inheritdoc cref="QuorateClientOptions.Prefix"/>
    [ConfigurationKeyName(QuorateClientOptions.NotBound)]
    public Bytes Prefix { get => _options.Prefix; set => _options = _options with { Prefix = value }; }

    /// <inheritdoc cref="QuorateClientOptions.ConnectTimeout"/>
    public TimeSpan ConnectTimeout
    {
        get => _options.ConnectTimeout;
        set => _options = _options with { ConnectTimeout = value };
    }

    /// <inheritdoc cref="QuorateClientOptions.CallTimeout"/>
    public TimeSpan CallTimeout
    {
        get => _options.CallTimeout;
        set => _options = _options with { CallTimeout = value };
    }

    /// <inheritdoc cref="QuorateClientOptions.LeaderTimeout"/>
    public TimeSpan LeaderTimeout
    {
        get => _options.LeaderTimeout;
        set => _options = _options with { LeaderTimeout = value };
    }

    /// <inheritdoc cref="QuorateClientOptions.StallTimeout"/>
    public TimeSpan StallTimeout
    {
        get => _options.StallTimeout;
        set => _options = _options with { StallTimeout = value };
    }

    /// <inheritdoc cref="QuorateClientOptions.AutoSyncInterval"/>
    public TimeSpan AutoSyncInterval
    {
        get => _options.AutoSyncInterval;
        set => _options = _options with { AutoSyncInterval = value };
    }

    /// <inheritdoc cref="QuorateClientOptions.SilenceMax"/>
    public TimeSpan SilenceMax { get => _options.SilenceMax; set => _options = _options with { SilenceMax = value }; }

    /// <inheritdoc cref="QuorateClientOptions.NeedsLeader"/>
    public bool NeedsLeader { get => _options.NeedsLeader; set => _options = _options with { NeedsLeader = value }; }

    /// <inheritdoc cref="QuorateClientOptions.PreferLeader"/>
    public bool PreferLeader { get => _options.PreferLeader; set => _options = _options with { PreferLeader = value }; }

    /// <inheritdoc cref="QuorateClientOptions.WatchAnswersMax"/>
    public int WatchAnswersMax
    {
        get => _options.WatchAnswersMax;
        set => _options = _options with { WatchAnswersMax = value };
    }

    /// <inheritdoc cref="QuorateClientOptions.KeyWatchesMax"/>
    public int KeyWatchesMax
    {
        get => _options.KeyWatchesMax;
        set => _options = _options with { KeyWatchesMax = value };
    }

    /// <inheritdoc cref="QuorateClientOptions.KeyWatchLifetime"/>
    public TimeSpan KeyWatchLifetime
    {
        get => _options.KeyWatchLifetime;
        set => _options = _options with { KeyWatchLifetime = value };
    }

    /// <inheritdoc cref="QuorateClientOptions.KeepAlivePingDelay"/>
    public TimeSpan KeepAlivePingDelay { get => SilenceMax; set => SilenceMax = value; }

    /// <inheritdoc cref="QuorateClientOptions.RequireLeader"/>
    public bool RequireLeader { get => NeedsLeader; set => NeedsLeader = value; }

    /// <inheritdoc cref="QuorateClientOptions.MaxBufferedWatchResponses"/>
    public int MaxBufferedWatchResponses { get => WatchAnswersMax; set => WatchAnswersMax = value; }

    /// <inheritdoc cref="QuorateClientOptions.MaxKeyWatches"/>
    public int MaxKeyWatches { get => KeyWatchesMax; set => KeyWatchesMax = value; }

    /// <inheritdoc cref="QuorateClientOptions.FailFast"/>
    public bool FailFast { get => _options.FailFast; set => _options = _options with { FailFast = value }; }

    /// <inheritdoc cref="QuorateClientOptions.OnReleaseFailed"/>
    public Action<QuorateException> OnReleaseFailed
    {
        get => _options.OnReleaseFailed;
        set => _options = _options with { OnReleaseFailed = value };
    }

    /// <summary>
    /// Gets or sets a value indicating whether <c>AddQuorateClient</c> on the host builder omits the health check.
    /// </summary>
    public bool DisableHealthChecks { get; set; }

    /// <summary>
    /// Gets or sets a value indicating whether <c>AddQuorateClient</c> on the host builder omits the traces. All
    /// clients share one activity source, so set it for each of them.
    /// </summary>
    public bool DisableTracing { get; set; }

    /// <summary>
    /// Gets or sets a value indicating whether <c>AddQuorateClient</c> on the host builder omits the metrics. All
    /// clients share one meter, so set it for each of them.
    /// </summary>
    public bool DisableMetrics { get; set; }

    /// <inheritdoc cref="QuorateClientOptions.BoundEndpoints"/>
    [ConfigurationKeyName(nameof(Endpoints)), EditorBrowsable(EditorBrowsableState.Never)]
    public IConfigurationSection? BoundEndpoints { get => null; set => Read(() => _options.BoundEndpoints = value); }

    /// <inheritdoc cref="QuorateClientOptions.BoundTls"/>
    [ConfigurationKeyName(nameof(Tls)), EditorBrowsable(EditorBrowsableState.Never)]
    public IConfigurationSection? BoundTls { get => null; set => Read(() => _options.BoundTls = value); }

    /// <inheritdoc cref="QuorateClientOptions.BoundCredentials"/>
    [ConfigurationKeyName(nameof(Credentials)), EditorBrowsable(EditorBrowsableState.Never)]
    public IConfigurationSection? BoundCredentials
    {
        get => null;
        set => Read(() => _options.BoundCredentials = value);
    }

    /// <inheritdoc cref="QuorateClientOptions.BoundPrefix"/>
    [ConfigurationKeyName(nameof(Prefix)), EditorBrowsable(EditorBrowsableState.Never)]
    public IConfigurationSection? BoundPrefix { get => null; set => _options.BoundPrefix = value; }

    /// <summary>The name of the connection string that was looked up, if any.</summary>
    internal string? ConnectionName { get; set; }

    internal PrefixSetting PrefixSetting => new(Prefix, _options.PrefixOrigin ?? "default");

    internal bool HasEndpoints => Endpoints.Count > 0 || ConnectionString is not null;

    /// <summary>Validates the settings and converts them to options for a <see cref="QuorateClient"/>.</summary>
    /// <exception cref="ArgumentException">A setting is invalid.</exception>
    public QuorateClientOptions ToOptions()
    {
        var options = _options with { };
        if (_readError is not null || options.Endpoints.Count == 0)
        {
            var source = ConnectionName is { } name ? ConnectionNames.PathOf(name) : "Endpoints or ConnectionString";
            throw new ArgumentException(
                _readError ?? $"no endpoint is configured; set {source}, such as host1:2379,host2:2379");
        }

        var errors = options.FindErrors();
        foreach (var endpoint in options.Endpoints)
        {
            if (EndpointAddress.TryParse(endpoint, defaultsToTls: false, out var error) is null)
            {
                errors.Add(error);
            }
        }

        try
        {
            options.Tls?.Validate();
        }
        catch (ArgumentException error)
        {
            errors.Add(error.Message);
        }

        return errors.Count == 0 ? options : throw new ArgumentException(string.Join("; ", errors));
    }

    /// <summary>Sets <see cref="ConnectionString"/>, and records where its prefix came from.</summary>
    internal void SetConnectionString(string? text, string origin)
    {
        // Skip an unchanged value, which the configuration binder assigns again. Parsing it again would overwrite
        // properties that were set in the meantime.
        if (text is not null && text != _connectionString)
        {
            Read(() => SettingsReader.ReadConnectionString(text, origin, this));
        }

        _connectionString = text;
    }

    /// <inheritdoc cref="QuorateClientOptions.SetPrefix"/>
    internal void SetPrefix(Bytes prefix, string origin) => _options.SetPrefix(prefix, origin);

    /// <summary>
    /// Runs an action that reads settings. If it fails, the error is saved and reported later by validation.
    /// </summary>
    internal void Read(Action read)
    {
        try
        {
            read();
        }
        catch (ArgumentException error)
        {
            _readError ??= error.Message;
        }
    }
}
