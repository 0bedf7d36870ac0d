using Quorate.Cli.Errors;
using Quorate.Cli.Network;
using Quorate.Cli.Serve;
using Quorate.Cli.Serve.Settings;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Settings;

/// <summary>Discovery of the initial cluster from DNS SRV records.</summary>
public sealed class SrvStartTests
{
    private const string Peers = "_etcd-server._tcp.example.test";

    [Fact]
    public void Initial_cluster_does_not_depend_on_the_order_of_SRV_records_or_on_the_name_flag()
    {
        using var one = new NameServer(Peers, ("b.example.test", 2), ("localhost", 1));
        using var other = new NameServer(Peers, ("localhost", 1), ("B.example.test", 2));

        var first = Resolve(one, "--name=mine --initial-advertise-peer-urls=http://127.0.0.1:1");
        var second = Resolve(other, "--name=b --initial-advertise-peer-urls=http://b.example.test:2");

        Assert.All([first, second], static settings => Assert.Equal(
            ["b=http://b.example.test:2", "localhost=http://localhost:1"],
            settings.Node.InitialCluster.Select(static line => $"{line.Name}={line.PeerUrls.Single()}")));
        Assert.Equal(("localhost", 1, "b", 0), (first.Name, first.Notes.Count, second.Name, second.Notes.Count));
    }

    [Fact]
    public void Ssl_records_give_https_urls()
    {
        using var dns = new NameServer("_etcd-server-ssl-two._tcp.example.test", ("localhost", 1));

        var settings = Resolve(dns, "--discovery-srv-name=two --initial-advertise-peer-urls=https://127.0.0.1:1");

        Assert.Equal(["https://localhost:1"], Assert.Single(settings.Node.InitialCluster).PeerUrls);
    }

    [Fact]
    public void Member_names_include_the_port_if_several_members_share_a_host()
    {
        using var dns = new NameServer("_etcd-server-two._tcp.example.test", ("localhost", 2380), ("localhost", 1));

        Assert.Equal("localhost:2380", Resolve(dns, "--discovery-srv-name=two").Name);
    }

    [Theory]
    [InlineData(Peers, "--initial-advertise-peer-urls must be exactly one of them")]
    [InlineData("_etcd-server-ssl._tcp.example.test", "list https://localhost:1: --initial-advertise-peer-urls must")]
    [InlineData("other.test", $"DNS has no SRV record {Peers}")]
    public void Node_without_an_SRV_record_fails_instead_of_bootstrapping_its_own_cluster(string known, string expected)
    {
        using var dns = new NameServer(known, ("localhost", 1));

        Assert.Contains(expected, Assert.Throws<CommandException>(() => Resolve(dns, "")).Message);
    }

    [Theory]
    [InlineData("search a.test ns.svc.test.\noptions rotate ndots:5", "etcd", "_etcd-server._tcp.etcd.ns.svc.test")]
    [InlineData("search old.test\ndomain ns.test # ours", "etcd", "_etcd-server._tcp.etcd.ns.test")]
    [InlineData("search ns.test\noptions ndots:5", "example.test", Peers)]
    public void Short_domain_name_is_expanded_with_the_DNS_search_list(string resolvConf, string domain, string record)
    {
        using var dns = new NameServer(record, ("localhost", 1));
        var srv = new SrvDomain(domain, Cluster: null)
        {
            NameServer = dns.EndPoint,
            Resolver = ResolvConf.Parse(resolvConf.Split('\n')),
        };

        Assert.Equal(["http://localhost:1"], srv.Find(SrvDomain.Peers));
    }

    [Theory]
    [InlineData("a.b.c", 2, "a.b.c a.b.c.x a.b.c.y")]
    [InlineData("a.b.c", 3, "a.b.c.x a.b.c.y a.b.c")]
    [InlineData("a.b.c.", 5, "a.b.c.")]
    public void Ndots_option_sets_the_order_of_DNS_lookups(string name, int dots, string expected) => Assert.Equal(
        expected.Split(' '), ResolvConf.Parse(["search x y", $"options ndots:{dots}"]).Candidates(name));

    [Fact]
    public void Name_servers_are_read_from_resolv_conf_in_order() => Assert.Equal(
        ["127.0.0.53", "::1"],
        ResolvConf.Parse(["nameserver 127.0.0.53", "# nameserver 127.0.0.2", "nameserver bad", "nameserver\t::1"])
            .NameServers.Select(static address => address.ToString()));

    private static ServeSettings Resolve(NameServer dns, string line)
    {
        var settings = StartLineRun.Of($"--in-memory --discovery-srv=example.test {line}").Settings;
        return SrvStart.Resolve(
            settings, settings.Discovery! with { NameServer = dns.EndPoint, Resolver = new ResolvConf([]) });
    }
}
