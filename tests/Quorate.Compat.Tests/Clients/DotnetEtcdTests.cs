using dotnet_etcd;
using dotnet_etcd.interfaces;
using Google.Protobuf;
using Grpc.Core;
using Quorate.Compat.Tests.Servers;
using V3Electionpb;

namespace Quorate.Compat.Tests.Clients;

/// <summary>Runs the third-party dotnet-etcd client against three members, and kills one of them.</summary>
public sealed class DotnetEtcdTests : IAsyncLifetime
{
    private const int Workers = 20;
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly TempFolder _folder = new();
    private readonly Cluster _cluster;

    public DotnetEtcdTests() =>
        _cluster = new Cluster(_folder, Ports.TakeRow(30), 3, Build.UnderTest);

    public Task InitializeAsync() => _cluster.StartAllAsync();

    public async Task DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task Shared_counter_of_twenty_clients_loses_no_update_when_the_leader_is_killed()
    {
        using var first = NewClient();
        var workers = Enumerable.Range(0, Workers).Select(at => new CountingWorker(NewClient(), $"{at}")).ToList();
        var works = Task.WhenAll(workers.Select(static worker => worker.RunAsync()));
        await Cluster.WaitAsync("the first turns", Patience, async () =>
            int.TryParse(await first.GetValAsync(CountingWorker.Sum), out var reached) && reached >= Workers);

        (await _cluster.WaitForLeaderAsync(Patience)).Kill();
        await works.WaitAsync(Patience);

        var sum = await Patiently.AskAsync(() => first.GetValAsync(CountingWorker.Sum));
        Assert.Equal($"{Workers * CountingWorker.Rounds}", sum);
        await Cluster.WaitAsync("word to every watcher", Patience, async () =>
        {
            await Patiently.AskAsync(() => first.PutAsync(CountingWorker.Sum, "over"));
            return workers.All(static worker => worker.Heard == "over");
        });
        workers.ForEach(static worker => worker.Dispose());
        await ElectOneAfterAnotherAsync(first).WaitAsync(Patience);
    }

    // All of these election calls are safe to retry.
    private static async Task ElectOneAfterAnotherAsync(EtcdClient client)
    {
        var name = Bytes("chair");
        async Task<LeaderKey> CampaignAsync(string value)
        {
            var lease = await Patiently.AskAsync(() => client.LeaseGrantAsync(new() { TTL = 3600 }));
            var campaign = new CampaignRequest { Name = name, Lease = lease.ID, Value = Bytes(value) };
            return (await Patiently.AskAsync(() => client.CampaignAsync(campaign))).Leader;
        }

        async Task<ByteString> ProclaimedAsync() =>
            (await Patiently.AskAsync(() => client.LeaderAsync(new LeaderRequest { Name = name }))).Kv.Value;

        var first = await CampaignAsync("first");
        var second = CampaignAsync("second");
        var word = new ProclaimRequest { Leader = first, Value = Bytes("still the first") };
        await Patiently.AskAsync(() => client.ProclaimAsync(word));
        Assert.Equal((word.Value, false), (await ProclaimedAsync(), second.IsCompleted));

        await Patiently.AskAsync(() => client.ResignAsync(new ResignRequest { Leader = first }));
        await second;
        Assert.Equal(Bytes("second"), await ProclaimedAsync());
    }

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    private EtcdClient NewClient() => new(
        string.Join(',', _cluster.Nodes.Select(static node => node.Url)),
        configureChannelOptions: static options =>
        {
            options.Credentials = ChannelCredentials.Insecure;

            // Shorten the one-second backoff, because dotnet-etcd often keeps sending every third call to the dead
            // member.
            foreach (var method in options.ServiceConfig!.MethodConfigs)
            {
                method.RetryPolicy!.InitialBackoff = TimeSpan.FromMilliseconds(50);
            }
        });
}
