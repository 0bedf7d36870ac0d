using Quorate.Cli.Serve.Settings;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Settings;

/// <summary>etcd's settings for gateway, browsers, metrics and traces.</summary>
public sealed class MonitoringSettingsTests
{
    [Fact]
    public void Tracing_and_cors_are_off_by_default()
    {
        var (settings, faults) = StartLineRun.Of("--cors= --listen-metrics-urls= --discovery-srv=");

        Assert.Empty(faults);
        Assert.Equal((null, null, true), (settings.Traces, settings.Discovery, settings.Node.Web.HasGateway));
        Assert.Empty(settings.Node.Web.Origins);
    }

    [Fact]
    public void Monitoring_flags_and_variables_are_applied_including_their_experimental_aliases()
    {
        var (settings, faults) = StartLineRun.Of(
            "--experimental-enable-distributed-tracing --distributed-tracing-sampling-rate=250000 "
            + "--enable-grpc-gateway=false --host-whitelist=a,b --listen-client-http-urls=http://127.0.0.1:2382",
            ("ETCD_CORS", "https://ops.example.com/"), ("ETCD_LISTEN_METRICS_URLS", "http://127.0.0.1:2381"),
            ("ETCD_EXPERIMENTAL_WARNING_APPLY_DURATION", "2s"));

        var server = settings.ToServerOptions();
        Assert.Empty(faults.Concat(settings.Unused));
        Assert.Equal(new TraceSettings(new("http://localhost:4317"), "etcd", null, 0.25), settings.Traces);
        Assert.Equal(["a", "b", "https://ops.example.com"], server.Web.Hosts.Concat(server.Web.Origins));
        Assert.Equal(["http://127.0.0.1:2381"], server.ListenMetricsUrls);
        Assert.Equal(["http://127.0.0.1:2379", "http://127.0.0.1:2382"], server.ListenClientUrls);
        Assert.Equal((false, 2), (server.Web.HasGateway, settings.ToMemberOptions().SlowApply.Seconds));
    }

    [Theory]
    [InlineData("", "ETCD_CORS", "*", true)]
    [InlineData("--enable-ui=false", "QUORATE_ENABLE_UI", "true", false)]
    [InlineData("", "QUORATE_ENABLE_UI", "false", false)]
    public void The_dashboard_is_on_unless_it_is_turned_off(string flags, string variable, string value, bool isOn)
    {
        var (settings, faults) = StartLineRun.Of(flags, (variable, value));

        Assert.Empty(faults);
        Assert.Equal(isOn, settings.ToServerOptions().Web.HasDashboard);
    }

    [Theory]
    [InlineData("--cors=example.com", "--cors 'example.com' is not * or an origin")]
    [InlineData("--warning-apply-duration=5", "--warning-apply-duration '5' is not a duration")]
    [InlineData("--enable-distributed-tracing --distributed-tracing-address=a:b", "'a:b' is not HOST:PORT")]
    [InlineData("--enable-distributed-tracing --distributed-tracing-sampling-rate=1000001", "from 0 to 1000000")]
    [InlineData("--discovery-srv=a.test --initial-cluster=default=http://127.0.0.1:2380", "cannot be used together")]
    public void Invalid_values_cause_a_startup_error(string line, string expected) =>
        Assert.Contains(expected, StartLineRun.Of(line).Fault, StringComparison.Ordinal);
}
