using Microsoft.Extensions.Logging;
using Quorate.Cli.Tests.Fakes;
using Quorate.Node;
using Quorate.Server;

namespace Quorate.Cli.Tests.Settings;

/// <summary>Tests the etcd-style flags of <c>quorate serve</c>, and the behavior common to all flag styles.</summary>
public sealed class ServeSettingsTests
{
    [Fact]
    public void Without_settings_a_node_is_a_cluster_of_one_on_loopback()
    {
        var (settings, faults) = StartLineRun.Of("");

        Assert.Empty(faults);
        Assert.Equal(("default", "default.quorate"), (settings.Name, settings.DataDirectory));
        Assert.Equal(["http://127.0.0.1:2379"], settings.Node.ListenClientUrls);
        Assert.Equal(["http://127.0.0.1:2379"], settings.Node.AdvertiseClientUrls);
        Assert.Equal(["http://127.0.0.1:2380"], settings.Node.ListenPeerUrls);
        var self = Assert.Single(settings.Node.InitialCluster);
        Assert.Equal("default", self.Name);
        Assert.Equal(["http://127.0.0.1:2380"], self.PeerUrls);
        Assert.Equal(TimeSpan.FromMilliseconds(100), settings.Node.HeartbeatInterval);
        Assert.Equal(TimeSpan.FromMilliseconds(1000), settings.Node.ElectionTimeout);
        Assert.Null(settings.Node.ElectionTimeoutMax);
        Assert.Equal((100_000, Compat.None), (settings.Node.SnapshotCount, settings.Node.Compat));
        Assert.False(settings.Node.StartsUnconfigured || settings.Node.BootstrapQuorum || settings.Node.InsecureAdmin);
        Assert.False(
            settings.Node.InMemory || settings.KeepsClientPort || settings.ToMemberOptions().AdvertisedIsAssumed);
        Assert.True(settings.ToMemberOptions().NameIsAssumed);
        Assert.Empty(settings.Node.Join.Targets);
    }

    [Theory]
    [InlineData("", 2L << 30, 3600, 0)]
    [InlineData("--quota-backend-bytes 0 --auto-compaction-retention 0", 2L << 30, null, 0)]
    [InlineData("--quota-backend-bytes=-1 --auto-compaction-retention 72", null, 72 * 3600, 0)]
    [InlineData("--quota-backend-bytes 8589934592 --auto-compaction-retention 1h30m", 8589934592, 5400, 0)]
    [InlineData("--auto-compaction-mode periodic --auto-compaction-retention 5m", 2L << 30, 300, 0)]
    [InlineData("--auto-compaction-mode revision --auto-compaction-retention 1000", 2L << 30, null, 1000)]
    [InlineData("--auto-compaction-mode=revision --auto-compaction-retention=0", 2L << 30, null, 0)]
    public void Etcd_flags_set_the_quota_and_auto_compaction(string line, long? quota, int? seconds, long revisions)
    {
        var (settings, faults) = StartLineRun.Of(line);

        Assert.Empty(faults);
        Assert.Equal(quota, settings.Node.QuotaBytes);
        Assert.Equal(
            new HistoryKept(seconds is { } said ? TimeSpan.FromSeconds(said) : null, revisions), settings.Node.History);
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("--quota-backend-bytes 0", true)]
    [InlineData("--quota-backend-bytes 2GiB", false)]
    [InlineData("--quota-backend-bytes=-1", false)]
    public void Default_quota_applies_if_the_quota_flag_is_missing_or_zero(string line, bool isDefault) =>
        Assert.Equal(isDefault, StartLineRun.Of(line).Settings.HasDefaultQuota);

    [Theory]
    [InlineData("", 8 << 20, 128 << 20)]
    [InlineData("--value-cache-bytes 1GiB --snapshot-send-rate 5MB", 1 << 30, 5_000_000)]
    [InlineData("--value-cache-bytes 0 --snapshot-send-rate 0", 0, long.MaxValue)]
    public void Value_cache_size_and_snapshot_send_rate_flags_set_the_member_options(string line, long cache, long rate)
    {
        var member = StartLineRun.Of(line).Settings.ToMemberOptions();

        Assert.Equal((cache, rate), (member.ValueCacheBytes, member.SnapshotSendBytesPerSecond));
        Assert.Empty(member.Validate());
    }

    [Theory]
    [InlineData("--name n1", 1L << 30)]
    [InlineData("--disk-reserve-bytes 0", 0)]
    public void Disk_reserve_can_be_disabled(string line, long bytes) =>
        Assert.Equal(bytes, StartLineRun.Of(line).Settings.Node.DiskReserveBytes);

    [Theory]
    [InlineData("--disk-reserve-bytes 5%", "--disk-reserve-bytes '5%' is not a number of bytes")]
    [InlineData("--snapshot-send-rate=-1", "--snapshot-send-rate '-1' is not a number of bytes")]
    [InlineData("--quota-backend-bytes 2XB", "--quota-backend-bytes '2XB' is not a number of bytes")]
    [InlineData("--auto-compaction-retention soon", "'soon' is not a duration such as 30m or 7d, or a number")]
    [InlineData(
        "--auto-compaction-mode revision --auto-compaction-retention 5x", "'5x' is not a number of revisions")]
    public void Invalid_store_limits_are_rejected(string line, string expected) =>
        Assert.Contains(expected, StartLineRun.Of(line).Fault, StringComparison.Ordinal);

    [Fact]
    public void Etcd_flags_set_the_client_limits()
    {
        var (settings, faults) = StartLineRun.Of(
            "--max-request-bytes 2097152 --max-txn-ops=1000 --max-concurrent-streams 4294967295 "
            + "--grpc-keepalive-interval 0s --grpc-keepalive-timeout 1m5s --watch-progress-notify-interval=5s");
        var (old, _) = StartLineRun.Of("--experimental-watch-progress-notify-interval 5ms");

        Assert.Empty(faults);
        Assert.Equal(
            new ClientLimits
            {
                RequestBytes = 2_097_152,
                TxnOperations = 1000,
                ConcurrentStreams = int.MaxValue,
                KeepAliveInterval = TimeSpan.MaxValue,
                KeepAliveTimeout = TimeSpan.FromSeconds(65),
                WatchProgressInterval = TimeSpan.FromSeconds(5),
            },
            settings.Node.Limits);
        Assert.Equal(TimeSpan.FromMilliseconds(100), old.Node.Limits.WatchProgressInterval);
        Assert.Empty(old.Unused);
        Assert.Equal(new ClientLimits(), StartLineRun.Of("").Settings.Node.Limits);
    }

    [Theory]
    [InlineData("--max-txn-ops many", "--max-txn-ops 'many' is not a number from 1 to 4294967295")]
    [InlineData("--memory-budget-bytes 1MiB", "--memory-budget-bytes must be at least 33554432")]
    [InlineData("--grpc-keepalive-interval 7", "--grpc-keepalive-interval '7' is not a duration with a unit")]
    public void Invalid_client_limits_are_rejected(string line, string expected) =>
        Assert.Contains(expected, StartLineRun.Of(line).Fault, StringComparison.Ordinal);

    [Fact]
    public void Flags_override_quorate_variables_which_override_etcd_variables()
    {
        var (settings, faults) = StartLineRun.Of(
            "--name flag",
            ("QUORATE_NAME", "ours"), ("ETCD_NAME", "theirs"), ("QUORATE_DATA_DIR", "/ours"),
            ("ETCD_DATA_DIR", "/theirs"), ("ETCD_SNAPSHOT_COUNT", "7"), ("ETCD_LOG_LEVEL", "debug"),
            ("QUORATE_HEARTBEAT_INTERVAL", ""));

        Assert.Empty(faults);
        Assert.Equal(("flag", "/ours", 7), (settings.Name, settings.DataDirectory, settings.Node.SnapshotCount));
        Assert.Equal(LogLevel.Debug, settings.LogLevel);
        Assert.False(settings.ToMemberOptions().NameIsAssumed);
    }

    [Fact]
    public void Initial_cluster_supplies_the_peer_address()
    {
        var (settings, faults) = StartLineRun.Of(
            "--name n2 --initial-cluster-state existing --initial-cluster "
            + "n1=http://127.0.0.1:2380,n2=http://127.0.0.1:22380/,n1=http://[::1]:2380");

        Assert.Empty(faults);
        Assert.Equal(["http://127.0.0.1:22380"], settings.Node.AdvertisePeerUrls);
        Assert.Equal(["http://127.0.0.1:2380", "http://[::1]:2380"], settings.Node.InitialCluster[0].PeerUrls);
        Assert.True(settings.Node.StartsUnconfigured);
    }

    [Theory]
    [InlineData("--heartbeat-interval=abc", "--heartbeat-interval 'abc' is not a duration")]
    [InlineData("--election-timeout=0", "'0' is not a duration")]
    [InlineData("--election-timeout=100", "(100 ms) must be more than --heartbeat-interval (100 ms)")]
    [InlineData("--election-timeout-max=900", "(900 ms) must be at least --election-timeout (1000 ms)")]
    [InlineData("--snapshot-count -1", "--snapshot-count '-1'")]
    [InlineData("--listen-client-urls=foo", "'foo' is not a valid URL")]
    [InlineData("--listen-client-urls=,", "lists no URL")]
    [InlineData("--listen-client-urls=ftp://127.0.0.1:2379", "must start with http://, https://")]
    [InlineData("--listen-client-urls=http://127.0.0.1", "must end with a port")]
    [InlineData("--initial-advertise-peer-urls=http://0.0.0.0:2380 --join=a:1", "not http://0.0.0.0:2380")]
    [InlineData("--initial-cluster=n1=http://127.0.0.1:2380", "does not list this node ('default'")]
    [InlineData("--initial-cluster=default=http://שרת1.invalid:2380", "nor a valid DNS name")]
    [InlineData("--initial-advertise-peer-urls=http://שרת1.invalid:2380", "nor a valid DNS name")]
    [InlineData("--advertise-client-urls=http://שרת1.invalid:2379", "nor a valid DNS name")]
    [InlineData("--join=שרת1.invalid:2379", "is not HOST:PORT or :PORT")]
    [InlineData("--initial-cluster=default", "'default' is not NAME=URL")]
    [InlineData("--initial-cluster=default=http://a:1,x=http://a:1", "lists http://a:1 twice")]
    [InlineData("--initial-cluster-state=old", "'old' is not one of new, existing")]
    [InlineData("--bootstrap-quorum=maybe", "'maybe' is not true or false")]
    [InlineData("--bootstrap=maybe", "--bootstrap 'maybe' is not one of auto, never")]
    [InlineData("--listen-peer-urls=http://127.0.0.1:2379", "both use the port of http://127.0.0.1:2379")]
    [InlineData("--compat=zookeeper", "'zookeeper' is not one of none, raftdb, balsa")]
    [InlineData("--join=nowhere", "--join 'nowhere' is not HOST:PORT or :PORT")]
    [InlineData("--join=,", "--join lists no address")]
    [InlineData("--join=a:1 --initial-cluster=default=http://127.0.0.1:2380", "cannot be used together")]
    [InlineData("--log-level=loud", "'loud' is not one of")]
    [InlineData("--log-format=xml", "'xml' is not one of simple, json, console")]
    [InlineData("--config-file=/no/such/file", "the config file cannot be read")]
    public void A_bad_setting_is_named_with_its_source(string line, string expected) =>
        Assert.Contains(
            StartLineRun.Of(line).Faults, fault => fault.Contains(expected, StringComparison.Ordinal));

    [Fact]
    public void All_bad_settings_are_named_at_once() =>
        Assert.Equal(
            3,
            StartLineRun.Of("--heartbeat-interval=x --listen-peer-urls=z", ("ETCD_LOG_LEVEL", "y")).Faults.Count);

    [Fact]
    public void Initial_cluster_and_advertised_address_must_agree() =>
        Assert.Contains(
            "--initial-cluster has http://127.0.0.1:1 for 'default'",
            StartLineRun.Of(
                "--initial-cluster=default=http://127.0.0.1:1 --initial-advertise-peer-urls=http://127.0.0.1:2").Fault);

    [Theory]
    [InlineData("", false)]
    [InlineData("--bootstrap=never", true)]
    [InlineData("--initial-cluster-state=existing", true)]
    [InlineData("--initial-cluster-state=existing --bootstrap=auto", false)]
    [InlineData("--join=:2379", true)]
    [InlineData("--join=:2379 --bootstrap=auto", false)]
    [InlineData("-id a DIR", false)]
    [InlineData("-id a -join b:1 DIR", true)]
    [InlineData("-id a -bootstrap never DIR", true)]
    [InlineData("--raft-dir d --raft-identity a", true)]
    [InlineData("--raft-dir d --raft-identity a --bootstrap auto", false)]
    public void Flags_determine_whether_a_new_node_bootstraps_a_cluster_or_waits_to_be_added(string line, bool waits)
    {
        var (settings, faults) = StartLineRun.Of(line);

        Assert.Empty(faults);
        Assert.Equal(waits, settings.Node.StartsUnconfigured);
    }

    [Theory]
    [InlineData("--name=c --initial-cluster-state=existing", true)]
    [InlineData("--name=c --initial-advertise-peer-urls=http://c:1", true)]
    [InlineData("--name=c --initial-advertise-peer-urls=http://c:1 --initial-cluster-state=new", false)]
    [InlineData("--name=c --initial-advertise-peer-urls=http://c:1 --bootstrap=auto", false)]
    [InlineData("--name=typo --initial-advertise-peer-urls=http://b:1", false)]
    [InlineData("--name=typo", false)]
    public void Node_not_in_the_initial_cluster_may_wait_to_be_added_but_may_not_bootstrap(string line, bool waits)
    {
        var (settings, faults) = StartLineRun.Of($"--initial-cluster=a=http://a:1,b=http://b:1 {line}");

        Assert.Equal((waits, waits), (faults.Count == 0, settings.Node.StartsUnconfigured));
        Assert.Equal(waits, settings.ToMemberOptions().Validate().Count == 0);
    }

    [Fact]
    public void Flags_accept_a_single_dash_and_values_may_start_with_a_dash()
    {
        var (settings, faults) = StartLineRun.Of("-name -n1 --insecure-admin -data-dir=d");

        Assert.Empty(faults);
        Assert.Equal(("-n1", "d", true), (settings.Name, settings.DataDirectory, settings.Node.InsecureAdmin));
    }
}
