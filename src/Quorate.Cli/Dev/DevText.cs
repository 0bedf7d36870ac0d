using Quorate.Cli.Common;

namespace Quorate.Cli.Dev;

/// <summary>What is said of the cluster when it begins and when it has ended.</summary>
internal static class DevText
{
    /// <summary>The line before all others.</summary>
    public static string Begins(DevPlan plan) =>
        $"starting {Count(plan.Nodes.Count)} on loopback, data in {plan.Directory}";

    /// <summary>Where to watch the cluster in a browser.</summary>
    public static string Dashboard(string url) => $"dashboard: {url}";

    /// <summary>As in <c>three nodes</c>.</summary>
    public static string Count(int nodes) => nodes == NodeCount.Default ? "three nodes" : Plural.Of(nodes, "node");

    /// <summary>A node that has been started, and the line that starts it alone.</summary>
    public static string Started(DevPlan plan, DevNodePlan node, int? pid, string called) =>
        $"{node.Name}: pid {pid}, clients {node.ClientAddress}, peers {node.PeerAddress}, data {node.Directory}, "
        + $"command: {ShellLine.Of(called, plan.ServeArguments(node))}";

    /// <summary>What to try first.</summary>
    public static IEnumerable<string> ToTry(DevPlan plan, string called = ProgramName.Usual) =>
        plan.LinesToTry(called).Select(line => $"  {line}").Prepend("try:");

    /// <summary>The last line.</summary>
    public static string Ended(DevPlan plan, string called) =>
        $"stopped; to resume with the same data, run: {ShellLine.Of(called, plan.DevArguments)}";
}
