using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Quorate.Aspire.Hosting;

/// <summary>
/// Derives the state and dashboard URL of an Aspire cluster resource from its nodes, because the cluster has no process
/// of its own.
/// </summary>
internal sealed class ClusterState
{
    private ILogger? _logger;
    private bool _hasStarted;

    public ClusterState() =>
        Supervisor = new((task, error) => _logger?.BackgroundTaskFailed(task, error), static _ => false);

    public Supervisor Supervisor { get; }

    public Task RunAsync(QuorateResource cluster, InitializeResourceEvent context, CancellationToken cancellationToken)
    {
        _logger = new SafeLogger(context.Logger);
        return Supervisor.RunAsync(
            "cluster state", () => FollowNodesAsync(cluster, context, cancellationToken), cancellationToken);
    }

    private async Task FollowNodesAsync(
        QuorateResource cluster, InitializeResourceEvent context, CancellationToken cancellationToken)
    {
        var states = cluster.Nodes.ToDictionary(static IResource (node) => node, static string? (_) => null);
        var clients = context.Services.GetRequiredKeyedService<ClusterClients>(cluster);
        await foreach (var change in context.Notifications.WatchAsync(cancellationToken).ConfigureAwait(false))
        {
            clients.OnChanged(change);
            if (!states.ContainsKey(change.Resource))
            {
                continue;
            }

            states[change.Resource] = change.Snapshot.State?.Text;
            var running = cluster.Nodes.FirstOrDefault(node => states[node] == KnownResourceStates.Running);
            if (running is not null && !_hasStarted)
            {
                _hasStarted = true;
                await context.Eventing
                    .PublishAsync(new ConnectionStringAvailableEvent(cluster, context.Services), cancellationToken)
                    .ConfigureAwait(false);
            }

            await context.Notifications.PublishUpdateAsync(cluster, snapshot => snapshot with
            {
                State = running is not null ? KnownResourceStates.Running
                    : !states.Values.All(KnownResourceStates.TerminalStates.Contains) ? KnownResourceStates.Starting
                    : _hasStarted ? KnownResourceStates.Exited
                    : KnownResourceStates.FailedToStart,
                Urls = running is null ? [] : [DashboardOf(running)],
            }).ConfigureAwait(false);
        }
    }

    private static UrlSnapshot DashboardOf(ExecutableResource node) =>
        new("dashboard", $"{LocalCluster.UrlOf(node, QuorateResource.ClientEndpoint)}/ui/", IsInternal: false)
        {
            DisplayProperties = new("Dashboard"),
        };
}
