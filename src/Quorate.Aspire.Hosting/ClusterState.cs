using Aspire.Hosting.ApplicationModel;

namespace Quorate.Aspire.Hosting;

/// <summary>
/// Derives the state and dashboard URL of an Aspire cluster resource from its nodes, because the cluster has no process
/// of its own.
/// </summary>
internal static class ClusterState
{
    public static async Task FollowNodesAsync(
        QuorateResource cluster, InitializeResourceEvent context, CancellationToken cancellationToken)
    {
        var states = cluster.Nodes.ToDictionary(static IResource (node) => node, static string? (_) => null);
        var hasStarted = false;
        await foreach (var change in context.Notifications.WatchAsync(cancellationToken).ConfigureAwait(false))
        {
            if (!states.ContainsKey(change.Resource))
            {
                continue;
            }

            states[change.Resource] = change.Snapshot.State?.Text;
            var running = cluster.Nodes.FirstOrDefault(node => states[node] == KnownResourceStates.Running);
            if (running is not null && !hasStarted)
            {
                hasStarted = true;
                await context.Eventing
                    .PublishAsync(new ConnectionStringAvailableEvent(cluster, context.Services), cancellationToken)
                    .ConfigureAwait(false);
            }

            await context.Notifications.PublishUpdateAsync(cluster, snapshot => snapshot with
            {
                State = running is not null ? KnownResourceStates.Running
                    : !states.Values.All(KnownResourceStates.TerminalStates.Contains) ? KnownResourceStates.Starting
                    : hasStarted ? KnownResourceStates.Exited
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
