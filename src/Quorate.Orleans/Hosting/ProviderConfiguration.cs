using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Providers;
using Orleans.Storage;
using Quorate.Client;
using Quorate.Orleans;
using static Microsoft.Extensions.DependencyInjection.QuorateClientServiceCollectionExtensions;

[assembly: RegisterProvider("Quorate", "Clustering", "Silo", typeof(ProviderConfiguration.Clustering))]
[assembly: RegisterProvider("Quorate", "Clustering", "Client", typeof(ProviderConfiguration.Clustering))]
[assembly: RegisterProvider("Quorate", "GrainStorage", "Silo", typeof(ProviderConfiguration.GrainStorage))]
[assembly: RegisterProvider("Quorate", "Reminders", "Silo", typeof(ProviderConfiguration.Reminders))]

namespace Quorate.Orleans;

/// <summary>Adds the providers whose configuration section has the <c>ProviderType</c> Quorate.</summary>
internal static class ProviderConfiguration
{
    private static readonly string[] Keys =
        ["ProviderType", "ServiceKey", "ConnectionName", "ConnectionString", "Prefix", "SerializerKey"];

    private static OptionsBuilder<T> Read<T>(
        this OptionsBuilder<T> builder, IConfigurationSection section, IConfiguration root)
        where T : QuorateProviderOptions
    {
        // Reject unknown settings. Otherwise a misspelled one would silently select another cluster or prefix.
        if (section.GetChildren().ExceptBy(Keys, static child => child.Key, StringComparer.OrdinalIgnoreCase)
            .FirstOrDefault() is { } unknown)
        {
            throw new OrleansConfigurationException(
                $"Unknown setting {unknown.Path}. Valid settings are {string.Join(", ", Keys)}.");
        }

        var ownClientKey = AddClient(builder.Services, section, root);
        var serviceKey = section.Find("ServiceKey");
        return builder.Configure<IServiceProvider>((options, services) =>
        {
            var isRegistered = serviceKey is not null
                && services.GetKeyedService<IQuorateClient>(serviceKey) is not null;
            options.ClientKey = isRegistered ? serviceKey : ownClientKey ?? serviceKey;
            options.Prefix = section["Prefix"] ?? options.Prefix;
        });
    }

    // Registers a client for the connection that the section contains or names. Returns the client's service key, or
    // null if there is no such connection. Aspire puts the connection's name in ServiceKey.
    private static string? AddClient(IServiceCollection services, IConfigurationSection section, IConfiguration root)
    {
        if (section.Find("ConnectionString") is { } own)
        {
            var ownPath = $"{section.Path}:ConnectionString";
            AddOnDemand(services, ownPath, (provider, settings) =>
            {
                settings.SetConnectionString(own, ownPath);
                if (settings.Prefix.IsEmpty)
                {
                    var logger = provider.GetRequiredService<ILoggerFactory>().CreateLogger(OrleansLog.Category);
                    PrefixSetting.FindIn(root)?.WarnUnused(logger, $"the client of {section.Path}");
                }
            });
            return ownPath;
        }

        var name = section.Find("ConnectionName") ?? section.Find("ServiceKey");
        if (name is null || !root.HasConnection(name))
        {
            return section.Find("ConnectionName") is null ? null : throw new OrleansConfigurationException(
                $"{section.Path}:ConnectionName is '{name}', but {ConnectionNames.PathOf(name!)} is not set.");
        }

        var path = ConnectionNames.PathOf(name);
        if (services.Any(service => service.ServiceType == typeof(IQuorateClient) && path.Equals(service.ServiceKey)))
        {
            // Reading the connection a second time would apply its sections over its connection string.
            return path;
        }

        AddOnDemand(services, path, (_, settings) => settings.Read(() => root.ReadConnection(name, settings)));
        if (root.FindConnectionString(name) is { } named
            && new QuorateClientSettings { ConnectionString = named.Value }.Prefix.IsEmpty)
        {
            services.AddKeyedSingleton(path, (provider, _) => new NamedConnection(provider, path));
        }

        return path;
    }

    private static string? Find(this IConfiguration configuration, string key) =>
        configuration[key] is { Length: > 0 } value ? value : null;

    internal sealed class Clustering : IProviderBuilder<ISiloBuilder>, IProviderBuilder<IClientBuilder>
    {
        public void Configure(ISiloBuilder builder, string? name, IConfigurationSection section) =>
            ProviderServices.AddMembership(builder.Services).Read(section, builder.Configuration);

        public void Configure(IClientBuilder builder, string? name, IConfigurationSection section) =>
            ProviderServices.AddGateways(builder.Services).Read(section, builder.Configuration);
    }

    internal sealed class GrainStorage : IProviderBuilder<ISiloBuilder>
    {
        public void Configure(ISiloBuilder builder, string? name, IConfigurationSection section)
        {
            var storage = ProviderServices.AddStorage(builder.Services, name!).Read(section, builder.Configuration);
            if (section.Find("SerializerKey") is { } key)
            {
                storage.Configure<IServiceProvider>((options, services) =>
                    options.GrainStorageSerializer = services.GetRequiredKeyedService<IGrainStorageSerializer>(key));
            }
        }
    }

    internal sealed class Reminders : IProviderBuilder<ISiloBuilder>
    {
        public void Configure(ISiloBuilder builder, string? name, IConfigurationSection section) =>
            ProviderServices.AddReminders(builder.Services).Read(section, builder.Configuration);
    }
}
