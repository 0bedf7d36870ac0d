using Quorate.Orleans;

namespace Orleans.Hosting;

/// <summary>Adds Quorate's providers to an Orleans client.</summary>
/// <remarks>They use the client that <c>AddQuorateClient</c> or <c>AddQuorateServer</c> registers.</remarks>
public static class QuorateClientBuilderExtensions
{
    /// <summary>Finds gateways in Quorate. Use the prefix, service ID and cluster ID of the silos.</summary>
    /// <param name="builder">The client builder.</param>
    /// <param name="configure">Configures the provider.</param>
    /// <returns>The client builder.</returns>
    public static IClientBuilder UseQuorateClustering(
        this IClientBuilder builder, Action<QuorateProviderOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ProviderServices.AddGateways(builder.Services).Configure(options => configure?.Invoke(options));
        return builder;
    }
}
