using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Messaging;
using Orleans.Runtime.Hosting;
using Orleans.Serialization.Serializers;
using Orleans.Storage;

namespace Quorate.Orleans;

/// <summary>Registers each provider and returns its options, which code or configuration then fills in.</summary>
internal static class ProviderServices
{
    private const string Clustering = "Clustering";
    private const string Reminders = "Reminders";

    public static OptionsBuilder<QuorateProviderOptions> AddMembership(IServiceCollection services) => services
        .AddSingleton<IMembershipTable>(static provider =>
            new SiloMembershipTable(CreateStore(provider, Clustering), GetClusterId(provider), provider))
        .AddSingleton<ILifecycleParticipant<ISiloLifecycle>, ClusteringLifecycle>()
        .AddSingleton<ILifecycleParticipant<ISiloLifecycle>, ShutdownRetryLimit>()
        .AddSingleton(FindClusterKeys)
        .AddOptions<QuorateProviderOptions>(Clustering);

    public static OptionsBuilder<QuorateProviderOptions> AddGateways(IServiceCollection services) => services
        .AddSingleton(static provider =>
            new QuorateMembershipTable(CreateStore(provider, Clustering), GetClusterId(provider)))
        .AddSingleton<IGatewayListProvider, QuorateGatewayListProvider>()
        .AddSingleton(FindClusterKeys)
        .AddOptions<QuorateProviderOptions>(Clustering);

    public static OptionsBuilder<QuorateProviderOptions> AddReminders(IServiceCollection services)
    {
        services.AddReminders();
        return services
            .AddSingleton<IReminderTable>(static provider => new QuorateReminderTable(CreateStore(provider, Reminders)))
            .AddSingleton(static provider =>
                ProviderKeys.Create(provider, GetOptions(provider, Reminders), ProviderKeys.Reminders))
            .AddOptions<QuorateProviderOptions>(Reminders);
    }

    public static OptionsBuilder<QuorateGrainStorageOptions> AddStorage(IServiceCollection services, string name) =>
        services.AddGrainStorage(name, CreateStorage)
            .AddSingleton(provider => ProviderKeys.Create(
                provider, provider.GetOptionsByName<QuorateGrainStorageOptions>(name), ProviderKeys.State(name)))
            .AddOptions<QuorateGrainStorageOptions>(name);

    private static ProviderKeys FindClusterKeys(IServiceProvider services) =>
        ProviderKeys.Create(services, GetOptions(services, Clustering), ProviderKeys.Cluster(GetClusterId(services)));

    private static QuorateProviderOptions GetOptions(IServiceProvider services, string name) =>
        services.GetOptionsByName<QuorateProviderOptions>(name);

    private static string GetClusterId(IServiceProvider services) =>
        services.GetRequiredService<IOptions<ClusterOptions>>().Value.ClusterId;

    private static QuorateGrainStorage CreateStorage(IServiceProvider services, string name)
    {
        var options = services.GetOptionsByName<QuorateGrainStorageOptions>(name);
        var serializer = options.GrainStorageSerializer
            ?? services.GetKeyedService<IGrainStorageSerializer>(name)
            ?? services.GetRequiredService<IGrainStorageSerializer>();
        return new(
            name, ProviderStore.Create(services, options), serializer,
            services.GetRequiredService<IActivatorProvider>());
    }

    private static ProviderStore CreateStore(IServiceProvider services, string optionsName) =>
        ProviderStore.Create(services, GetOptions(services, optionsName));
}
