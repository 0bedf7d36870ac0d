using Microsoft.Extensions.Logging;

namespace Quorate.ServiceDiscovery;

/// <summary>The log messages of Quorate.ServiceDiscovery.</summary>
internal static partial class DiscoveryLog
{
    [LoggerMessage(401, LogLevel.Information, "Registered '{Service}' at {Addresses}.")]
    public static partial void Registered(this ILogger logger, string service, IEnumerable<ServiceAddress> addresses);

    [LoggerMessage(402, LogLevel.Warning, "Not registering '{Service}' until the application is healthy: {Cause}.")]
    public static partial void Unhealthy(this ILogger logger, string service, string cause);

    [LoggerMessage(EventId = 403, Message = "Failed to update the registration of '{Service}': {Cause}. Retrying.")]
    public static partial void RegistrationFailed(this ILogger logger, LogLevel level, string service, string cause);

    [LoggerMessage(404, LogLevel.Information, "Removed the registration of '{Service}'.")]
    public static partial void Deregistered(this ILogger logger, string service);

    [LoggerMessage(405, LogLevel.Warning,
        "Failed to remove the registration of '{Service}': {Cause}. It remains until its lease expires.")]
    public static partial void DeregistrationFailed(this ILogger logger, string service, string cause);

    [LoggerMessage(406, LogLevel.Error, "Not registering '{Service}': {Cause}")]
    public static partial void NotRegistering(this ILogger logger, string service, string cause);

    [LoggerMessage(410, LogLevel.Warning,
        "Failed to read the services under '{Prefix}': {Cause}. Using the last known endpoints, if any.")]
    public static partial void CatalogFailed(this ILogger logger, string prefix, string cause);

    [LoggerMessage(411, LogLevel.Information, "The services under '{Prefix}' are up to date again.")]
    public static partial void CatalogRecovered(this ILogger logger, string prefix);

    [LoggerMessage(412, LogLevel.Warning,
        "Ignoring the key {Key}: its value is not a JSON object whose \"Addr\" is host:port.")]
    public static partial void InvalidRegistration(this ILogger logger, string key);

    [LoggerMessage(413, LogLevel.Information,
        "Skipping the instance {Address} of '{Service}' for {Seconds} s after a failure to connect: {Cause}")]
    public static partial void InstanceFailed(
        this ILogger logger, ServiceAddress address, string service, double seconds, string cause);

    // Event id 414 is retired.
    [LoggerMessage(415, LogLevel.Warning,
        "Ignoring the registration {Key}, because another application has since registered its address as {NewerKey}. "
        + "If both are running behind one gateway, set SharesAddresses in AddQuorateRegistration.")]
    public static partial void RegistrationSuperseded(this ILogger logger, string key, string newerKey);

    [LoggerMessage(416, LogLevel.Warning,
        "Ignoring the registration {Key}, because it is a loopback address of the machine '{Machine}'. Make that "
        + "application listen on another address, for example with ASPNETCORE_URLS=http://*:8080, or set Addresses in "
        + "AddQuorateRegistration.")]
    public static partial void RegistrationOnAnotherMachine(this ILogger logger, string key, string? machine);
}
