using Microsoft.Extensions.DependencyInjection;
using Quorate.Client;
using Quorate.Server;

namespace Microsoft.Extensions.Hosting;

/// <summary>Embeds a Quorate node in an application.</summary>
public static class QuorateServerHostBuilderExtensions
{
    /// <summary>
    /// Adds a node that is configured by the <c>Quorate</c> section and runs with the host, on its own ports. It also
    /// adds the node's health check, and an <see cref="IQuorateClient"/> that calls the node in process.
    /// </summary>
    /// <typeparam name="TBuilder">The type of the application builder.</typeparam>
    /// <param name="builder">The application builder.</param>
    /// <param name="configure">Changes the options after they have been bound.</param>
    /// <returns>The application builder.</returns>
    public static TBuilder AddQuorateServer<TBuilder>(
        this TBuilder builder, Action<EmbeddedNodeOptions>? configure = null)
        where TBuilder : IHostApplicationBuilder
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddQuorateServer(configure ?? (static _ => { }));
        return builder;
    }

    /// <summary>
    /// Starts the node before the host starts, so that startup code can use it, for example to load configuration. It
    /// does not wait for a leader. The node still stops with the host.
    /// </summary>
    /// <param name="host">An application to which a node has been added.</param>
    /// <param name="cancellationToken">A token that cancels startup.</param>
    /// <returns>The container's client.</returns>
    /// <exception cref="InvalidOperationException"><c>AddQuorateServer</c> has not been called.</exception>
    public static async Task<IQuorateClient> StartQuorateServerAsync(
        this IHost host, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(host);
        await EmbeddedNode.In(host.Services).StartAsync(cancellationToken).ConfigureAwait(false);
        return host.Services.GetRequiredService<IQuorateClient>();
    }
}
