using System.Text.RegularExpressions;
using Quorate.Client;
using Quorate.Compat.Tests.Servers;

namespace Quorate.Compat.Tests.Clients;

/// <summary>The client's listings, patterns and initial values give the same results against etcd.</summary>
public sealed class FilterTests(LoneMembers pair) : IClassFixture<LoneMembers>
{
    [FactNeeding(Needs.Etcd)]
    public async Task Results_equal_the_model_against_etcd_and_against_Quorate()
    {
        foreach (var url in (string[])[pair.EtcdUrls[0], pair.QuorateUrls[0]])
        {
            await using var client = new QuorateClient(
                new QuorateClientOptions { Endpoints = [url], CallTimeout = Wait.Limit, LeaderTimeout = Wait.Limit });

            await new FilterScenario(client, seed: 4).RunAsync();
        }
    }

    [FactNeeding(Needs.Etcd)]
    public async Task Large_range_of_etcd_is_read_in_growing_pages_without_streaming()
    {
        const int Keys = 16_000;
        await using var client = new QuorateClient(
            new QuorateClientOptions { Endpoints = [pair.EtcdUrls[0]], CallTimeout = Wait.Limit });
        string[] keys = [.. Enumerable.Range(0, Keys).Select(i => $"paged/{i:D5}")];
        foreach (var some in keys.Chunk(128))
        {
            await client.Kv.TxnAsync(new Txn { Then = [.. some.Select(key => new Op.Put(key, "v"))] });
        }

        var before = await CountRangesAsync();
        var matches = await client.Kv.FindAsync("paged/*999").CountAsync();
        var pages = await CountRangesAsync() - before;
        var scanned = await client.Kv.ScanAsync(KeyRange.Prefix("paged/"), new() { Limit = Keys - 1 }).ToListAsync();

        Assert.Equal((Keys / 1000, 5), (matches, pages));
        Assert.Equal(keys[..^1], scanned.Select(one => $"{one.Key}"));

        async Task<int> CountRangesAsync()
        {
            using var http = new HttpClient();
            var metrics = await http.GetStringAsync($"{pair.EtcdUrls[0]}/metrics");
            var started = Regex.Match(metrics, "grpc_server_started_total.grpc_method=.Range\".* (.+)");
            return int.Parse(started.Groups[1].Value);
        }
    }
}
