using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Quorate.Client.Tests.Security;
using static Quorate.Client.Tests.Hosting.OptionsBindingTests;

namespace Quorate.Client.Tests.Hosting;

/// <summary>The client in a service container.</summary>
public sealed class RegistrationTests(SecureNode node) : IClassFixture<SecureNode>
{
    private const string Patient = ";Timeout=2m;LeaderTimeout=2m;ConnectTimeout=2m";

    private readonly ServiceCollection _services = [];

    [Fact]
    public void Each_registration_overload_creates_a_separate_client_with_the_given_endpoints()
    {
        _services.AddSingleton(new Uri("https://d:4"))
            .AddQuorateClient("a:1,a:2")
            .AddKeyedQuorateClient("section", Section("Endpoints:0=b:2"))
            .AddKeyedQuorateClient("value", Section("Text=b:3").GetSection("Text"))
            .AddKeyedQuorateClient("action", static settings => settings.Endpoints = ["c:3"])
            .AddKeyedQuorateClient("services", static (services, settings) =>
                settings.ConnectionString = services.GetRequiredService<Uri>().Authority);
        using var provider = Build();

        Assert.Equal(
            ["a:1 a:2", "b:2", "b:3", "c:3", "d:4"],
            new[] { null, "section", "value", "action", "services" }.Select(
                key => string.Join(' ', provider.GetRequiredKeyedService<IQuorateClient>(key).Endpoints)));
    }

    [Fact]
    public void Registering_a_client_again_neither_duplicates_nor_replaces_the_existing_registration()
    {
        using var own = new QuorateClient("own:1");
        _services.AddKeyedSingleton<IQuorateClient>("own", own).AddKeyedQuorateClient("own", "other:1")
            .AddQuorateClient("a:1").AddQuorateClient(static settings => settings.Endpoints = ["b:2"]);
        using var provider = Build();

        Assert.Equal(["b:2"], Assert.Single(provider.GetServices<IQuorateClient>()).Endpoints);
        Assert.Same(own, provider.GetRequiredKeyedService<IQuorateClient>("own"));
    }

    [Theory]
    [InlineData("Endpoint=a:1", "no endpoint is configured")]
    [InlineData("Endpoints=a:b:c", "'a:b:c' is not a valid endpoint")]
    [InlineData("Tls:CaFil=ca.crt", "Q:Tls has the unknown setting 'CaFil'")]
    [InlineData("Credentials:User=app", "Q:Credentials:User is set, but Password is not")]
    [InlineData("CallTimeout=soon", "Q:CallTimeout is 'soon'")]
    public async Task Host_does_not_start_with_invalid_settings(string setting, string expected)
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddKeyedQuorateClient("orders", Section(setting));
        using var host = builder.Build();

        var error = await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync());

        Assert.StartsWith($"Invalid settings for the Quorate client 'orders': {expected}", error.Message);
    }

    [Fact]
    public async Task Tls_files_come_from_configuration()
    {
        var tls = node.TlsOf("app");
        using var provider = _services.AddQuorateClient(Section(
            $"ConnectionString={node.Secure}{Patient}", $"Tls:CaFile={tls.CaFile}", $"Tls:CertFile={tls.CertFile}",
            $"Tls:KeyFile={tls.KeyFile}")).BuildServiceProvider();

        Assert.Equal("1", await provider.GetRequiredService<IQuorateClient>().Kv.GetStringAsync("first"));
    }

    [Theory]
    [InlineData("nothing", "localhost:2379")]
    [InlineData("instance", "a:1")]
    [InlineData("options", "b:2")]
    [InlineData("settings", "c:3")]
    [InlineData("invoker", "in-process")]
    public void Container_builds_the_client_from_its_registered_dependencies(string registered, string expected)
    {
        _ = registered switch
        {
            "instance" => _services.AddOptions().AddSingleton(new QuorateClientOptions { Endpoints = ["a:1"] }),
            "options" => _services.Configure<QuorateClientOptions>(Section("Endpoints:0=b:2")),
            "settings" => _services.AddQuorateClient("c:3"),
            "invoker" => _services.AddLogging().AddSingleton(node.Server.CallInvoker),
            _ => _services,
        };
        _services.AddSingleton<IQuorateClient, QuorateClient>();
        using var provider = Build();

        Assert.Equal([expected], provider.GetRequiredService<IQuorateClient>().Endpoints);
    }

    [Fact]
    public async Task Synchronous_disposal_of_the_container_releases_locks()
    {
        await using var other = new QuorateClient(SecureNode.Patient(node.Plain));
        var provider = _services.AddQuorateClient(node.Plain + Patient).BuildServiceProvider();
        var held = await provider.GetRequiredService<IQuorateClient>().Lock.AcquireAsync("disposed");

        provider.Dispose();

        Assert.Null((await other.Kv.GetAsync(held.Key)).First);
    }

    [Fact]
    public async Task Each_client_has_its_own_health_check_and_logs_its_retries()
    {
        var (log, closed) = (new TestLog(LogLevel.Trace), Ports.TakeAddress());
        _services.AddSingleton<ILoggerFactory>(log).AddLogging()
            .AddQuorateClient($"{closed},{node.Plain}{Patient}")
            .AddKeyedQuorateClient("down", $"{closed};LeaderTimeout=0s")
            .AddHealthChecks().AddQuorate().AddQuorate(serviceKey: "down");
        using var provider = Build();

        var report = (await provider.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries;

        Assert.Equal((HealthStatus.Healthy, "n1"), (report["quorate"].Status, report["quorate"].Data["leader"]));
        Assert.Equal(HealthStatus.Unhealthy, report["quorate_down"].Status);
        Assert.Contains($"cannot reach {closed}", report["quorate_down"].Description);
        Assert.Contains(log.Records, one => one.Level == LogLevel.Debug
            && one.Message == $"MemberList failed at {closed} (Unreachable); retrying at {node.Plain}.");
    }

    [Fact]
    public async Task Health_check_is_degraded_by_an_alarm()
    {
        _services.AddLogging().AddQuorateClient(node.Plain + Patient).AddHealthChecks().AddQuorate();
        using var provider = Build();
        var alarms = new Protocol.Maintenance.MaintenanceClient(node.Server.CallInvoker);
        var alarm = new MemberAlarm(node.Server.Member.Raft.Self.Value, AlarmCause.NoSpace);
        await alarms.AlarmAsync(new Protocol.AlarmRequest
        {
            Action = Protocol.AlarmRequest.Types.AlarmAction.Activate,
            Alarm = Protocol.AlarmType.Nospace,
            MemberID = alarm.MemberId,
        });

        var report = await provider.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        await provider.GetRequiredService<IQuorateClient>().Maintenance.DisarmAsync(alarm);

        Assert.Equal(HealthStatus.Degraded, report.Status);
        Assert.Contains("NOSPACE", report.Entries["quorate"].Description);
    }

    private ServiceProvider Build() =>
        _services.BuildServiceProvider(new ServiceProviderOptions { ValidateOnBuild = true, ValidateScopes = true });
}
