using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Quorate.Client;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers <see cref="IQuorateClient"/> as a singleton, which the container disposes.</summary>
/// <remarks>
/// An existing registration is kept. Repeated calls apply their settings in order, and the host validates the result
/// at startup. The settings of a keyed client are the named options with its key.
/// </remarks>
public static class QuorateClientServiceCollectionExtensions
{
    /// <summary>Registers the default client.</summary>
    /// <param name="services">The service collection.</param>
    /// <param name="connectionString">
    /// The endpoints and optional settings, such as <c>host1:2379,host2:2379;User=app;Password=secret</c>.
    /// </param>
    /// <returns>The service collection.</returns>
    public static IServiceCollection AddQuorateClient(
        this IServiceCollection services, string connectionString) =>
        Add(services, name: null, Use(connectionString));

    /// <summary>Registers the default client.</summary>
    /// <param name="services">The service collection.</param>
    /// <param name="configuration">
    /// A section with the properties of <see cref="QuorateClientSettings"/>, or whose value is a connection string.
    /// </param>
    /// <returns>The service collection.</returns>
    public static IServiceCollection AddQuorateClient(
        this IServiceCollection services, IConfiguration configuration) =>
        Add(services, name: null, Use(configuration));

    /// <summary>Registers the default client.</summary>
    /// <param name="services">The service collection.</param>
    /// <param name="configure">Configures the client.</param>
    /// <returns>The service collection.</returns>
    public static IServiceCollection AddQuorateClient(
        this IServiceCollection services, Action<QuorateClientSettings> configure) =>
        Add(services, name: null, Use(configure));

    /// <summary>Registers the default client.</summary>
    /// <param name="services">The service collection.</param>
    /// <param name="configure">Configures the client, using other services.</param>
    /// <returns>The service collection.</returns>
    public static IServiceCollection AddQuorateClient(
        this IServiceCollection services, Action<IServiceProvider, QuorateClientSettings> configure) =>
        Add(services, name: null, configure);

    /// <summary>Registers a keyed client, for example for a second cluster.</summary>
    /// <param name="services">The service collection.</param>
    /// <param name="name">The service key.</param>
    /// <param name="connectionString">
    /// The endpoints and optional settings, such as <c>host1:2379,host2:2379;User=app;Password=secret</c>.
    /// </param>
    /// <returns>The service collection.</returns>
    public static IServiceCollection AddKeyedQuorateClient(
        this IServiceCollection services, string name, string connectionString) =>
        Add(services, CheckName(name), Use(connectionString));

    /// <summary>Registers a keyed client, for example for a second cluster.</summary>
    /// <param name="services">The service collection.</param>
    /// <param name="name">The service key.</param>
    /// <param name="configuration">
    /// A section with the properties of <see cref="QuorateClientSettings"/>, or whose value is a connection string.
    /// </param>
    /// <returns>The service collection.</returns>
    public static IServiceCollection AddKeyedQuorateClient(
        this IServiceCollection services, string name, IConfiguration configuration) =>
        Add(services, CheckName(name), Use(configuration));

    /// <summary>Registers a keyed client, for example for a second cluster.</summary>
    /// <param name="services">The service collection.</param>
    /// <param name="name">The service key.</param>
    /// <param name="configure">Configures the client.</param>
    /// <returns>The service collection.</returns>
    public static IServiceCollection AddKeyedQuorateClient(
        this IServiceCollection services, string name, Action<QuorateClientSettings> configure) =>
        Add(services, CheckName(name), Use(configure));

    /// <summary>Registers a keyed client, for example for a second cluster.</summary>
    /// <param name="services">The service collection.</param>
    /// <param name="name">The service key.</param>
    /// <param name="configure">Configures the client, using other services.</param>
    /// <returns>The service collection.</returns>
    public static IServiceCollection AddKeyedQuorateClient(
        this IServiceCollection services, string name, Action<IServiceProvider, QuorateClientSettings> configure) =>
        Add(services, CheckName(name), configure);

    /// <summary>Registers a client that is not created until an integration needs it.</summary>
    internal static void AddOnDemand(
        IServiceCollection services, string? name, Action<IServiceProvider, QuorateClientSettings> configure)
    {
        services.AddOptions<QuorateClientSettings>(name)
            .Configure<IServiceProvider>((settings, provider) => configure(provider, settings))
            .ValidateOnStart();
        services.TryAddEnumerable(
            ServiceDescriptor.Singleton<IValidateOptions<QuorateClientSettings>, SettingsValidator>());
        services.TryAdd(name is null
            ? ServiceDescriptor.Singleton(Create)
            : ServiceDescriptor.KeyedSingleton(name, (provider, _) => Create(provider)));

        IQuorateClient Create(IServiceProvider provider) =>
            new QuorateClient(provider, SettingsOf(provider, name).ToOptions());
    }

    private static IServiceCollection Add(
        IServiceCollection services, string? name, Action<IServiceProvider, QuorateClientSettings> configure)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(configure);
        AddOnDemand(services, name, configure);
        PrefixCheck.Add(services, name, provider => SettingsOf(provider, name).PrefixSetting);
        return services;
    }

    private static QuorateClientSettings SettingsOf(IServiceProvider services, string? name) =>
        services.GetRequiredService<IOptionsMonitor<QuorateClientSettings>>().Get(name);

    private static string CheckName(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return name;
    }

    private static Action<IServiceProvider, QuorateClientSettings> Use(string connectionString)
    {
        ArgumentNullException.ThrowIfNull(connectionString);
        return (_, settings) => settings.ConnectionString = connectionString;
    }

    private static Action<IServiceProvider, QuorateClientSettings> Use(IConfiguration configuration)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        return (_, settings) => settings.Read(() => SettingsReader.Read(configuration, settings));
    }

    private static Action<IServiceProvider, QuorateClientSettings> Use(Action<QuorateClientSettings> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        return (_, settings) => configure(settings);
    }

    private sealed class SettingsValidator : IValidateOptions<QuorateClientSettings>
    {
        public ValidateOptionsResult Validate(string? name, QuorateClientSettings options)
        {
            try
            {
                options.ToOptions();
                return ValidateOptionsResult.Success;
            }
            catch (ArgumentException error)
            {
                var client = string.IsNullOrEmpty(name) ? "" : $" '{name}'";
                return ValidateOptionsResult.Fail($"Invalid settings for the Quorate client{client}: {error.Message}");
            }
        }
    }
}
