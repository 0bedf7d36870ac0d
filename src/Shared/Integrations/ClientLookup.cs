using Microsoft.Extensions.DependencyInjection;
using Quorate.Client;

namespace Shared;

/// <summary>Finds the client that an integration uses.</summary>
internal static class ClientLookup
{
    /// <summary>Resolves the client with a service key, or the default client if the key is null.</summary>
    public static IQuorateClient GetQuorateClient(this IServiceProvider services, object? key) => key is null
        ? services.GetService<IQuorateClient>() ?? throw new InvalidOperationException(
            "No IQuorateClient is registered. Call AddQuorateClient(\"host:2379\"), or AddQuorateServer() to embed "
            + "a node.")
        : services.GetKeyedService<IQuorateClient>(key) ?? throw new InvalidOperationException(
            $"No IQuorateClient is registered with the key '{key}'. Call AddKeyedQuorateClient, or remove ClientKey.");
}
