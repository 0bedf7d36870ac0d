using System.Net;
using System.Net.Sockets;
using Orleans.Storage;
using Quorate.Testing;
using Xunit.Abstractions;

namespace Quorate.Hosts.Tests;

[Trait("Tier", "System")]
[Collection("Processes")]
public sealed class SiloMembershipTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const string Table = "orleans/default/clusters/default/";
    private const string Patient = ";LeaderTimeout=60s;CallTimeout=60s";

    // Shorter than the minute for which Orleans retries a status update, and than its table refresh period.
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(45);

    private readonly FatalErrorCheck _fatalErrors = new();
    private readonly List<TestSilo> _silos = [];
    private TestCluster _store = null!;

    private IKvClient Kv => _store.Client.Kv;

    public async Task InitializeAsync() => _store = await TestCluster.StartAsync(1, _fatalErrors.Options);

    [Fact]
    public async Task Silos_that_stop_together_all_record_that_they_left()
    {
        while (_silos.Count < 10)
        {
            await StartSiloAsync();
        }

        await Task.WhenAll(_silos.Select(silo => Task.Run(() => silo.Host.StopAsync())));

        var table = await ReadTableAsync();
        Assert.Equal(_silos.Select(_ => SiloStatus.Dead), table.Members.Select(row => row.Item1.Status));
        Assert.DoesNotContain(_silos.SelectMany(silo => silo.Log), line => line.Contains("update its status"));

        // Each silo wrote Joining, Active, ShuttingDown and Dead once, and ends with the version of a real table.
        Assert.Equal(4 * _silos.Count, table.Version.Version);
        Assert.All(_silos, silo => Assert.Equal(
            silo.View.Version.Value, silo.View.Members.Values.Sum(member => Math.Min((int)member.Status, 5) - 1)));
    }

    [Fact]
    public async Task Silo_stops_while_the_store_is_unreachable()
    {
        var silo = await StartSiloAsync($"{_store.ConnectionString};LeaderTimeout=1s");
        await _store.Nodes[0].StopAsync();

        await silo.Host.StopAsync().WaitAsync(Limit);
    }

    [Fact]
    public async Task Starting_silo_marks_only_the_exited_silos_of_its_own_machine_as_dead()
    {
        using var listening = new TcpListener(IPAddress.Loopback, Ports.Take());
        using var exiting = new TcpListener(IPAddress.Loopback, Ports.Take());
        listening.Start();
        exiting.Start();
        await using var writer = new TestSilo(_store.ConnectionString);
        var table = writer.Host.Services.GetRequiredService<IMembershipTable>();
        var host = writer.Host.Services.GetRequiredService<ILocalSiloDetails>().DnsHostName;
        SiloAddress[] exited =
        [
            await InsertAsync(host, new IPEndPoint(IPAddress.Loopback, Ports.Take())),
            await InsertAsync(host, exiting.LocalEndpoint),
        ];
        await InsertAsync(host, listening.LocalEndpoint);
        await InsertAsync("another-host", new IPEndPoint(IPAddress.Loopback, Ports.Take()));
        await InsertAsync(host, new IPEndPoint(IPAddress.IPv6Loopback, Ports.Take()));

        var starting = StartSiloAsync();
        await Cluster.WaitAsync("a first dead silo", Limit, () => Marked().Length > 0);
        exiting.Stop();
        await Cluster.WaitAsync("a second dead silo", Limit, () => Marked().Length > 1);

        Assert.Equal(exited.Select(silo => $"{silo}"), Marked().Select(line => line.Split(' ')[4]));
        listening.Stop();
        await starting;

        string[] Marked() => [.. _silos[0].Log.Where(line => line.Contains("process has exited"))];

        // A joining row does not block startup.
        async Task<SiloAddress> InsertAsync(string hostName, EndPoint endpoint)
        {
            var row = new MembershipEntry
            {
                SiloAddress = SiloAddress.New((IPEndPoint)endpoint, SiloAddress.AllocateNewGeneration()),
                HostName = hostName,
                Status = SiloStatus.Joining,
                StartTime = DateTime.UtcNow,
            };
            Assert.True(await table.InsertRowAsync(row, (await table.ReadAllAsync()).Version.Next()));
            return row.SiloAddress;
        }
    }

    [Theory]
    [InlineData("revert the prefix")]
    [InlineData("revert the version")]
    [InlineData("revert a dead row")]
    [InlineData("delete the prefix")]
    [InlineData("delete a live row")]
    [InlineData("write an old copy")]
    public async Task Editing_the_membership_table_does_not_split_the_cluster(string edit)
    {
        var retired = await StartSiloAsync();
        var old = await Kv.GetAsync(KeyRange.Prefix(Table));
        var point = HistoryPoint.AtRevision(old.Header.Revision);
        await retired.Host.StopAsync();
        TestSilo[] running = [await StartSiloAsync(), await StartSiloAsync()];
        var (hosts, version) = (await FindGrainsAsync(running[0]), (await ReadTableAsync()).Version.Version);

        await (edit switch
        {
            "revert the prefix" => _store.Client.History.RevertAsync(KeyRange.Prefix("orleans/"), point),
            "revert the version" => _store.Client.History.RevertAsync($"{Table}version", point),
            "revert a dead row" => _store.Client.History.RevertAsync(RowOf(retired), point),
            "delete the prefix" => Kv.DeleteAsync(KeyRange.Prefix("orleans/")),
            "delete a live row" => Kv.DeleteAsync(RowOf(running[0])),
            _ => (Task)Kv.TxnAsync(new Txn
            {
                Then =
                [
                    .. running.Select(silo => new Op.Delete(RowOf(silo))),
                    .. old.KeyValues.Select(stored => new Op.Put(stored.Key, stored.Value)),
                ],
            }),
        });
        var joined = await StartSiloAsync();

        Assert.Equal(hosts, await FindGrainsAsync(joined));
        Assert.InRange((await ReadTableAsync()).Version.Version, version + 2, version + 3);
        await AssertActiveAsync([.. running, joined]);
        Assert.DoesNotContain(joined.Log, line => line.Contains("ping responses"));
    }

    [Fact]
    public async Task Silos_rejoin_a_store_that_was_restored_to_an_earlier_revision()
    {
        await using var restored = await TestCluster.StartAsync(1, _fatalErrors.Options);
        using var link = new FaultyLink(_store.Endpoints[0]);
        TestSilo[] running = [await StartSiloAsync(link.Endpoint), await StartSiloAsync(link.Endpoint)];
        var hosts = await FindGrainsAsync(running[0]);

        link.Reconnect(restored.Endpoints[0]);

        await Cluster.WaitAsync(
            "a repaired table", Limit, async () => await restored.Client.Kv.GetStringAsync($"{Table}version") == "5");
        var joined = await StartSiloAsync(restored.ConnectionString);
        Assert.Equal(hosts, await FindGrainsAsync(joined));
        await Task.WhenAll(_silos.Select(silo => silo.Host.StopAsync()));
    }

    [Theory]
    [InlineData(2, 1)]
    [InlineData(1, 2)]
    public async Task If_silos_join_before_the_table_is_repaired_then_the_side_with_the_older_version_stops(
        int runningCount, int joinedCount)
    {
        using var link = new FaultyLink(_store.Endpoints[0]);
        while (_silos.Count < runningCount)
        {
            await StartSiloAsync(link.Endpoint + Patient);
        }

        link.IsCut = true;
        await Kv.DeleteAsync(KeyRange.Prefix("orleans/"));
        while (_silos.Count < runningCount + joinedCount)
        {
            await StartSiloAsync();
        }

        link.IsCut = false;

        var (running, joined) = (_silos[..runningCount], _silos[runningCount..]);
        var (winners, losers) = runningCount > joinedCount ? (running, joined) : (joined, running);
        await Task.WhenAll(losers.Select(silo => silo.Died)).WaitAsync(Limit);
        await AssertActiveAsync([.. winners]);
        await Task.WhenAll(_silos.Select(silo => silo.Host.StopAsync()));
    }

    [Fact]
    public async Task Active_grain_cannot_overwrite_a_revert_of_its_state()
    {
        var grain = (await StartSiloAsync()).Grain(1);
        await grain.SetAsync("good");
        var point = HistoryPoint.AtRevision((await Kv.GetAsync("any")).Header.Revision);
        await grain.SetAsync("bad");

        await _store.Client.History.RevertAsync(KeyRange.Prefix("orleans/"), point);

        await Assert.ThrowsAsync<InconsistentStateException>(() => grain.SetAsync("based on bad"));
        Assert.Equal("good", (await grain.GetAsync()).Text);
    }

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_silos.Select(silo => silo.DisposeAsync().AsTask()));
        _silos.ForEach(silo => output.WriteLine($"Silo:\n{string.Join('\n', silo.Log)}"));
        await _store.DisposeAsync();
        _fatalErrors.Dispose();
    }

    private static string RowOf(TestSilo silo) => $"{Table}silos/{silo.Address.ToParsableString()}";

    // Returns the port of the silo that hosts each grain.
    private static Task<int[]> FindGrainsAsync(TestSilo silo) =>
        Task.WhenAll(Enumerable.Range(0, 10).Select(async key => (await silo.Grain(key).GetAsync()).SiloPort));

    private static async Task AssertActiveAsync(TestSilo[] silos)
    {
        await Cluster.WaitAsync("the same active silos in every view", Limit, () => silos.All(silo => silo.View.Members
            .Where(member => member.Value.Status == SiloStatus.Active).Select(member => member.Key).ToHashSet()
            .SetEquals(silos.Select(other => other.Address))));
        Assert.DoesNotContain(silos, silo => silo.Died.IsCompleted);
    }

    // Reads through a silo that is never started, and so repairs nothing.
    private async Task<MembershipTableData> ReadTableAsync()
    {
        await using var reader = new TestSilo(_store.ConnectionString);
        return await reader.Host.Services.GetRequiredService<IMembershipTable>().ReadAllAsync();
    }

    private async Task<TestSilo> StartSiloAsync(string? connectionString = null)
    {
        using var limit = new CancellationTokenSource(Limit);
        _silos.Add(new TestSilo(connectionString ?? _store.ConnectionString + Patient));
        await _silos[^1].Host.StartAsync(limit.Token);
        return _silos[^1];
    }
}
