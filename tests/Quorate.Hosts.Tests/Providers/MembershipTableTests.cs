using System.Net;
using Orleans.Messaging;

namespace Quorate.Hosts.Tests;

public sealed class MembershipTableTests(ProviderFixture node) : IClassFixture<ProviderFixture>
{
    private static readonly DateTime Start = new(2030, 1, 2, 3, 4, 5, DateTimeKind.Utc);

    [Fact]
    public async Task Membership_row_and_table_version_are_updated_atomically()
    {
        var table = Table();
        var empty = (await table.ReadAllAsync()).Version;
        var before = await InsertAsync(table, Entry(1));
        var (etag, next) = (before.Members[0].Item2, before.Version.Next());

        Assert.False(await table.InsertRowAsync(Entry(1), next));
        Assert.False(await table.InsertRowAsync(Entry(2), empty.Next()));
        Assert.False(await table.UpdateRowAsync(Entry(2), "", next));
        Assert.False(await table.UpdateRowAsync(Entry(1), etag, empty.Next()));
        Assert.True(await table.UpdateRowAsync(Entry(1, SiloStatus.Dead), etag, next));

        var after = await table.ReadAllAsync();
        Assert.False(await table.UpdateRowAsync(Entry(1), etag, after.Version.Next()));
        Assert.Equal((0, 2), (empty.Version, after.Version.Version));
        Assert.Equal(Entry(1, SiloStatus.Dead).ToFullString(), Assert.Single(after.Members).Item1.ToFullString());
    }

    [Fact]
    public async Task Only_one_concurrent_insert_with_the_same_table_version_succeeds()
    {
        var table = Table();
        var next = (await table.ReadAllAsync()).Version.Next();

        var results = await Task.WhenAll(Enumerable.Range(1, 10).Select(i => table.InsertRowAsync(Entry(i), next)));

        Assert.Single(results, won => won);
        Assert.Single((await table.ReadAllAsync()).Members);
    }

    [Fact]
    public async Task Heartbeat_updates_only_IAmAliveTime_and_keeps_the_ETag_valid()
    {
        var (table, expected) = (Table(), Entry(1));
        var before = await InsertAsync(table, expected);
        expected.IAmAliveTime = Start.AddHours(1);

        await table.UpdateIAmAliveAsync(new() { SiloAddress = Address(1), IAmAliveTime = expected.IAmAliveTime });

        Assert.Equal(expected.ToFullString(), (await table.ReadAllAsync()).Members[0].Item1.ToFullString());
        Assert.True(await table.UpdateRowAsync(Entry(1), before.Members[0].Item2, before.Version.Next()));
    }

    [Fact]
    public async Task Cleanup_removes_only_dead_silos_without_recent_updates()
    {
        var (table, cutoff) = (Table("cleanup"), Start.AddHours(1));
        var dead = Enumerable.Range(1, 4).Select(i => Entry(i, SiloStatus.Dead)).ToArray();
        dead[1].StartTime = cutoff;
        dead[2].AddSuspector(Address(5), cutoff);
        await InsertAsync(table, [.. dead, Entry(5), Entry(6, SiloStatus.Joining)]);
        await table.UpdateIAmAliveAsync(dead[0]);
        await table.UpdateIAmAliveAsync(new() { SiloAddress = Address(4), IAmAliveTime = cutoff });

        await table.CleanupDefunctSiloEntriesAsync(cutoff);
        await table.UpdateIAmAliveAsync(dead[0]);

        var left = (await table.ReadAllAsync()).Members.Select(row => row.Item1.SiloAddress.Generation);
        Assert.Equal([2, 3, 4, 5, 6], left.Order());
        Assert.Equal(1, (await node.Kv.GetAsync(KeyRange.Prefix("orleans/cleanup/clusters/c/heartbeats/"))).Count);
    }

    [Fact]
    public async Task Deleting_the_entries_of_one_Orleans_cluster_keeps_those_of_other_clusters()
    {
        var (first, second) = (Table("delete"), Table("delete", "c/silos"));
        await InsertAsync(first, Entry(1));
        await InsertAsync(second, Entry(1));

        await second.DeleteMembershipTableEntriesAsync("c");

        Assert.Empty((await first.ReadAllAsync()).Members);
        Assert.Single((await second.ReadAllAsync()).Members);
    }

    [Fact]
    public async Task Member_restores_the_live_rows_of_a_deleted_table_that_exceeds_one_transaction()
    {
        var (silo, own) = (node.Silo("large"), Entry(0));
        var table = silo.GetRequiredService<IMembershipTable>();
        own.SiloAddress = silo.GetRequiredService<ILocalSiloDetails>().SiloAddress;
        MembershipEntry[] live = [own, .. Enumerable.Range(2, 130).Select(i => Entry(i))];
        var before = await InsertAsync(table, [Entry(1, SiloStatus.Dead), .. live]);
        await node.Kv.DeleteAsync(KeyRange.Prefix("orleans/large/"));

        await table.ReadAllAsync();

        var stored = await Table("large").ReadAllAsync();
        Assert.Equal(before.Version.Version + 1, stored.Version.Version);
        Assert.Equal(
            live.Select(row => row.ToFullString()).Order(),
            stored.Members.Select(row => row.Item1.ToFullString()).Order());
    }

    [Fact]
    public async Task Gateways_are_the_active_silos_with_a_gateway_port()
    {
        var withoutGateway = Entry(3);
        withoutGateway.ProxyPort = 0;
        await InsertAsync(Table("gateways"), Entry(1), Entry(2, SiloStatus.Joining), withoutGateway);
        var client = node.Build(
            [
                "Orleans:ServiceId=gateways", "Orleans:ClusterId=c", "Orleans:Clustering:ProviderType=Quorate",
                $"Orleans:Clustering:ConnectionString={node.Cluster.ConnectionString}",
            ],
            builder => builder.UseOrleansClient());

        var gateways = await client.GetRequiredService<IGatewayListProvider>().GetGatewaysAsync(default);

        Assert.Equal(new Uri("gwy.tcp://[::1]:30000/1"), Assert.Single(gateways));
    }

    [Fact]
    public async Task Stored_format_stays_readable()
    {
        await node.Kv.PutAsync("orleans/format/clusters/c/version", "7");
        await node.Kv.PutAsync("orleans/format/clusters/c/heartbeats/::1:11111@1", "\"2030-01-02T03:05:05Z\"");
        await node.Kv.PutAsync("orleans/format/clusters/c/silos/::1:11111@1", """
            {"address":"::1:11111@1","status":"Active","proxyPort":30000,"hostName":"host","siloName":"silo",
            "roleName":"role","updateZone":1,"faultZone":2,"startTime":"2030-01-02T03:04:05Z",
            "aliveTime":"2030-01-02T03:04:05Z","votes":[{"silo":"::1:11111@9","time":"2030-01-02T03:04:05Z"}]}
            """);

        var table = await Table("format").ReadAllAsync();

        Assert.Equal((7, Entry(1).ToFullString()), (table.Version.Version, table.Members[0].Item1.ToFullString()));
    }

    private static SiloAddress Address(int generation) => SiloAddress.New(IPAddress.IPv6Loopback, 11111, generation);

    private static MembershipEntry Entry(int generation, SiloStatus status = SiloStatus.Active) => new()
    {
        SiloAddress = Address(generation),
        Status = status,
        ProxyPort = 30000,
        HostName = "host",
        SiloName = "silo",
        RoleName = "role",
        UpdateZone = 1,
        FaultZone = 2,
        StartTime = Start,
        IAmAliveTime = Start.AddMinutes(1),
        SuspectTimes = [Tuple.Create(Address(9), Start)],
    };

    private static async Task<MembershipTableData> InsertAsync(IMembershipTable table, params MembershipEntry[] entries)
    {
        foreach (var entry in entries)
        {
            Assert.True(await table.InsertRowAsync(entry, (await table.ReadAllAsync()).Version.Next()));
        }

        return await table.ReadAllAsync();
    }

    private IMembershipTable Table(string? service = null, string cluster = "c") =>
        node.Silo(service, cluster).GetRequiredService<IMembershipTable>();
}
