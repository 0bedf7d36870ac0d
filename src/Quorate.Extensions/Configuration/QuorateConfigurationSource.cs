using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Quorate.Client;

namespace Quorate.Extensions.Configuration;

/// <summary>
/// Options for reading configuration from a cluster. Set one of <see cref="ConnectionString"/>,
/// <see cref="ClientOptions"/> and <see cref="Client"/>.
/// </summary>
public sealed class QuorateConfigurationSource : IConfigurationSource
{
    /// <summary>Gets or sets the key prefix. A slash is appended unless it is empty or ends with / or :.</summary>
    public string Prefix { get; set; } = "";

    /// <summary>Gets or sets the cluster, such as <c>host1:2379,host2:2379;User=app;Password=secret</c>.</summary>
    public string? ConnectionString { get; set; }

    /// <summary>
    /// Gets or sets the name of the connection string that <c>AddQuorate</c> looks up in the host's earlier sources if
    /// no cluster is specified, such as the name of an Aspire resource.
    /// </summary>
    /// <value>The default is <c>Quorate</c>.</value>
    public string ConnectionName { get; set; } = "Quorate";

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

    /// <inheritdoc/>
    public IConfigurationProvider Build(IConfigurationBuilder builder)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(ReloadDelay, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(ReloadDelay, TimeSpan.FromDays(1));
        var client = (Client, ClientOptions, ConnectionString) switch
        {
            ({ } existing, null, null) => existing,
            (null, { } options, null) => new QuorateClient(options),
            (null, null, { } text) =>
                new QuorateClient(new QuorateClientSettings { ConnectionString = text }.ToOptions()),
            (null, null, null) => throw new InvalidOperationException(
                $"No cluster is specified for the Quorate configuration prefix '{Prefix}'. Pass a connection string to "
                + $"AddQuorate, or set ConnectionStrings:{ConnectionName} in an earlier source of the host's "
                + "configuration."),
            _ => throw new InvalidOperationException("Set only one of ConnectionString, ClientOptions and Client."),
        };
        return new QuorateConfigurationProvider((QuorateConfigurationSource)MemberwiseClone(), client);
    }
}
