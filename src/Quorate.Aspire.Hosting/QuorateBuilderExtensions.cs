using System.Net;
using Aspire.Hosting.ApplicationModel;
using Quorate.Aspire.Hosting;

namespace Aspire.Hosting;

/// <summary>Adds Quorate clusters to an Aspire application.</summary>
public static class QuorateBuilderExtensions
{
    /// <summary>Adds a cluster whose nodes run as local processes and keep their data between runs.</summary>
    /// <remarks>
    /// The data is in <c>.quorate/NAME</c> in the app host's directory. Publishing deploys no nodes: the connection
    /// string becomes the secret parameter <c>NAME-connection-string</c>.
    /// </remarks>
    /// <param name="builder">The application builder.</param>
    /// <param name="name">The name of the resource and of its connection string.</param>
    /// <param name="nodes">The number of nodes: 1, 3 or 5.</param>
    /// <param name="port">
    /// The client port of the first node; the others use the ports after it. By default, Aspire chooses free ports.
    /// </param>
    /// <returns>The cluster's builder, for <c>WithReference</c> and <c>WaitFor</c>.</returns>
    /// <exception cref="ArgumentOutOfRangeException">The number of nodes or the port is invalid.</exception>
    public static IResourceBuilder<QuorateResource> AddQuorate(
        this IDistributedApplicationBuilder builder, [ResourceName] string name, int nodes = 1, int? port = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (nodes is not (1 or 3 or 5))
        {
            throw new ArgumentOutOfRangeException(nameof(nodes), nodes, "The number of nodes must be 1, 3 or 5.");
        }

        if (port is { } first)
        {
            ArgumentOutOfRangeException.ThrowIfNegativeOrZero(first, nameof(port));
            ArgumentOutOfRangeException.ThrowIfGreaterThan(first, IPEndPoint.MaxPort - nodes + 1, nameof(port));
        }

        if (builder.ExecutionContext.IsPublishMode)
        {
            var parameter = builder.AddParameter($"{name}-connection-string", secret: true).Resource;
            return builder.AddResource(new QuorateResource(name, [], ReferenceExpression.Create($"{parameter}")));
        }

        return LocalCluster.Add(builder, name, nodes, port)
            .WithExecutable(Path.Combine(AppContext.BaseDirectory, "quorate-tool", "quorate.dll"))
            .WithDataDirectory(Path.Combine(".quorate", name));
    }

    /// <summary>Keeps the cluster's data in the specified directory, with a subdirectory for each node.</summary>
    /// <param name="builder">The cluster's builder.</param>
    /// <param name="path">The directory. A relative path starts at the app host's directory.</param>
    /// <returns>The cluster's builder.</returns>
    public static IResourceBuilder<QuorateResource> WithDataDirectory(
        this IResourceBuilder<QuorateResource> builder, string path)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        builder.Resource.DataDirectory = Path.GetFullPath(path, builder.ApplicationBuilder.AppHostDirectory);
        return builder;
    }

    /// <summary>Starts an empty cluster, and deletes its data when the app host exits. Use it in tests.</summary>
    /// <param name="builder">The cluster's builder.</param>
    /// <returns>The cluster's builder.</returns>
    public static IResourceBuilder<QuorateResource> WithTemporaryData(this IResourceBuilder<QuorateResource> builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Resource.DataDirectory = null;
        return builder;
    }

    /// <summary>Runs another build of Quorate than the one in this package.</summary>
    /// <param name="builder">The cluster's builder.</param>
    /// <param name="path">
    /// A command on PATH, or the path of an executable or of <c>quorate.dll</c>. A relative path starts at the app
    /// host's directory.
    /// </param>
    /// <returns>The cluster's builder.</returns>
    public static IResourceBuilder<QuorateResource> WithExecutable(
        this IResourceBuilder<QuorateResource> builder, string path)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        var fullPath = Path.GetFullPath(path, builder.ApplicationBuilder.AppHostDirectory);
        var isAssembly = path.EndsWith(".dll", StringComparison.OrdinalIgnoreCase);
        var command = isAssembly ? "dotnet" : Path.GetFileName(path) == path ? path : fullPath;
        builder.Resource.AssemblyPath = isAssembly ? fullPath : null;
        return builder.ConfigureNodes(node => node.WithCommand(command));
    }

    /// <summary>Configures every node, for example with more flags of <c>quorate serve</c>.</summary>
    /// <param name="builder">The cluster's builder.</param>
    /// <param name="configure">Called once for each node.</param>
    /// <returns>The cluster's builder.</returns>
    public static IResourceBuilder<QuorateResource> ConfigureNodes(
        this IResourceBuilder<QuorateResource> builder, Action<IResourceBuilder<ExecutableResource>> configure)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(configure);
        foreach (var node in builder.Resource.Nodes)
        {
            configure(builder.ApplicationBuilder.CreateResourceBuilder(node));
        }

        return builder;
    }
}
