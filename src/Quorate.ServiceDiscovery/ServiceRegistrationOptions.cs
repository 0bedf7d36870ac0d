using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Quorate.ServiceDiscovery;

/// <summary>Options for a registration. They are named options, and their name is that of the service.</summary>
public sealed class ServiceRegistrationOptions
{
    /// <summary>Gets or sets the key prefix, which the service's name follows.</summary>
    /// <value>The default is <c>services/</c>.</value>
    public string Prefix { get; set; } = ServiceEndpointProviderOptions.DefaultPrefix;

    /// <summary>
    /// Gets the URLs to register, such as <c>https://orders1.example.com:8443</c> or <c>http://*:8080</c>. If the list
    /// is empty, the addresses that the web server listens on are registered, but loopback addresses only if the
    /// cluster is on this machine.
    /// </summary>
    public IList<string> Addresses { get; } = [];

    /// <summary>
    /// Gets or sets whether other services use the registered addresses at the same time, as they do with a gateway.
    /// Otherwise, an address belongs to the application that registered it last. Do not set this for a mapped port:
    /// after a crash, a shared address gets requests until the lease expires, even if another service has taken it.
    /// </summary>
    /// <value>The default is <see langword="false"/>.</value>
    public bool SharesAddresses { get; set; }

    /// <summary>Gets or sets the DNS name or IP address that replaces a wildcard host such as <c>*</c>.</summary>
    /// <value>The default is the address of the first network interface that has a gateway.</value>
    public string? Host { get; set; }

    /// <summary>Gets or sets how long an instance that has crashed or lost contact stays registered.</summary>
    /// <value>The default is 10 seconds.</value>
    public TimeSpan LeaseDuration { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>Gets or sets how often to run the health checks and to verify the registration.</summary>
    /// <value>The default is 5 seconds.</value>
    public TimeSpan CheckInterval { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>Gets or sets which health checks decide whether the instance is registered.</summary>
    /// <value>The default is all of them. Checks with the tag <c>quorate-background</c> never count.</value>
    public Func<HealthCheckRegistration, bool>? HealthCheckPredicate { get; set; }

    /// <summary>Gets or sets how long to keep serving at shutdown, so that callers see the removal first.</summary>
    /// <value>The default is 1 second.</value>
    public TimeSpan DrainDelay { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>Gets or sets the service key of the client to use, or null for the default client.</summary>
    public object? ClientKey { get; set; }
}
