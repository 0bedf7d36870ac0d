using Microsoft.Extensions.ServiceDiscovery;

namespace Quorate.ServiceDiscovery;

/// <summary>Options for finding the services that are registered in Quorate.</summary>
public sealed class ServiceEndpointProviderOptions
{
    internal const string DefaultPrefix = "services/";

    /// <summary>Gets or sets the key prefix of all services. Everything under it is kept in memory.</summary>
    /// <value>The default is <c>services/</c>.</value>
    public string Prefix { get; set; } = DefaultPrefix;

    /// <summary>
    /// Gets the services that are registered outside <see cref="Prefix"/>. Each maps a host name to a target of etcd's
    /// Go client, such as <c>foo/bar/my-service</c>.
    /// </summary>
    public IDictionary<string, string> Targets { get; } =
        new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);

    /// <summary>
    /// Gets or sets whether requests to an endpoint carry the service's name in the <c>Host</c> header. TLS then
    /// validates the certificate against that name instead of the registered address.
    /// </summary>
    /// <value>The default returns <see langword="false"/>, as in Microsoft's providers.</value>
    public Func<ServiceEndpoint, bool> ShouldApplyHostNameMetadata { get; set; } = static _ => false;

    /// <summary>
    /// Gets or sets how long, in total, names with a dot or a port wait for the first read of the registrations before
    /// they go to DNS. Other names, and those in <see cref="Targets"/>, wait until that read succeeds or fails.
    /// </summary>
    /// <value>The default is 2 seconds.</value>
    public TimeSpan FirstReadTimeout { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Gets or sets how long after the last instance of a service has left its requests wait for a new registration.
    /// </summary>
    /// <value>The default is 2 seconds.</value>
    public TimeSpan ReplacementTimeout { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>Gets or sets the service key of the client to use, or null for the default client.</summary>
    public object? ClientKey { get; set; }
}
