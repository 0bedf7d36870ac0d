using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Cli.Errors;
using Quorate.Cli.Serve;
using Quorate.Cli.Tests.Fakes;
using Quorate.Node;
using Quorate.Server;

namespace Quorate.Cli.Tests.Settings;

/// <summary>Settings and directories that etcd tolerates cause a warning, unless they endanger data.</summary>
public sealed class EtcdToleranceTests : IDisposable
{
    private readonly TempFolder _root = new();

    [Theory]
    [InlineData("--advertise-client-urls http://0.0.0.0:2379", "has the wildcard")]
    [InlineData("--listen-client-urls http://0.0.0.0:2379", "Set --advertise-client-urls")]
    [InlineData("--listen-peer-urls http://[::]:2380", "Set --initial-advertise-peer-urls")]
    [InlineData("--initial-cluster default=http://0.0.0.0:1,b=http://0.0.0.0:2", "is read as 127.0.0.1")]
    [InlineData("--max-request-bytes 104857600", "using 67108864")]
    [InlineData("--advertise-client-urls http://etcd:2379", "listens only on http://127.0.0.1:2379")]
    [InlineData("--advertise-client-urls http://a..svc:2379,http://a:", "the host or port is invalid")]
    [InlineData("--cors http://*.example.com:80", "the host or port is invalid")]
    [InlineData("--max-request-bytes 0o1777 --max-txn-ops 0b11 --grpc-keepalive-timeout +5s", "using 1024")]
    [InlineData("--heartbeat-interval 2", "using 10")]
    [InlineData("--grpc-keepalive-timeout 10ms", "using 1s")]
    [InlineData("--auto-compaction-mode revision", "all history is kept")]
    [InlineData("--auto-compaction-mode revision --auto-compaction-retention 5m", "using 0")]
    [InlineData("--data-dir=", "using the default")]
    [InlineData("--force-new-cluster", "changes nothing")]
    [InlineData("--enable-v2", "no v2 API")]
    public void Setting_causes_one_warning_and_valid_options(string line, string expected)
    {
        var (settings, faults) = StartLineRun.Of(line);

        Assert.Empty(faults);
        Assert.Empty(settings.ToServerOptions().Validate().Concat(settings.ToMemberOptions().Validate()));
        Assert.Contains(expected, Assert.Single(settings.Warnings));
    }

    [Theory]
    [InlineData("ETCD_DATADIR", "d", "Did you mean ETCD_DATA_DIR?")]
    [InlineData("ETCD_PEER_CA_FILE", "c", "ETCD_PEER_TRUSTED_CA_FILE")]
    [InlineData("ETCD_START_FROM_SNAPSHOT", "yes", "snapshot restore")]
    [InlineData("ALLOW_NONE_AUTHENTICATION", "no", "ETCD_ROOT_PASSWORD")]
    public void Variable_that_is_expected_to_matter_causes_a_warning(string name, string value, string expected) =>
        Assert.Contains(expected, Assert.Single(StartLineRun.Of("", (name, value)).Settings.Warnings));

    [Fact]
    public void Last_of_repeated_flags_counts()
    {
        var settings = StartLineRun.Of("--name a --in-memory -name=b --in-memory=false").Settings;

        Assert.Equal(("b", false), (settings.Name, settings.Node.InMemory));
    }

    [Theory]
    [InlineData("-version", 0, "etcd Version: 3.")]
    [InlineData("version", 1, "not a subcommand")]
    public async Task Asking_for_the_version_starts_no_node(string word, int exitCode, string expected)
    {
        var run = await TestRun.OfAsync(["serve", "--cors=", word, "--election-timeout=invalid"]);

        Assert.Equal(exitCode, run.ExitCode);
        Assert.Contains(expected, run.Out + run.Error);
    }

    [Fact]
    public void Default_directory_of_etcd_is_noticed()
    {
        var name = Path.Join(_root, "n1");
        Directory.CreateDirectory($"{name}.etcd/member/wal");

        var beside = DirectoryChecks.Check(StartLineRun.Of("", ("ETCD_DATA_DIR", _root)).Settings);

        Assert.Equal(
            $"{name}.etcd", DirectoryChecks.FindUnconverted(StartLineRun.Of("", ("ETCD_NAME", name)).Settings));
        Assert.Contains("n1.etcd", Assert.Single(beside.Warnings));
    }

    [Fact]
    public async Task Restart_ignores_outdated_bootstrap_settings_and_other_files_are_kept()
    {
        var config = Path.Join(Directory.CreateDirectory(Path.Join(_root, "a")).FullName, "config");
        await File.WriteAllTextAsync(config, "");
        var (peer, other) = (NewUrl(), NewUrl());

        foreach (var flags in new[]
        {
            "--force-new-cluster", "--force-new-cluster", $"--discovery {other} --initial-cluster b={other}",
            $"--initial-cluster a={other} --initial-advertise-peer-urls {peer}",
        })
        {
            await using var node = await StartAsync("a", peer, flags);
            Assert.Equal([peer], Assert.Single(node.Member.Status().Members).PeerUrls);
        }

        Assert.True(File.Exists(config));
        var parent = StartLineRun.Of("", ("ETCD_DATA_DIR", _root)).Settings;
        Assert.Throws<CommandException>(() => DirectoryChecks.Check(parent));
    }

    [Fact]
    public async Task Member_with_peers_does_not_restart_with_force_new_cluster()
    {
        var peer = NewUrl();
        var flags = $"--force-new-cluster --initial-cluster a={peer},b={NewUrl()}";
        await (await StartAsync("a", peer, flags)).DisposeAsync();

        var error = await Assert.ThrowsAsync<MemberStartException>(() => StartAsync("a", peer, flags));

        Assert.Contains("quorate recover", error.Message);
    }

    [Fact]
    public async Task Redirect_names_the_peer_host_of_a_leader_that_advertises_a_wildcard()
    {
        var (one, two) = ($"http://localhost:{Ports.Take()}", $"http://localhost:{Ports.Take()}");
        var port = Ports.Take();
        var flags = $"--compat raftdb --advertise-client-urls http://0.0.0.0:{port} --initial-cluster a={one},b={two}";
        await using var a = await StartAsync("a", one, flags);
        await using var b = await StartAsync("b", two, flags);
        using var http = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false });
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));

        Uri? location = null;
        for (var node = a; location is null; node = node == a ? b : a)
        {
            using var response = await http.DeleteAsync(new Uri($"{node.ClientUrls[0]}/key/k"), limit.Token);
            location = response.StatusCode == HttpStatusCode.TemporaryRedirect ? response.Headers.Location : null;
            await Task.Delay(10, limit.Token);
        }

        Assert.Equal($"localhost:{port}", location.Authority);
    }

    public void Dispose() => _root.Dispose();

    private static string NewUrl() => $"http://{Ports.TakeAddress()}";

    private Task<QuorateServer> StartAsync(string name, string peer, string flags)
    {
        var (settings, faults) = StartLineRun.Of(
            $"--name {name} --listen-client-urls http://127.0.0.1:0 --listen-peer-urls {peer} {flags}",
            ("ETCD_DATA_DIR", Path.Join(_root, name)));
        Assert.Empty(faults);
        settings = DirectoryChecks.Check(settings);
        return QuorateServer.StartAsync(
            settings.ToServerOptions(), settings.ToMemberOptions(), NullLoggerFactory.Instance, null, default);
    }
}
