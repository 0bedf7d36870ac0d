using Quorate.Cli.Tests.Fakes;
using Quorate.Server;

namespace Quorate.Cli.Tests.Settings;

/// <summary>The command lines of raftdb, hraftd and EASC.</summary>
public sealed class RaftdbLineTests
{
    [Theory]
    [InlineData("-id a -haddr 192.0.2.1:1 d", true)]
    [InlineData("-id a -haddr 192.0.2.1:1 --restrict-admin d", false)]
    [InlineData("--listen-client-urls http://192.0.2.1:1 d", false)]
    [InlineData("--listen-client-urls http://192.0.2.1:1 --compat raftdb", false)]
    public void Cluster_setup_from_remote_hosts_is_allowed_by_default_only_with_raftdb_flags(string line, bool expected)
    {
        var (settings, faults) = StartLineRun.Of(line);

        Assert.Empty(faults);
        Assert.Equal(expected, settings.AllowsRemoteSetup);
    }

    [Fact]
    public void Insecure_admin_and_restrict_admin_settings_cannot_be_combined() => Assert.Equal(
        "QUORATE_INSECURE_ADMIN and --restrict-admin cannot be used together",
        StartLineRun.Of("-id a --restrict-admin d", ("QUORATE_INSECURE_ADMIN", "1")).Fault);

    [Theory]
    [InlineData("-id node01 -haddr h:8091 -raddr r:8089 /var/raftdb")]
    [InlineData("--id node01 --haddr h:8091 --raddr r:8089 /var/raftdb")]
    [InlineData("-id=node01 -haddr=h:8091 --raddr=r:8089 /var/raftdb")]
    public void Raftdb_flags_configure_a_single_node(string line)
    {
        var (settings, faults) = StartLineRun.Of(line);

        Assert.Empty(faults);
        Assert.Equal(
            ("node01", "/var/raftdb", Compat.Raftdb), (settings.Name, settings.DataDirectory, settings.Node.Compat));
        Assert.Equal(["http://h:8091"], settings.Node.ListenClientUrls);
        Assert.Equal(["http://h:8091"], settings.Node.AdvertiseClientUrls);
        Assert.Equal(["http://r:8089"], settings.Node.ListenPeerUrls);
        Assert.Equal(["http://r:8089"], Assert.Single(settings.Node.InitialCluster).PeerUrls);
        Assert.False(
            settings.Node.StartsUnconfigured || settings.ToMemberOptions().NameIsAssumed || settings.Node.InMemory);
    }

    [Fact]
    public void Node_name_defaults_to_the_raft_address_if_only_a_data_directory_is_given()
    {
        var (settings, faults) = StartLineRun.Of("/data");

        Assert.Empty(faults);
        Assert.Equal(("localhost:12000", true), (settings.Name, settings.ToMemberOptions().NameIsAssumed));
        Assert.Equal(["http://localhost:11000"], settings.Node.ListenClientUrls);
        Assert.Equal(["http://localhost:12000"], settings.Node.ListenPeerUrls);
    }

    [Theory]
    [InlineData("-id a -haddr :7150 -raddr :7151 d", "http://[::]:7150", "http://box:7151")]
    [InlineData("-id a -haddr 0.0.0.0:7150 -raddr 0.0.0.0:7151 d", "http://0.0.0.0:7150", "http://box:7151")]
    [InlineData("-id a -haddr [::]:7150 -raddr [::]:7151 d", "http://[::]:7150", "http://box:7151")]
    public void Wildcard_listener_advertises_the_host_name(string line, string clients, string advertised)
    {
        var (settings, faults) = StartLineRun.Of(line);

        Assert.Empty(faults);
        Assert.Equal([clients], settings.Node.ListenClientUrls);
        Assert.Equal(["http://box:7150"], settings.Node.AdvertiseClientUrls);
        Assert.Equal([advertised], settings.Node.AdvertisePeerUrls);
        Assert.True(settings.ToMemberOptions().AdvertisedIsAssumed);
    }

    [Fact]
    public void Wildcard_listener_needs_an_advertised_url_if_there_is_no_host_name()
    {
        var run = StartLineRun.Of("-raddr :7151 d", hostName: null);

        Assert.Contains("--initial-advertise-peer-urls is required", run.Fault, StringComparison.Ordinal);
        Assert.Empty(
            StartLineRun.Of("-raddr :7151 -initial-advertise-peer-urls http://me:7151 d", hostName: null).Faults);
    }

    [Fact]
    public void Raft_address_without_a_host_is_offered_for_joining_with_and_without_the_local_host_name()
    {
        var (settings, _) = StartLineRun.Of("-raddr :7151 -join h:1,:2 d");

        var join = settings.ToServerOptions().Join;

        Assert.Equal(["h:1", ":2"], join.Targets);
        Assert.Equal(["box:7151", ":7151"], join.Addresses);
    }

    [Theory]
    [InlineData("-inmem -id a", true)]
    [InlineData("-inmem -id a d", true)]
    [InlineData("-inmem d", true)]
    [InlineData("-inmem=true d", true)]
    [InlineData("-inmem=false d", false)]
    [InlineData("--inmem d", true)]
    public void In_memory_flag_does_not_consume_the_next_argument(string line, bool inMemory)
    {
        var (settings, faults) = StartLineRun.Of(line);

        Assert.Empty(faults);
        Assert.Equal(inMemory, settings.Node.InMemory);
    }

    [Theory]
    [InlineData("-id a", "the data directory is missing: add it as the last argument, or use -inmem")]
    [InlineData("-id= d", "-id is empty")]
    [InlineData("-haddr nowhere d", "-haddr 'nowhere' is not HOST:PORT or :PORT")]
    [InlineData("-raddr a:b d", "-raddr 'a:b' is not HOST:PORT or :PORT")]
    [InlineData("-raddr a:65536 d", "-raddr 'a:65536' is not HOST:PORT or :PORT")]
    [InlineData("-inmem=perhaps d", "-inmem 'perhaps' is not true or false")]
    [InlineData("-haddr :1 -raddr a:1 d", "-haddr and -raddr both use the port of http://[::]:1")]
    [InlineData("-id a --name b d", "--name and -id are the same setting: use only one")]
    [InlineData("--data-dir e d", "--data-dir and DIR are the same setting: use only one")]
    [InlineData("-haddr a:1 --listen-client-urls http://b:1 d", "--listen-client-urls and -haddr are the same setting")]
    [InlineData("-id a --initial-cluster a=http://a:1 d", "--initial-cluster cannot be used with -id (raftdb")]
    [InlineData("-id a --bootstrap-quorum d", "--bootstrap-quorum cannot be used with -id (raftdb")]
    [InlineData("-id a --raft-dir d", "-id (raftdb, hraftd, EASC) and --raft-dir (Permazen) belong to different")]
    public void An_invalid_command_line_is_reported(string line, string expected) =>
        Assert.Contains(
            StartLineRun.Of(line).Faults, fault => fault.Contains(expected, StringComparison.Ordinal));

    [Fact]
    public void Common_settings_combine_with_raftdb_flags()
    {
        var (settings, faults) = StartLineRun.Of(
            "-id a d --compat none --snapshot-count 7", ("QUORATE_HEARTBEAT_INTERVAL", "50"));

        Assert.Empty(faults);
        Assert.Equal((Compat.None, 7, 50), (
            settings.Node.Compat, settings.Node.SnapshotCount, (int)settings.Node.HeartbeatInterval.TotalMilliseconds));
    }
}
