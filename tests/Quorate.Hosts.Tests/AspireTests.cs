using System.Diagnostics;
using System.Net.Http.Json;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Testing;
using Quorate.Aspire.Hosting;
using Xunit.Abstractions;

namespace Quorate.Hosts.Tests;

[Collection("Processes")]
public sealed class AspireTests(ITestOutputHelper output) : IDisposable
{
    private static readonly TimeSpan AppHostTimeout = TimeSpan.FromMinutes(3);

    private readonly TempFolder _folder = new();
    private readonly CancellationTokenSource _limit = new();

    [FactNeeding(Needs.Linux)]
    [Trait("Tier", "System")]
    public async Task Web_app_uses_a_cluster_that_survives_a_stopped_node_and_a_restart_on_other_ports()
    {
        await RunWebAppAsync(async (app, cluster, web) =>
        {
            (await web.PutAsync("/color?value=green", null)).EnsureSuccessStatusCode();
            await AssertInfoLogsAreNoErrorsAsync(app, cluster.Nodes[0]);
            var port = cluster.Nodes[0].GetEndpoint("client").Port;
            string[] properties = ["HOST", "PORT", "URI", "ENDPOINTS"];
            Assert.Equal(
                ["127.0.0.1", $"{port}", $"http://127.0.0.1:{port}", (await app.GetConnectionStringAsync("kv"))!],
                await Task.WhenAll(properties.Select(name => web.GetStringAsync($"/settings/KV_{name}"))));

            await app.ResourceCommands.ExecuteCommandAsync(cluster.Nodes[0], KnownResourceCommands.StopCommand);

            var second = $":{cluster.Nodes[1].GetEndpoint("client").Port}/";
            var moved = await app.ResourceNotifications.WaitForResourceAsync(
                "kv", change => change.Snapshot.Urls.Any(link => link.Url.Contains(second)), _limit.Token);
            Assert.Contains("<title>Quorate", await web.GetStringAsync(moved.Snapshot.Urls[0].Url));
            Assert.Equal("green", await web.GetStringAsync("/color"));
        });

        await RunWebAppAsync(async (_, _, web) => Assert.Equal("green", await web.GetStringAsync("/color")));
    }

    [FactNeeding(Needs.Linux)]
    [Trait("Tier", "Nightly")]
    public async Task Orleans_example_keeps_its_data_and_does_not_wait_for_the_silo_of_the_previous_run()
    {
        await RunOrleansAsync(followsKill: false, async (silo, _) =>
            (await silo.PutAsync("/text?value=kept", null)).EnsureSuccessStatusCode());

        await RunOrleansAsync(followsKill: false, async (silo, kv) =>
        {
            await AssertKeptAsync(silo, kv);
            using var process = Process.GetProcessById(await silo.GetFromJsonAsync<int>("/pid"));
            process.Kill();
        });

        await RunOrleansAsync(followsKill: true, AssertKeptAsync);

        static async Task AssertKeptAsync(HttpClient silo, IKvClient kv)
        {
            await SiloKillTests.WaitForTicksAsync(kv, "shop");
            Assert.Equal("kept", await silo.GetStringAsync("/text"));
        }
    }

    [FactNeeding(Needs.Linux)]
    [Trait("Tier", "System")]
    public async Task Single_node_listens_on_the_given_port_and_its_temporary_data_is_deleted_at_shutdown()
    {
        await using var builder = CreateBuilder();
        var (port, data) = (Ports.Take(), "");
        builder.AddQuorate("kv", port: port).WithTemporaryData().ConfigureNodes(node => node.WithArgs(
            context => data = (string)context.Args[context.Args.IndexOf("--data-dir") + 1]));
        builder.AddQuorate("broken").WithTemporaryData().WithExecutable("no/such/quorate");

        await using (var app = await builder.BuildAsync())
        {
            await app.StartAsync(_limit.Token);

            await app.ResourceNotifications.WaitForResourceHealthyAsync("kv", _limit.Token);
            Assert.Equal($"127.0.0.1:{port}", await app.GetConnectionStringAsync("kv"));
            Assert.True(Directory.Exists(data));
            await Assert.ThrowsAsync<DistributedApplicationException>(
                () => app.ResourceNotifications.WaitForResourceHealthyAsync("broken", _limit.Token));
        }

        Assert.False(Directory.Exists(data));
    }

    [FactNeeding(Needs.Linux)]
    [Trait("Tier", "System")]
    public async Task Startup_fails_if_the_data_directory_was_created_for_a_different_node_count()
    {
        await using var builder = CreateBuilder();
        Directory.CreateDirectory(Path.Combine(_folder, "n1-of-1"));
        builder.AddQuorate("kv", nodes: 3).WithDataDirectory(_folder);
        await using var app = await builder.BuildAsync();

        var error = await Assert.ThrowsAsync<DistributedApplicationException>(() => app.StartAsync(_limit.Token));

        Assert.Contains("'nodes: 1'", error.Message);
    }

    [Fact]
    public void Publish_mode_uses_a_connection_string_parameter_instead_of_starting_nodes()
    {
        var builder = DistributedApplication.CreateBuilder(["--operation", "publish"]);

        var cluster = builder.AddQuorate("kv", nodes: 3).Resource;

        Assert.Equal("{kv-connection-string.value}", cluster.ConnectionStringExpression.ValueExpression);
        Assert.Empty(builder.Resources.OfType<ExecutableResource>());
    }

    [Theory]
    [InlineData(2, null, "nodes")]
    [InlineData(1, 0, "port")]
    [InlineData(3, 65534, "port")]
    public void Invalid_arguments_are_rejected(int nodes, int? port, string parameter) =>
        Assert.Throws<ArgumentOutOfRangeException>(
            parameter, () => DistributedApplication.CreateBuilder().AddQuorate("kv", nodes, port));

    public void Dispose()
    {
        _limit.Dispose();
        _folder.Dispose();
    }

    private IDistributedApplicationTestingBuilder CreateBuilder()
    {
        // The timeout restarts for each app host. On a busy machine, one can take more than a minute to start and stop.
        _limit.CancelAfter(AppHostTimeout);
        var ports = Ports.Take(20);
        return DistributedApplicationTestingBuilder.Create(
            "ASPIRE_DASHBOARD_TELEMETRY_OPTOUT=true", "ASPIRE_VERSION_CHECK_DISABLED=true",

            // Aspire probes a container runtime even if the app has no containers. Selecting podman keeps Aspire from
            // contacting the Docker daemon.
            "ASPIRE_CONTAINER_RUNTIME=podman",
            $"Aspire:Store:Path={_folder}", "DcpPublisher:DashboardPath=unused",
            $"DcpPublisher:ProxylessEndpointPortRangeStart={ports[0]}",
            $"DcpPublisher:ProxylessEndpointPortRangeEnd={ports[^1]}");
    }

    // Aspire waits for an unhealthy dependency forever, and its exception does not say for which or why.
    private async Task StartAsync(DistributedApplication app, QuorateResource cluster)
    {
        try
        {
            await app.StartAsync(_limit.Token);
        }
        catch (OperationCanceledException)
        {
            List<string> lines = ["The app host did not start in time."];
            foreach (var resource in cluster.Nodes.Prepend<IResource>(cluster))
            {
                app.ResourceNotifications.TryGetCurrentState(resource.Name, out var current);
                var health = string.Join("; ", current?.Snapshot.HealthReports.Select(one => one.Description) ?? []);
                lines.Add($"{resource.Name}: {current?.Snapshot.State?.Text} {current?.Snapshot.ExitCode} {health}");
            }

            var log = app.Services.GetRequiredService<ResourceLoggerService>().GetAllAsync(cluster.Nodes[0]);
            lines.AddRange(await log.SelectMany(batch => batch).Select(line => line.Content).ToListAsync());
            Assert.Fail(string.Join('\n', lines));
        }
    }

    private async Task RunWebAppAsync(Func<DistributedApplication, QuorateResource, HttpClient, Task> test)
    {
        await using var builder = CreateBuilder();
        var kv = builder.AddQuorate("kv", nodes: 3).WithDataDirectory(_folder);
        if (Environment.GetEnvironmentVariable("QUORATE") is { Length: > 0 })
        {
            kv.WithExecutable(Build.UnderTest.Executable);
        }

        builder.AddExecutable("web", "dotnet", _folder, Program.Path, "web")
            .WithHttpEndpoint(env: "PORT", isProxied: false).WithHttpHealthCheck("/").WithReference(kv).WaitFor(kv);
        await using var app = await builder.BuildAsync();
        await StartAsync(app, kv.Resource);
        foreach (var name in kv.Resource.Nodes.Select(node => node.Name).Append("web"))
        {
            await app.ResourceNotifications.WaitForResourceHealthyAsync(name, _limit.Token);
        }

        using var web = app.CreateHttpClient("web");
        await test(app, kv.Resource, web);
    }

    private async Task RunOrleansAsync(bool followsKill, Func<HttpClient, IKvClient, Task> test)
    {
        var clock = Stopwatch.StartNew();
        await using var builder = CreateBuilder();

        // A real app host generates the cluster ID once, and keeps it in its user secrets.
        builder.Configuration["Parameters:default-cluster-id"] = "generated";
        var kv = builder.AddQuorate("my-kv").WithDataDirectory(_folder);
        var orleans = builder.AddOrleans("default").WithServiceId("shop")
            .WithClustering(kv).WithGrainStorage("Default", kv).WithReminders(kv);
        var silo = builder.AddExecutable("silo", "dotnet", _folder, Program.Path, "aspire-silo")
            .WithHttpEndpoint(env: "PORT", isProxied: false).WithHttpHealthCheck("/")
            .WithEnvironment("Orleans__Endpoints__AdvertisedIPAddress", "127.0.0.1")
            .WithReference(orleans).WaitFor(kv);
        await using var app = await builder.BuildAsync();
        await StartAsync(app, kv.Resource);

        var startup = await app.Services.GetRequiredService<ResourceLoggerService>().WatchAsync(silo.Resource)
            .SelectMany(lines => lines).Select(line => line.Content)
            .TakeWhile(line => !line.Contains("Application started")).ToListAsync(_limit.Token);
        output.WriteLine($"The silo started after {clock.Elapsed}.");
        Assert.DoesNotContain(startup, line => line.Contains("Failed to get ping responses"));
        Assert.Equal(followsKill, startup.Any(line => line.Contains("its process has exited")));
        await app.ResourceNotifications.WaitForResourceHealthyAsync("silo", _limit.Token);
        using var web = app.CreateHttpClient("silo", "http");
        await using var client = new QuorateClient((await app.GetConnectionStringAsync("my-kv"))!);
        await test(web, client.Kv);

        // Ctrl+C stops an app host in the same way. Disposing it would end all processes at once.
        await app.StopAsync(_limit.Token);
    }

    private async Task AssertInfoLogsAreNoErrorsAsync(DistributedApplication app, IResource node)
    {
        var ready = await app.Services.GetRequiredService<ResourceLoggerService>().WatchAsync(node)
            .SelectMany(lines => lines)
            .FirstAsync(line => line.Content.Contains("ready to serve client requests"), _limit.Token);
        Assert.False(ready.IsErrorMessage);
    }
}
