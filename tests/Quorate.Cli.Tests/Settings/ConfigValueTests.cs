using System.Text;
using Microsoft.Extensions.Logging;
using Quorate.Cli.Tests.Fakes;
using Quorate.Node;

namespace Quorate.Cli.Tests.Settings;

/// <summary>
/// Tests that settings accept the value formats of etcd, in config files, environment variables and flags.
/// </summary>
public sealed class ConfigValueTests : IDisposable
{
    private readonly TempFolder _directory = new();

    [Fact]
    public void Integer_durations_in_a_file_are_nanoseconds_unless_the_setting_has_its_own_unit()
    {
        var (settings, faults) = Read("""
            grpc-keepalive-interval: 7200000000000
            grpc-keepalive-timeout: 5e+09
            experimental-watch-progress-notify-interval: 5000000000
            heartbeat-interval: 50
            election-timeout: 2s
            auto-compaction-retention: 2
            """);

        Assert.Empty(faults);
        Assert.Empty(settings.Notes);
        Assert.Equal(
            [7200, 5, 5, 0.05, 2, 7200],
            new[]
            {
                settings.Node.Limits.KeepAliveInterval, settings.Node.Limits.KeepAliveTimeout,
                settings.Node.Limits.WatchProgressInterval, settings.Node.HeartbeatInterval,
                settings.Node.ElectionTimeout, settings.Node.History.Period!.Value,
            }.Select(span => span.TotalSeconds));
    }

    [Fact]
    public void Tiny_duration_without_a_unit_produces_a_note_that_it_was_read_as_nanoseconds()
    {
        var (settings, faults) = Read("warning-apply-duration: 50");

        Assert.Empty(faults);
        Assert.Equal(1, settings.ToMemberOptions().SlowApply.Ticks);
        Assert.Contains("warning-apply-duration is 50 nanoseconds", Assert.Single(settings.Notes));
    }

    [Fact]
    public void Zero_is_accepted_without_a_unit_and_means_the_same_as_in_etcd()
    {
        var (settings, faults) = Read(
            "grpc-keepalive-interval: 0\nsnapshot-count: 0\nmax-concurrent-streams: 0\nmax-learners: 0",
            "--grpc-keepalive-timeout 0");

        Assert.Empty(faults);
        Assert.Equal(
            (TimeSpan.MaxValue, TimeSpan.MaxValue, 100_000, int.MaxValue, 0),
            (settings.Node.Limits.KeepAliveInterval, settings.Node.Limits.KeepAliveTimeout, settings.Node.SnapshotCount,
                settings.Node.Limits.ConcurrentStreams, settings.Node.Limits.Learners));
    }

    [Theory]
    [InlineData("1 t T true True TRUE y yes Yes on ON", true)]
    [InlineData("0 f F false False FALSE n no No off OFF", false)]
    public void Booleans_have_every_spelling_of_go_and_yaml(string spellings, bool expected) =>
        Assert.All(spellings.Split(' '), text =>
        {
            var (settings, faults) = Read(
                $"strict-reconfig-check: {text}", $"--in-memory={text}", ("ETCD_ENABLE_GRPC_GATEWAY", text));
            var tls = Read(
                $"peer-transport-security: {{auto-tls: {text}}}", $"--auto-tls={text}",
                ("ETCD_CLIENT_CERT_AUTH", text)).Settings;

            Assert.Empty(faults);
            Assert.All(
                [
                    settings.Node.Limits.StrictReconfigCheck, settings.Node.InMemory, settings.Node.Web.HasGateway,
                    tls.Node.PeerTls.AutoTls, tls.Node.ClientTls.AutoTls, tls.Node.ClientTls.ClientCertAuth,
                ],
                actual => Assert.Equal(expected, actual));
        });

    [Fact]
    public void Boolean_flag_consumes_the_next_argument_if_it_is_a_boolean_word_but_not_if_it_is_a_digit()
    {
        var (settings, faults) = StartLineRun.Of("-id a --insecure-admin no -inmem 0");

        Assert.Empty(faults);
        Assert.Equal((false, true, "0"), (settings.Node.InsecureAdmin, settings.Node.InMemory, settings.DataDirectory));
    }

    [Fact]
    public void Yaml_aliases_and_merge_keys_are_resolved()
    {
        var (settings, faults) = Read("""
            x-shared: &shared
              name: merged
              snapshot-count: 7
            defaults: &more {snapshot-count: 8, max-txn-ops: 9}
            name: own
            <<: [*shared, *more]
            listen-client-urls: &clients [&first 'http://127.0.0.1:1', 'http://127.0.0.1:2']
            advertise-client-urls: *clients
            cors: [*first]
            client-transport-security: &tls {auto-tls: no}
            peer-transport-security:
              <<: *tls
            """);

        Assert.Empty(faults);
        Assert.Equal(("own", 7, 9), (settings.Name, settings.Node.SnapshotCount, settings.Node.Limits.TxnOperations));
        Assert.Equal(["http://127.0.0.1:1", "http://127.0.0.1:2"], settings.Node.AdvertiseClientUrls);
        Assert.Equal(["http://127.0.0.1:1"], settings.Node.Web.Origins);
    }

    [Theory]
    [InlineData("x-tls: &tls {auto-tls: c}\npeer-transport-security: *tls", "auto-tls 'c' is not true or false")]
    [InlineData("discovery-config: {client: {endpoints: [a]}}", "discovery service")]
    [InlineData("data-dri: &directory /d", ":1: unknown setting 'data-dri', did you mean 'data-dir'?")]
    [InlineData("name: a\ncors: &loop [*loop]", ":2: invalid YAML: the alias *loop has no anchor")]
    [InlineData("name: a\n<<: text", ":2: invalid YAML: '<<' needs a mapping")]
    [InlineData("name: a\n\ninitial-cluster:\n\t- a=http://127.0.0.1:1\n", ":4: invalid YAML: a tab")]
    [InlineData("name: a\nlog-level: info\n\tcors: '*'\n", ":3: invalid YAML: a tab")]
    [InlineData("# one\nname:\u00A0a\ncors: '*'\n", ":2: invalid YAML: this line has a non-breaking space")]
    [InlineData("```yaml\nname: a\n```\n", ":1: invalid YAML: this is a Markdown code fence")]
    [InlineData("name: a\n\ncors: @all\n", ":3: invalid YAML")]
    [InlineData("grpc-keepalive-timeout: -x", "'-x' is not a duration")]
    [InlineData("strict-reconfig-check: maybe", "'maybe' is not true or false")]
    [InlineData("data-dir: ~bob/data", "data-dir '~bob/data' starts with '~bob', which is not expanded")]
    [InlineData("data-dir: $HOME/data", "data-dir '$HOME/data' starts with '$HOME', which is not expanded")]
    public void Invalid_file_is_rejected_with_the_line_and_the_cause(string text, string expected) =>
        Assert.Contains(expected, Read(text).Fault);

    [Fact]
    public void Config_file_is_rejected_if_its_yaml_aliases_expand_beyond_the_limit()
    {
        var levels = Enumerable.Range(1, 25).Select(n => $"x-{n}: &a{n} [*a{n - 1}, *a{n - 1}, *a{n - 1}]\n");

        Assert.Contains("aliases expand to more than", Read($"x-0: &a0 [a]\n{string.Concat(levels)}").Fault);
    }

    [Fact]
    public void Empty_values_leave_the_defaults()
    {
        var (settings, faults) = Read("""
            name: ''
            data-dir: ""
            initial-cluster: ''
            initial-cluster-state: ''
            listen-peer-urls: []
            advertise-client-urls: [~]
            log-format: ''
            snapshot-count: ''
            auto-compaction-mode: ''
            client-transport-security: ''
            socket-options: {reuse-port: false}
            """);

        Assert.Empty(faults);
        Assert.Equal(("default", "default.quorate"), (settings.Name, settings.DataDirectory));
        Assert.Equal(["http://127.0.0.1:2380"], Assert.Single(settings.Node.InitialCluster).PeerUrls);
    }

    [Theory]
    [InlineData("periodic")]
    [InlineData("revision")]
    public void Empty_auto_compaction_retention_keeps_all_history_as_in_etcd(string mode)
    {
        var (settings, faults) = Read($"auto-compaction-mode: {mode}\nauto-compaction-retention: ''");

        Assert.Empty(faults);
        Assert.Equal(HistoryKept.All, settings.Node.History);
    }

    [Theory]
    [InlineData("debug: false\nlog-level: warn", "", LogLevel.Warning)]
    [InlineData("debug: true\nlog-level: info", "", LogLevel.Debug)]
    [InlineData("debug: true", "--log-level warn", LogLevel.Warning)]
    [InlineData("log-level: warn", "--debug", LogLevel.Debug)]
    public void Debug_setting_changes_the_log_level(string text, string line, LogLevel expected)
    {
        var (settings, faults) = Read(text, line);

        Assert.Empty(faults);
        Assert.Equal(expected, settings.LogLevel);
    }

    [Fact]
    public void Tilde_is_the_home_directory()
    {
        File.WriteAllText(Path.Combine(_directory, "q.yml"), "data-dir: ~/quorate");

        var (settings, faults) = StartLineRun.Of("--config-file=~/q.yml", ("HOME", _directory));

        Assert.Empty(faults);
        Assert.Equal(Path.Combine(_directory, "quorate"), settings.DataDirectory);
    }

    [Fact]
    public void Tilde_is_not_expanded_if_a_data_directory_exists_at_the_literal_path()
    {
        var literal = Directory.CreateDirectory($"~/{Path.GetFileName(_directory)}");

        var (settings, faults) = Read($"data-dir: ~/{literal.Name}", "", ("HOME", _directory));
        literal.Parent!.Delete(recursive: true);

        Assert.Empty(faults);
        Assert.Equal(literal.FullName, Path.GetFullPath(settings.DataDirectory));
        Assert.Contains(literal.FullName, Assert.Single(settings.Notes));
    }

    [Fact]
    public void Invalid_utf8_is_rejected_in_a_value_but_allowed_in_a_comment()
    {
        var path = Path.Combine(_directory, "latin1.yml");
        File.WriteAllText(path, "# für Köln\nname: köln\n", Encoding.Latin1);

        Assert.Contains(":2: the value of 'name' is not UTF-8", StartLineRun.Of($"--config-file {path}").Fault);
    }

    public void Dispose() => _directory.Dispose();

    private StartLineRun Read(string text, string line = "", params (string Variable, string Value)[] environment)
    {
        var path = Path.Combine(_directory, "quorate.yml");
        File.WriteAllText(path, text);
        return StartLineRun.Of($"--config-file {path} {line}", environment);
    }
}
