using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;

namespace Quorate.Aspire.Hosting;

/// <summary>A Quorate cluster in an Aspire application. Its nodes are child resources.</summary>
public sealed class QuorateResource : Resource, IResourceWithConnectionString
{
    internal const string ClientEndpoint = "client";
    internal const string PeerEndpoint = "peer";

    internal QuorateResource(string name, IReadOnlyList<ExecutableResource> nodes, ReferenceExpression connectionString)
        : base(name) => (Nodes, ConnectionStringExpression) = (nodes, connectionString);

    /// <summary>Gets the nodes, each with the endpoints <c>client</c> and <c>peer</c>. Empty in publish mode.</summary>
    public IReadOnlyList<ExecutableResource> Nodes { get; }

    /// <summary>Gets the client addresses of all nodes, in the form that <c>AddQuorateClient</c> accepts.</summary>
    public ReferenceExpression ConnectionStringExpression { get; }

    /// <summary>
    /// The assembly to run if nodes are started with <c>dotnet</c>; null if they run the Quorate executable directly.
    /// </summary>
    internal string? AssemblyPath { get; set; }

    /// <summary>The parent of the nodes' data directories, or null for a temporary one.</summary>
    internal string? DataDirectory { get; set; }

    // In publish mode, the addresses are known only as part of the secret connection string.
    IEnumerable<KeyValuePair<string, ReferenceExpression>> IResourceWithConnectionString.GetConnectionProperties()
    {
        if (Nodes is not [var first, ..])
        {
            return [];
        }

        var endpoint = first.GetEndpoint(ClientEndpoint);
        var (host, port) = (endpoint.Property(EndpointProperty.IPV4Host), endpoint.Property(EndpointProperty.Port));
        return
        [
            new("Host", ReferenceExpression.Create($"{host}")),
            new("Port", ReferenceExpression.Create($"{port}")),
            new("Uri", ReferenceExpression.Create($"http://{host}:{port}")),
            new("Endpoints", ConnectionStringExpression),
        ];
    }
}
