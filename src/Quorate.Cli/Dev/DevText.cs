using Quorate.Cli.Common;

namespace Quorate.Cli.Dev;

/// <summary>The messages that <c>quorate dev</c> prints at startup and shutdown.</summary>
internal static class DevText
{
    /// <summary>The first line of output.</summary>
    public static string Begins(DevPlan plan) =>
        $"starting {Count(plan.Nodes.Count)} on loopback, data in {plan.Directory}";

    /// <summary>Where to watch the cluster in a browser.</summary>
    public static string Dashboard(string url) => $"dashboard: {url}";

    /// <summary>Formats a node count, such as <c>three nodes</c>.</summary>
    public static string Count(int nodes) => nodes == NodeCount.Default ? "three nodes" : Plural.Of(nodes, "node");

    /// <summary>Describes a started node, including the command that starts it manually.</summary>
    public static string Started(DevPlan plan, DevNodePlan node, int? pid, string called) =>
        $"{node.Name}: pid {pid}, clients {node.ClientAddress}, peers {node.PeerAddress}, data {node.Directory}, "
        + $"command: {ShellLine.Of(called, plan.ServeArguments(node))}";

    /// <summary>The example commands.</summary>
    public static IEnumerable<string> ToTry(DevPlan plan, string called = ProgramName.Usual) =>
        plan.LinesToTry(called).Select(line => $"  {line}").Prepend("try:");

    /// <summary>The last line of output, which explains how to resume.</summary>
    public static string Ended(DevPlan plan, string called) =>
        $"stopped; to resume with the same data, run: {ShellLine.Of(called, plan.DevArguments)}";
}
