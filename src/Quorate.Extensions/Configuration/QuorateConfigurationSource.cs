using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Quorate.Client;

namespace Quorate.Extensions.Configuration;

/// <summary>
/// Options for reading configuration from a cluster. Set at most one of <see cref="ConnectionString"/>,
/// <see cref="ClientOptions"/> and <see cref="Client"/>. With none, <see cref="ConnectionName"/> selects the cluster.
/// </summary>
public sealed class QuorateConfigurationSource : IConfigurationSource
{
    private QuorateClientOptions? _foundOptions;

    /// <summary>Gets or sets the key prefix. A slash is appended unless it is empty or ends with / or :.</summary>
    /// <remarks>
    /// If a slash is appended, any <see cref="Parser"/> but the default also reads a document from the key with exactly
    /// this name. The keys under the prefix override that document.
    /// </remarks>
    /// <value>The first of the <see cref="Prefixes"/>. Setting it replaces all of them.</value>
    public string Prefix { get => Prefixes is [var first, ..] ? first : ""; set => Prefixes = [value]; }

    /// <summary>
    /// Gets or sets several prefixes, each like <see cref="Prefix"/>. The settings of a later one override those of an
    /// earlier one. All are read at the same revision, and share the <see cref="LastKnownGoodFile"/>.
    /// </summary>
    public IReadOnlyList<string> Prefixes { get; set; } = [""];

    /// <summary>Gets or sets the cluster, such as <c>host1:2379,host2:2379;User=app;Password=secret</c>.</summary>
    /// <remarks>A single word is the name of a connection string if an earlier source has it, or else a host.</remarks>
    public string? ConnectionString { get; set; }

    /// <summary>
    /// Gets or sets the name of the connection string that is looked up in the earlier sources if no cluster is
    /// specified, such as the name of an Aspire resource.
    /// </summary>
    /// <value>The default is <c>Quorate</c>, which falls back to the <c>Quorate</c> section.</value>
    public string ConnectionName { get; set; } = ClusterLookup.DefaultName;

    /// <summary>Gets or sets the options of the client that the provider creates.</summary>
    public QuorateClientOptions? ClientOptions { get; set; }

    /// <summary>Gets or sets an existing client. The provider does not dispose it.</summary>
    public IQuorateClient? Client { get; set; }

    /// <summary>
    /// Gets or sets a value indicating whether the application starts without these settings if the cluster cannot be
    /// read. With <see cref="ReloadOnChange"/>, the settings are loaded as soon as the cluster is available.
    /// </summary>
    public bool Optional { get; set; }

    /// <summary>Gets or sets a value indicating whether changes are applied while the application runs.</summary>
    /// <value>The default is <see langword="true"/>.</value>
    public bool ReloadOnChange { get; set; } = true;

    /// <summary>Gets or sets how long to collect further changes before reloading.</summary>
    /// <value>The default is 100 milliseconds.</value>
    public TimeSpan ReloadDelay { get; set; } = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Gets or sets the path of a file that keeps the latest settings, unencrypted. It is used if they cannot be loaded
    /// at startup. On Unix, only its owner can read it.
    /// </summary>
    public string? LastKnownGoodFile { get; set; }

    /// <summary>Gets or sets how a value becomes settings.</summary>
    /// <value>The default is <see cref="ConfigurationValueParsers.Text"/>.</value>
    public ConfigurationValueParser Parser { get; set; } = ConfigurationValueParsers.Text;

    /// <summary>
    /// Gets or sets a callback for each failure to load, reload or save the settings. Failures are also logged.
    /// </summary>
    public Action<QuorateLoadExceptionContext>? OnLoadException { get; set; }

    /// <summary>Gets or sets the factory for the logger, whose category is <c>Quorate.Configuration</c>.</summary>
    /// <value>The default is the logger factory of the application's host, or that of the client.</value>
    public ILoggerFactory? LoggerFactory { get; set; }

    /// <summary>Whether <see cref="ConnectionString"/> could have been a name, but was used as a host.</summary>
    internal bool IsNameUsedAsHost =>
        _foundOptions is { Endpoints: [var host] } && host == ConnectionString && ClusterLookup.MayBeName(host);

    /// <inheritdoc/>
    public IConfigurationProvider Build(IConfigurationBuilder builder)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(ReloadDelay, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(ReloadDelay, TimeSpan.FromDays(1));
        if (Prefixes is null or [] || Prefixes.Any(static prefix => prefix is null))
        {
            throw new InvalidOperationException("Specify at least one prefix, and no null among them.");
        }

        var client = (Client, ClientOptions, ConnectionString) switch
        {
            ({ } existing, null, null) => existing,
            (null, { } options, null) => new QuorateClient(options),
            (null, null, _) => new QuorateClient(FindOptions(builder)),
            _ => throw new InvalidOperationException("Set only one of ConnectionString, ClientOptions and Client."),
        };
        return new QuorateConfigurationProvider((QuorateConfigurationSource)MemberwiseClone(), client);
    }

    // A host rebuilds its providers when its sources change, and by then its configuration includes this source's own
    // settings. Those must not select another cluster.
    private QuorateClientOptions FindOptions(IConfigurationBuilder builder)
    {
        if (_foundOptions is null || builder is not IConfiguration)
        {
            _foundOptions = ClusterLookup.FindOptions(this, builder);
        }

        return _foundOptions;
    }
}
