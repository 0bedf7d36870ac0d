using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Client;
using Quorate.Server;

namespace Quorate.Testing;

/// <summary>Configures a <see cref="TestCluster"/>.</summary>
public sealed record TestClusterOptions
{
    /// <summary>Gets the logger factory of the nodes. By default they log nothing.</summary>
    public ILoggerFactory LoggerFactory { get; init; } = NullLoggerFactory.Instance;

    /// <summary>
    /// Gets a callback that changes a node's options, such as its timeouts and limits, each time it starts. The cluster
    /// sets the name, the URLs, the initial members and the storage.
    /// </summary>
    public Action<EmbeddedNodeOptions>? ConfigureNode { get; init; }

    /// <summary>
    /// Gets how long the cluster waits for its nodes or for a leader before it throws a <see cref="TimeoutException"/>.
    /// </summary>
    /// <value>The default is one minute.</value>
    public TimeSpan WaitTimeout { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Gets the default options of the cluster's clients. Their endpoints are ignored.</summary>
    /// <value>By default, calls are retried for 30 seconds, which outlasts an election on a busy machine.</value>
    public QuorateClientOptions Client { get; init; } = new()
    {
        CallTimeout = TimeSpan.FromSeconds(30),
        LeaderTimeout = TimeSpan.FromSeconds(30),
    };
}
