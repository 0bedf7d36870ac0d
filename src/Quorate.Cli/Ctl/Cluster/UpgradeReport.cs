using Quorate.Cli.Common;
using Quorate.Client.Admin;

namespace Quorate.Cli.Ctl.Cluster;

/// <summary>The feature level in the output of <c>status</c>, and what it means for a rollback.</summary>
internal static class UpgradeReport
{
    /// <summary>Prints a line for each cluster, from its most up-to-date node.</summary>
    public static void Print(TextWriter output, IEnumerable<NodeReport> nodes)
    {
        var clusters = from node in nodes
                       where node.Status?.FeatureLevel is not null
                       group node.Status!.FeatureLevel! by node.Status!.ClusterId;
        foreach (var levels in clusters)
        {
            output.WriteLine();
            output.WriteLine(Describe(levels.MaxBy(level => (level.Current, level.HeldBy.Count, level.Supported))!));
        }
    }

    /// <summary>The fields for a node's line, each with a leading space.</summary>
    public static string Fields(FeatureLevelStatus? level) =>
        level is null ? "" : $" feature-level={level.Current} upgrade={TablePrinter.Word(level.State)}";

    private static string Describe(FeatureLevelStatus level) => $"feature level {level.Current}: " + level.State switch
    {
        "held" => $"held by {TablePrinter.Printable(string.Join(", ", level.HeldBy))}, so a rollback is possible; to "
            + "finalize, restart without --max-feature-level",
        "pending" => $"rises to {level.Supported} once all members are upgraded and running; until then a rollback is "
            + "possible",
        _ => "finalized; releases below this level cannot run",
    };
}
