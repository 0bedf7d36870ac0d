using System.Collections.Concurrent;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.Hosting;

namespace Quorate.Aspire.Hosting;

/// <summary>
/// Stops the processes that use a cluster before the app host stops its nodes. Aspire stops everything at once, so a
/// process could not save its state, release its locks or leave an Orleans cluster.
/// </summary>
internal sealed class ClusterClients(QuorateResource cluster, ResourceCommandService commands) : IHostedLifecycleService
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(10);

    // Each replica has its own id.
    private readonly ConcurrentDictionary<string, bool> _isRunning = new(StringComparer.Ordinal);

    public void OnChanged(ResourceEvent change)
    {
        // A persistent process outlives the app host. Its annotation is an experimental type, so only its name is used.
        if (change.Resource is ProjectResource or ExecutableResource && change.Resource.Annotations.Any(UsesCluster)
            && !change.Resource.Annotations.Any(static other => other.GetType().Name == "PersistenceAnnotation"))
        {
            _isRunning[change.ResourceId] = change.Snapshot.State?.Text == KnownResourceStates.Running;
        }
    }

    // The host calls this before it stops any service. If a process does not stop, Aspire ends it with the nodes.
    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(StopTimeout);
        Task stopped = Task.WhenAll(
            from client in _isRunning
            where client.Value
            select commands.ExecuteCommandAsync(client.Key, KnownResourceCommands.StopCommand, limit.Token));
        await stopped.WaitAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private bool UsesCluster(IResourceAnnotation annotation) => annotation switch
    {
        WaitAnnotation wait => wait.Resource == cluster,
        ResourceRelationshipAnnotation { Type: "Reference" } reference => reference.Resource == cluster,
        _ => false,
    };
}
