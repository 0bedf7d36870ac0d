using Quorate.Cli.Terminal;
using Quorate.Client.Admin;
using Quorate.Server;

namespace Quorate.Cli.Ctl.Cluster;

/// <summary>The feature level in the output of <c>status</c>, and what it means for a rollback.</summary>
internal static class UpgradeReport
{
    private const string Finalized = "finalized";

    /// <summary>Prints a line for each cluster that is being upgraded, from its most up-to-date node.</summary>
    public static void Print(TextWriter output, IReadOnlyList<NodeReport> nodes)
    {
        var clusters = nodes.Select(node => node.Status).OfType<NodeStatus>()
            .Where(status => status.FeatureLevel is not null).GroupBy(status => status.ClusterId);
        foreach (var cluster in clusters)
        {
            var newest = cluster.MaxBy(status =>
                (status.FeatureLevel!.Current, status.FeatureLevel.HeldBy.Count, status.FeatureLevel.Supported))!;
            if (Describe(newest, nodes) is { } upgrade)
            {
                output.WriteLine();
                output.WriteLine($"feature level {newest.FeatureLevel!.Current}: {upgrade}");
            }
        }
    }

    /// <summary>The fields for a node's line in a pipe, each with a leading space. Scripts may wait for them.</summary>
    public static string Fields(NodeStatus status, IReadOnlyList<NodeReport> nodes) =>
        status.FeatureLevel is { } level
            ? $" feature-level={level.Current} upgrade={TablePrinter.Word(StateOf(status, nodes))}"
            : "";

    // An old member does not know that others have been upgraded, so their reports override its "finalized".
    private static string? StateOf(NodeStatus status, IReadOnlyList<NodeReport> nodes) =>
        nodes.Select(node => node.Status).Where(other => other?.ClusterId == status.ClusterId).Prepend(status)
            .Select(other => other?.FeatureLevel).Where(level => level?.Current == status.FeatureLevel!.Current)
            .Select(level => level!.State).FirstOrDefault(state => state != Finalized, Finalized);

    private static string? Describe(NodeStatus status, IReadOnlyList<NodeReport> nodes) => StateOf(status, nodes) switch
    {
        "held" => $"held by {TablePrinter.Printable(string.Join(", ", status.FeatureLevel!.HeldBy))}, so a rollback is "
            + "possible; to finalize, restart without --max-feature-level",
        "pending" => $"rises to {status.FeatureLevel!.Supported} once all members are upgraded and running; until then "
            + "a rollback is possible",
        "mixed" => "the members run different builds, so the upgrade is not complete",
        _ => null,
    };
}
