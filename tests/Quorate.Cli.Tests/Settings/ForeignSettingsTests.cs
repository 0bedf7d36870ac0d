using Microsoft.Extensions.Logging;
using Quorate.Cli.Tests.Fakes;
using Quorate.Node;

namespace Quorate.Cli.Tests.Settings;

/// <summary>Tests unsupported etcd settings, and environment variables that only look like node settings.</summary>
public sealed class ForeignSettingsTests : IDisposable
{
    private readonly TempFolder _directory = new();

    [Theory]
    [InlineData("discovery", "https://example.com/token", "list the members in --initial-cluster")]
    [InlineData("proxy", "on", "remove it")]
    public void Setting_that_is_unsafe_to_ignore_fails_startup_from_any_source(
        string name, string value, string expected)
    {
        var variable = name.ToUpperInvariant().Replace('-', '_');
        var file = Write($"{name}: {value}\n");

        AssertRefused(StartLineRun.Of($"--{name}={value}"), $"--{name} asks for ", expected);
        AssertRefused(StartLineRun.Of("", ($"ETCD_{variable}", value)), $"ETCD_{variable} asks for ", expected);
        AssertRefused(StartLineRun.Of("", ($"QUORATE_{variable}", value)), $"QUORATE_{variable} asks for ", expected);
        AssertRefused(StartLineRun.Of($"--config-file {file}"), $"{file}:1 {name} asks for ", expected);
    }

    [Fact]
    public void Settings_for_the_same_unsupported_feature_share_one_error()
    {
        var run = StartLineRun.Of("--proxy=on --discovery=d", ("ETCD_DISCOVERY_ENDPOINTS", "e"));

        Assert.Equal(2, run.Faults.Count);
        Assert.Contains(run.Faults, fault => fault.StartsWith(
            "--discovery, ETCD_DISCOVERY_ENDPOINTS ask for a discovery service", StringComparison.Ordinal));
    }

    [Fact]
    public void Etcd_settings_with_off_or_default_values_are_accepted_silently()
    {
        var (settings, faults) = StartLineRun.Of(
            "--client-cert-auth=false --quota-backend-bytes=0 --host-whitelist=* --cert-file=",
            ("ETCD_PROXY", "off"), ("ETCD_KEY_FILE", ""));

        Assert.Empty(faults);
        Assert.Empty(settings.Unused);
    }

    [Fact]
    public void Harmless_settings_are_accepted_and_listed_with_their_source()
    {
        var file = Write("name: n1\nenable-pprof: true\nlog-outputs: [stderr]\n");

        var (settings, faults) = StartLineRun.Of(
            $"--logger=zap --enable-pprof --experimental-initial-corrupt-check=true --config-file {file}",
            ("ETCD_METRICS", "basic"), ("ETCD_UNSUPPORTED_ARCH", "arm64"), ("ETCD_LOG_LEVEL", "panic"));

        Assert.Empty(faults);
        Assert.Equal(LogLevel.Critical, settings.LogLevel);
        Assert.Equal(
            [
                "--enable-pprof", "--experimental-initial-corrupt-check", "--logger", $"{file}:3 log-outputs",
                "ETCD_METRICS", "ETCD_UNSUPPORTED_ARCH",
            ],
            settings.Unused.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void An_etcd_config_file_starts_a_node()
    {
        var file = Write(
            """
            name: infra1
            data-dir: /var/lib/data
            wal-dir:
            snapshot-count: 10000
            quota-backend-bytes: 0
            cors:
            discovery:
            discovery-fallback: 'proxy'
            strict-reconfig-check: false
            proxy: 'off'
            proxy-read-timeout: 0
            client-transport-security:
              cert-file:
              client-cert-auth: false
              auto-tls: false
            peer-transport-security:
            self-signed-cert-validity: 1
            log-level: debug
            logger: zap
            force-new-cluster: false
            auto-compaction-retention: "1"
            cipher-suites: [
              TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256
            ]
            """);

        var (settings, faults) = StartLineRun.Of($"--config-file {file}");

        Assert.Empty(faults);
        Assert.Equal(("infra1", "/var/lib/data"), (settings.Name, settings.DataDirectory));
        Assert.Equal(10_000, settings.Node.SnapshotCount);
        Assert.Equal(
            (2L << 30, new HistoryKept(TimeSpan.FromHours(1))), (settings.Node.QuotaBytes, settings.Node.History));
    }

    [Theory]
    [InlineData("peer-transport-security: {client-cert-auth: 7}", "peer-transport-security.client-cert-auth '7' is")]
    [InlineData("peer-transport-security: [a]", ":1: 'peer-transport-security' is a section")]
    [InlineData("peer-transport-security:\n  allowed-nc: k", "did you mean 'peer-transport-security.allowed-cn'?")]
    public void Invalid_setting_in_a_config_file_section_is_rejected(string text, string expected) =>
        Assert.Contains(expected, StartLineRun.Of($"--config-file {Write(text)}").Fault, StringComparison.Ordinal);

    [Theory]
    [InlineData("QUORATE_DATADIR", "unknown setting QUORATE_DATADIR, did you mean QUORATE_DATA_DIR?")]
    [InlineData("QUORATE_WHATEVER_THIS_IS", "unknown setting QUORATE_WHATEVER_THIS_IS: unset it")]
    public void An_unknown_quorate_variable_is_rejected(string variable, string expected) =>
        Assert.StartsWith(expected, StartLineRun.Of("", (variable, "x")).Fault, StringComparison.Ordinal);

    [Fact]
    public void Environment_variables_that_are_not_node_settings_are_ignored_silently()
    {
        var (settings, faults) = StartLineRun.Of(
            "",
            ("QUORATE_ENDPOINTS", "127.0.0.1:2379"), ("QUORATE_CALLED_AS", "./quorate"), ("QUORATE_UNKNOWN", ""),
            ("ETCDCTL_API", "3"),

            // Kubernetes sets these in every container if there are services named "quorate" and "etcd-client".
            ("QUORATE_SERVICE_HOST", "10.0.0.1"), ("QUORATE_SERVICE_PORT", "2379"), ("QUORATE_SERVICE_PORT_X", "2379"),
            ("QUORATE_PORT", "tcp://10.0.0.1:2379"), ("QUORATE_PORT_2379_TCP", "tcp://10.0.0.1:2379"),
            ("QUORATE_PORT_2379_TCP_ADDR", "10.0.0.1"), ("ETCD_CLIENT_PORT_2379_TCP_PROTO", "tcp"));

        Assert.Empty(faults);
        Assert.Empty(settings.Unused);
    }

    public void Dispose() => _directory.Dispose();

    private static void AssertRefused(StartLineRun run, params string[] expected) =>
        Assert.All(expected, text => Assert.Contains(text, run.Fault, StringComparison.Ordinal));

    private string Write(string text)
    {
        var path = Path.Combine(_directory, "etcd.conf.yml");
        File.WriteAllText(path, text);
        return path;
    }
}
