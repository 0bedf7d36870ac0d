using Quorate.Cli.Dev;
using Quorate.Cli.Text;

namespace Quorate.Cli.Tests.Dev;

public sealed class DevPlanTests
{
    [Fact]
    public void Default_ports_match_the_local_cluster_of_etcd()
    {
        var plan = new DevPlan("/d", portBase: null);

        Assert.Equal(["n1", "n2", "n3"], plan.Nodes.Select(node => node.Name));
        Assert.Equal([2379, 22379, 32379], plan.Nodes.Select(node => node.ClientPort));
        Assert.Equal([2380, 22380, 32380], plan.Nodes.Select(node => node.PeerPort));
        Assert.Equal(Path.Combine("/d", "n2"), plan.Nodes[1].Directory);
    }

    [Fact]
    public void Port_base_shifts_all_ports()
    {
        var plan = new DevPlan("/d", portBase: 7000);

        Assert.Equal([7000, 7010, 7020], plan.Nodes.Select(node => node.ClientPort));
        Assert.Equal([7001, 7011, 7021], plan.Nodes.Select(node => node.PeerPort));
        Assert.Equal(["dev", "--data-dir", "/d", "--port-base", "7000"], plan.DevArguments);
    }

    [Fact]
    public void Highest_port_base_gives_only_valid_ports() =>
        Assert.Equal(ushort.MaxValue, new DevPlan("/d", DevPlan.PortBaseMax).Nodes[^1].PeerPort);

    [Fact]
    public void Each_node_is_started_with_the_full_initial_cluster()
    {
        var plan = new DevPlan("/d", portBase: null);

        var arguments = string.Join(' ', plan.ServeArguments(plan.Nodes[1]));

        Assert.StartsWith("serve --name n2 --data-dir", arguments);
        Assert.Contains("--listen-client-urls http://127.0.0.1:22379", arguments);
        Assert.Contains("--listen-peer-urls http://127.0.0.1:22380", arguments);
        Assert.EndsWith(
            "n1=http://127.0.0.1:2380,n2=http://127.0.0.1:22380,n3=http://127.0.0.1:32380", arguments);
    }

    [Fact]
    public void Printed_command_line_is_quoted_for_the_shell()
    {
        Assert.Equal(
            OperatingSystem.IsWindows() ? "./quorate serve \"a b\" \"it's\"" : "./quorate serve 'a b' 'it'\\''s'",
            ShellLine.Of("./quorate", ["serve", "a b", "it's"]));
    }
}
