using Quorate.Client.Tests.Nodes;

namespace Quorate.Client.Tests;

/// <summary>Three nodes, one of which stops while clients use it.</summary>
public sealed class FailoverTests() : ClusterFixture(3)
{
    [Fact]
    public async Task Client_finds_the_leader_and_fails_over_when_it_stops()
    {
        await using var client = Cluster.CreateClient();
        var leader = await Cluster.WaitForLeaderAsync();
        await Wait.UntilAsync(async () =>
        {
            leader = await Cluster.WaitForLeaderAsync();
            return (await client.Kv.GetAsync("k")).Header.Endpoint == leader.Endpoint;
        });
        var before = await client.Kv.PutAsync("k", "before");

        await leader.StopAsync();

        var read = await client.Kv.GetAsync("k");
        var after = await client.Kv.PutAsync("k", "after");
        Assert.Equal("before", read.First!.Value.ToString());
        Assert.True(after.Header.Revision > before.Header.Revision);
        Assert.NotEqual(before.Header.Endpoint, after.Header.Endpoint);
        await Wait.UntilAsync(async () =>
            await Cluster.WaitForLeaderAsync() is var next
            && (await client.Kv.GetAsync("k")).Header.Endpoint == next.Endpoint);
    }

    [Fact]
    public async Task Watch_fails_over_without_a_gap_or_duplicate()
    {
        const int count = 200;
        await using var writer = Cluster.CreateClient();
        await using var reader = Cluster.CreateClient();
        var watch = reader.Watch.WatchAsync("n", new WatchOptions { TellCreated = true }).GetAsyncEnumerator();
        Assert.True(await watch.MoveNextAsync());
        var first = watch.Current.Header.Endpoint;
        var seen = new List<string>();
        var endpoints = new HashSet<string>();

        for (var i = 0; i < count; i++)
        {
            if (i == count / 2)
            {
                await Cluster.Nodes.Single(node => node.Endpoint == first).StopAsync();
            }

            await PutOnceAsync(writer, "n", $"{i}");
        }

        while (seen.Count < count && await watch.MoveNextAsync())
        {
            endpoints.Add(watch.Current.Header.Endpoint);
            seen.AddRange(watch.Current.Events.Select(static change => change.Value.ToString()));
        }

        await watch.DisposeAsync();
        Assert.Equal(Enumerable.Range(0, count).Select(static i => $"{i}"), seen);
        Assert.True(endpoints.Count > 1);
    }

    [Fact]
    public async Task Idle_watch_fails_over_even_after_changes_to_other_keys_were_compacted()
    {
        await using var writer = Cluster.CreateClient();
        await using var reader = Cluster.CreateClient();
        var options = new WatchOptions { TellCreated = true, TellProgress = true };
        var watch = reader.Watch.WatchAsync("quiet", options).GetAsyncEnumerator();
        Assert.True(await watch.MoveNextAsync());
        var first = watch.Current.Header.Endpoint;
        await PutOnceAsync(writer, "loud", "1");
        await PutOnceAsync(writer, "loud", "2");
        var now = (await writer.Kv.GetAsync("loud")).Header.Revision;

        // Advance the watch to the current revision, so that it can resume without any earlier history.
        while (watch.Current.Header.Revision < now)
        {
            var told = watch.MoveNextAsync().AsTask();
            await Wait.UntilAsync(async () =>
            {
                await reader.Watch.RequestProgressAsync();
                return told.IsCompleted;
            });
            Assert.True(await told);
        }

        await writer.Kv.CompactAsync(now);
        await Cluster.Nodes.Single(node => node.Endpoint == first).StopAsync();
        await PutOnceAsync(writer, "quiet", "1");

        do
        {
            Assert.True(await watch.MoveNextAsync());
        }
        while (watch.Current.Events.Count == 0);

        Assert.Equal("1", Assert.Single(watch.Current.Events).Value.ToString());
        await watch.DisposeAsync();
    }

    [Fact]
    public async Task Lock_stays_exclusive_among_twenty_clients_when_the_leader_stops()
    {
        var clients = Enumerable.Range(0, 20).Select(_ => Cluster.CreateClient()).ToArray();
        var turns = clients.Select(TakeTurnAsync).ToArray();
        await Wait.UntilAsync(async () => (await TurnsAsync(clients[0])).Count >= 5);
        await (await Cluster.WaitForLeaderAsync()).StopAsync();
        await Task.WhenAll(turns);

        var all = await TurnsAsync(clients[0]);
        foreach (var client in clients)
        {
            await client.DisposeAsync();
        }

        // Critical sections never overlap: no write with another fencing token lies between a holder's two writes.
        var complete = all.GroupBy(static turn => turn.Fence).Count(static turn => turn.Count() == 2);
        Assert.True(complete >= clients.Length);
        Assert.Equal(all.Select(static turn => turn.Fence).Order(), all.Select(static turn => turn.Fence));
    }

    [Fact]
    public async Task Lease_is_reported_lost_when_no_member_can_renew_it()
    {
        await using var client = Cluster.CreateClient();
        var lease = await client.Lease.KeepNewAsync(TimeSpan.FromSeconds(3));
        Assert.False(lease.Lost.IsCancellationRequested);

        foreach (var node in Cluster.Nodes)
        {
            await node.StopAsync();
        }

        await Eventually.IsCancelledAsync(lease.Lost);
    }

    [Fact]
    public async Task Individual_members_can_be_queried()
    {
        await using var client = Cluster.CreateClient();
        await client.Kv.PutAsync("same", "everywhere");
        var members = await client.Cluster.GetMembersAsync();

        var revision = (await client.Kv.GetAsync("same")).Header.Revision;
        await Wait.UntilAsync(async () =>
        {
            var all = await Task.WhenAll(client.Endpoints.Select(at => client.Maintenance.GetStatusAsync(at)));
            return all.All(status => status.Header.Revision >= revision);
        });
        var hashes = await Task.WhenAll(
            client.Endpoints.Select(at => client.Maintenance.HashKvAsync(at, revision)));
        var leader = await client.Maintenance.GetStatusAsync((await Cluster.WaitForLeaderAsync()).Endpoint);

        Assert.Equal(["n1", "n2", "n3"], members.Members.Select(static member => member.Name).Order());
        Assert.Equal(leader.Header.MemberId, leader.Leader);
        Assert.Equal(client.Endpoints, hashes.Select(static hash => hash.Header.Endpoint));
        Assert.Single(hashes.Select(static hash => hash.Hash).Distinct());
    }

    // Acquires the lock and writes "enters" and then "leaves" while holding it. Starts over unless both writes are
    // known to have been applied.
    private static async Task TakeTurnAsync(QuorateClient client)
    {
        while (true)
        {
            await using var held = await client.Lock.AcquireAsync("turn");
            if (await SayAsync(client, held, "enters") && await SayAsync(client, held, "leaves"))
            {
                return;
            }
        }
    }

    private static async Task<bool> SayAsync(QuorateClient client, IHeldLock held, string word)
    {
        try
        {
            var said = new Op.Put($"turns/{held.Fence:D12}/{word}", $"{held.Fence}");
            return (await client.Kv.TxnAsync(new Txn { If = [held.IsHeld], Then = [said] })).Succeeded;
        }
        catch (QuorateException exception) when (exception.Reason == QuorateErrorReason.OutcomeUnknown)
        {
            return false;
        }
    }

    private static async Task<IReadOnlyList<(long Fence, long Revision)>> TurnsAsync(QuorateClient client)
    {
        var options = new GetOptions { Order = SortOrder.Ascending, SortBy = SortBy.CreateRevision };
        var found = await client.Kv.GetAsync(KeyRange.Prefix("turns/"), options);
        return [.. found.KeyValues.Select(static kv => (long.Parse(kv.Value.ToString()), kv.CreateRevision))];
    }

    // Retries after an unknown outcome. The compare skips the put if an earlier attempt was applied.
    private static async Task PutOnceAsync(QuorateClient client, string key, string value)
    {
        while (true)
        {
            try
            {
                await client.Kv.TxnAsync(new Txn
                {
                    If = [new Compare.Value(key, CompareResult.Equal, value)],
                    Else = [new Op.Put(key, value)],
                });
                return;
            }
            catch (QuorateException exception) when (exception.Reason == QuorateErrorReason.OutcomeUnknown)
            {
            }
        }
    }
}
