using Orleans.Providers;
using Quorate.Orleans;

namespace Orleans.Hosting;

/// <summary>Adds Quorate's providers to an Orleans silo.</summary>
/// <remarks>They use the client that <c>AddQuorateClient</c> or <c>AddQuorateServer</c> registers.</remarks>
public static class QuorateSiloBuilderExtensions
{
    /// <summary>Stores the membership table in Quorate.</summary>
    /// <param name="builder">The silo builder.</param>
    /// <param name="configure">Configures the provider.</param>
    /// <returns>The silo builder.</returns>
    public static ISiloBuilder UseQuorateClustering(
        this ISiloBuilder builder, Action<QuorateProviderOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ProviderServices.AddMembership(builder.Services).Configure(options => configure?.Invoke(options));
        return builder;
    }

    /// <summary>Stores grain state in Quorate, as the default storage provider.</summary>
    /// <param name="builder">The silo builder.</param>
    /// <param name="configure">Configures the provider.</param>
    /// <returns>The silo builder.</returns>
    public static ISiloBuilder AddQuorateGrainStorageAsDefault(
        this ISiloBuilder builder, Action<QuorateGrainStorageOptions>? configure = null) =>
        builder.AddQuorateGrainStorage(ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME, configure);

    /// <summary>Stores grain state in Quorate, as a named storage provider.</summary>
    /// <param name="builder">The silo builder.</param>
    /// <param name="name">The name by which grains select the provider. It is part of their keys.</param>
    /// <param name="configure">Configures the provider.</param>
    /// <returns>The silo builder.</returns>
    public static ISiloBuilder AddQuorateGrainStorage(
        this ISiloBuilder builder, string name, Action<QuorateGrainStorageOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        ProviderServices.AddStorage(builder.Services, name).Configure(options => configure?.Invoke(options));
        return builder;
    }

    /// <summary>Enables reminders and stores them in Quorate.</summary>
    /// <param name="builder">The silo builder.</param>
    /// <param name="configure">Configures the provider.</param>
    /// <returns>The silo builder.</returns>
    public static ISiloBuilder UseQuorateReminderService(
        this ISiloBuilder builder, Action<QuorateProviderOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ProviderServices.AddReminders(builder.Services).Configure(options => configure?.Invoke(options));
        return builder;
    }
}
