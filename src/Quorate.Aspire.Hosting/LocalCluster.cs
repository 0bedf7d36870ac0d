using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using static Quorate.Aspire.Hosting.QuorateResource;

namespace Quorate.Aspire.Hosting;

/// <summary>Adds the resources of a cluster that runs on the loopback address.</summary>
internal static class LocalCluster
{
    public static IResourceBuilder<QuorateResource> Add(
        IDistributedApplicationBuilder builder, string name, int count, int? port)
    {
        var nodes = Enumerable.Range(0, count).Select(i => AddNode(builder, $"{name}-n{i + 1}", port + i)).ToArray();
        var cluster = new QuorateResource(name, nodes, BuildConnectionString(nodes));

        // Register ClusterData, which owns the nodes' data directories, so that the DI container disposes it. Create it
        // before the nodes start, so that the app host fails to start if a directory is unusable.
        builder.Services.AddKeyedSingleton(cluster, (_, _) => new ClusterData(cluster));
        ClusterData? data = null;
        builder.Eventing.Subscribe<BeforeStartEvent>((start, _) =>
        {
            data = start.Services.GetRequiredKeyedService<ClusterData>(cluster);
            return Task.CompletedTask;
        });

        foreach (var (index, node) in nodes.Index())
        {
            builder.CreateResourceBuilder(node)
                .WithParentRelationship(cluster)
                .WithReadinessCheck([node])
                .WithArgs(context => BuildArguments(cluster, index, data!).ForEach(context.Args.Add));
        }

        builder.Services
            .AddKeyedSingleton(cluster, (services, _) =>
                new ClusterClients(cluster, services.GetRequiredService<ResourceCommandService>()))
            .AddSingleton<IHostedService>(services => services.GetRequiredKeyedService<ClusterClients>(cluster));

        var state = new ClusterState();
        return builder.AddResource(cluster)
            .WithInitialState(new() { ResourceType = "Quorate", State = KnownResourceStates.Starting, Properties = [] })
            .WithIconName("Database")
            .WithReadinessCheck(nodes, state.Supervisor)
            .OnInitializeResource(state.RunAsync);
    }

    /// <summary>The URL that a node listens on. Aspire must have allocated the port.</summary>
    public static string UrlOf(ExecutableResource node, string endpoint) =>
        $"http://127.0.0.1:{node.GetEndpoint(endpoint).Port}";

    // The endpoints bypass Aspire's proxy, which would accept connections for a stopped node and so delay the failover
    // of clients and peers.
    private static ExecutableResource AddNode(IDistributedApplicationBuilder builder, string name, int? port) => builder
        .AddExecutable(name, "quorate", builder.AppHostDirectory)
        .WithHttpEndpoint(port, name: ClientEndpoint, isProxied: false)
        .WithEndpoint(name: PeerEndpoint, scheme: "tcp", isProxied: false)
        .WithUrlForEndpoint(ClientEndpoint, _ => new() { Url = "/ui/", DisplayText = "Dashboard" })
        .WithUrlForEndpoint(PeerEndpoint, url => url.DisplayLocation = UrlDisplayLocation.DetailsOnly)
        .Resource;

    private static IResourceBuilder<T> WithReadinessCheck<T>(
        this IResourceBuilder<T> builder, ExecutableResource[] nodes, Supervisor? supervisor = null)
        where T : IResource
    {
        var key = $"{builder.Resource.Name}_ready";
        builder.ApplicationBuilder.Services.AddHealthChecks().AddCheck(key, new ReadinessCheck(nodes, supervisor));
        return builder.WithHealthCheck(key);
    }

    private static ReferenceExpression BuildConnectionString(ExecutableResource[] nodes)
    {
        var addresses = new ReferenceExpressionBuilder();
        foreach (var client in nodes.Select(static node => node.GetEndpoint(ClientEndpoint)))
        {
            addresses.AppendLiteral(addresses.IsEmpty ? "" : ",");
            addresses.Append($"{client.Property(EndpointProperty.IPV4Host)}:{client.Property(EndpointProperty.Port)}");
        }

        return addresses.Build();
    }

    private static List<string> BuildArguments(QuorateResource cluster, int index, ClusterData data) =>
    [
        .. cluster.AssemblyPath is { } assembly ? [assembly] : Array.Empty<string>(),
        "serve",
        "--name", $"n{index + 1}",
        "--data-dir", data.DirectoryOf(index),
        "--listen-client-urls", UrlOf(cluster.Nodes[index], ClientEndpoint),
        "--listen-peer-urls", UrlOf(cluster.Nodes[index], PeerEndpoint),

        // Ports change between runs. Nodes that already have data use this list to find each other again.
        "--initial-cluster",
        string.Join(',', cluster.Nodes.Select(static (node, i) => $"n{i + 1}={UrlOf(node, PeerEndpoint)}")),

        // Aspire shows every line on standard error as a failure.
        "--log-stdout",
    ];
}
