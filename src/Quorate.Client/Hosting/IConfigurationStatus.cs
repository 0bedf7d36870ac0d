using Microsoft.Extensions.Configuration;

namespace Quorate.Client;

/// <summary>What the health check needs from the configuration provider in Quorate.Extensions.</summary>
internal interface IConfigurationStatus
{
    /// <summary>The client that reads the settings.</summary>
    IQuorateClient Client { get; }

    /// <summary>Describes the current failure, or is null if the settings are up to date.</summary>
    string? Failure { get; }

    /// <summary>Finds the Quorate providers of a configuration, including those in chained configurations.</summary>
    static IEnumerable<IConfigurationStatus> FindAll(IConfiguration? configuration) =>
        ((configuration as IConfigurationRoot)?.Providers ?? []).SelectMany(static provider =>
            provider is IConfigurationStatus status
                ? [status]
                : FindAll((provider as ChainedConfigurationProvider)?.Configuration));
}
