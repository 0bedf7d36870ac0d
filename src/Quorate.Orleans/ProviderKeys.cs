using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Quorate.Orleans;

/// <summary>Where one provider keeps its keys. See docs/format/orleans.md.</summary>
/// <param name="Options">The provider's options.</param>
/// <param name="ServicePrefix">The prefix of all keys of the Orleans service.</param>
/// <param name="Prefix">The prefix of this provider's keys.</param>
internal sealed record ProviderKeys(QuorateProviderOptions Options, string ServicePrefix, string Prefix)
{
    public const string Reminders = "reminders/";

    public static string Cluster(string clusterId) => $"clusters/{KeySegment.Escape(clusterId)}/";

    public static string State(string providerName) => $"state/{KeySegment.Escape(providerName)}/";

    public static string ServicePrefixOf(IServiceProvider services, QuorateProviderOptions options) => options.Prefix
        + $"{KeySegment.Escape(services.GetRequiredService<IOptions<ClusterOptions>>().Value.ServiceId)}/";

    public static ProviderKeys Create(IServiceProvider services, QuorateProviderOptions options, string folder)
    {
        var servicePrefix = ServicePrefixOf(services, options);
        return new(options, servicePrefix, servicePrefix + folder);
    }
}
