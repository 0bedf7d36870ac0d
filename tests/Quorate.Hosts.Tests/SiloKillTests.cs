using System.Text.Json;
using Xunit.Abstractions;

namespace Quorate.Hosts.Tests;

[Trait("Tier", "System")]
[Collection("Processes")]
public sealed class SiloKillTests(ITestOutputHelper output) : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private readonly TempFolder _folder = new();
    private readonly List<ChildProcess> _silos = [];
    private readonly int[] _ports = Ports.Take(3);

    [Fact]
    public async Task State_and_reminders_survive_the_kill_of_a_silo_and_of_the_leader()
    {
        var build = Environment.GetEnvironmentVariable("QUORATE") is { Length: > 0 }
            ? Build.UnderTest
            : Build.In(Path.Combine(AppContext.BaseDirectory, "quorate-tool"));
        await using var cluster = new Cluster(_folder, Ports.TakeRow(30), 3, build);
        await cluster.StartAllAsync();
        while (_silos.Count < 3)
        {
            StartSilo($"ConnectionStrings:kv={cluster.Urls}");
        }

        await AssertSurvivesAsync(cluster.Urls, async () =>
        {
            (await cluster.WaitForLeaderAsync(Limit)).Kill();
            _silos[0].Kill();
        });
    }

    [Fact]
    [Trait("Tier", "Nightly")]
    public async Task Silos_with_embedded_nodes_survive_the_kill_of_the_leader_and_a_full_restart()
    {
        var addresses = _ports.Select(_ => Ports.TakeAddress()).ToArray();
        var members = string.Join(',', _ports.Select((_, i) => $"n{i}=http://{Ports.TakeAddress()}"));
        await using var client = new QuorateClient(
            new QuorateClientOptions { Endpoints = addresses, CallTimeout = Limit, LeaderTimeout = Limit });
        StartEmbedded(0);
        await WaitForLineAsync(_silos[0], "waiting for the Quorate cluster");
        Array.ForEach([1, 2], StartEmbedded);

        await AssertSurvivesAsync(string.Join(',', addresses), async () =>
        {
            var list = (await client.Cluster.GetMembersAsync()).Members;
            var leader = 0UL;
            await Cluster.WaitAsync("a leader", Limit, async () =>
                (leader = (await client.Maintenance.GetStatusAsync(addresses[0])).Leader) != 0);
            _silos[list.Single(member => member.Id == leader).Name[^1] - '0'].Kill();
        });

        // Every silo must exit cleanly, even the last one, which has no quorum left to record its departure.
        foreach (var silo in _silos.Where(silo => silo.IsRunning))
        {
            silo.Type("stop");
            Assert.Equal(0, await silo.AwaitExitAsync(Limit));
        }

        Array.ForEach([0, 1, 2], StartEmbedded);
        await Task.WhenAll(_silos[3..].Select(silo => WaitForLineAsync(silo, "silo started")));
        await WaitForTicksAsync(client.Kv);

        void StartEmbedded(int i) => StartSilo(
            $"Quorate:Name=n{i}", $"Quorate:InitialCluster={members}",
            $"Quorate:ListenClientUrls=http://{addresses[i]}", $"Quorate:DataDirectory={_folder}/n{i}");
    }

    public void Dispose()
    {
        foreach (var silo in _silos)
        {
            output.WriteLine($"Silo {silo.Pid}:\n{silo.Output}");
            silo.Dispose();
        }

        _folder.Dispose();
    }

    private static Task WaitForLineAsync(ChildProcess silo, string text) => Cluster.WaitAsync(text, Limit, () =>
    {
        Assert.True(silo.IsRunning, "A silo has exited.");
        return silo.Output.Contains(text);
    });

    // Polls the store instead of calling the grains, so only a reminder can reactivate a grain of the dead silo.
    internal static async Task WaitForTicksAsync(IKvClient kv, string service = "default")
    {
        var before = await ReadAsync();
        Assert.NotEmpty(before);
        await Cluster.WaitAsync("two ticks of every reminder", Limit, async () =>
            (await ReadAsync()).Zip(before).All(pair => pair.First.Ticks >= pair.Second.Ticks + 2));

        async Task<Counter[]> ReadAsync() =>
        [
            .. (await kv.GetAsync(KeyRange.Prefix($"orleans/{service}/state/"))).KeyValues
                .Select(stored => JsonSerializer.Deserialize<Counter>(stored.Value.Span)!),
        ];
    }

    private async Task AssertSurvivesAsync(string endpoints, Func<Task> kill)
    {
        await Task.WhenAll(_silos.Select(silo => WaitForLineAsync(silo, "silo started")));
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddQuorateClient($"{endpoints};LeaderTimeout=60s;CallTimeout=60s");
        using var host = builder.UseOrleansClient(client => client.UseQuorateClustering()).Build();
        await host.StartAsync();
        var factory = host.Services.GetRequiredService<IGrainFactory>();
        var kv = host.Services.GetRequiredService<IQuorateClient>().Kv;
        var (grains, hosts) = (new List<ICounterGrain>(), new HashSet<int>());
        await Cluster.WaitAsync("grains on every silo", Limit, async () =>
        {
            grains.Add(factory.GetGrain<ICounterGrain>(grains.Count));
            await grains[^1].SetAsync($"text {grains.Count - 1}");
            await grains[^1].StartCountingAsync();
            hosts.Add((await grains[^1].GetAsync()).SiloPort);
            return hosts.Count == 3 && grains.Count >= 20;
        });

        await kill();

        await WaitForTicksAsync(kv);
        foreach (var (i, grain) in grains.Index())
        {
            Assert.Equal($"text {i}", (await grain.GetAsync()).Text);
            await grain.SetAsync("changed");
        }

        Assert.Equal(2, (await factory.GetGrain<IManagementGrain>(0).GetHosts(onlyActive: true)).Count);
        await host.StopAsync();
    }

    private void StartSilo(params string[] settings) => _silos.Add(new ChildProcess(
        [
            "dotnet", Program.Path, "silo", .. settings, "Orleans:Endpoints:AdvertisedIPAddress=127.0.0.1",
            $"Orleans:Endpoints:SiloPort={_ports[_silos.Count % 3]}",
            $"Orleans:Endpoints:GatewayPort={Ports.Take()}",
        ],
        keepsInputOpen: true));
}
