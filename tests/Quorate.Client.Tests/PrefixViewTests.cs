using Grpc.Core.Interceptors;
using Grpc.Net.Client;
using Quorate.Client.Tests.Nodes;
using Quorate.Client.Tests.Security;

namespace Quorate.Client.Tests;

/// <summary>The live local view of a prefix.</summary>
public sealed class PrefixViewTests(OneNode node) : IClassFixture<OneNode>, IDisposable
{
    private readonly IKvClient _kv = node.InProcess.Kv;
    private readonly FaultyLink _proxy = new(node.Client.Endpoints[0]);
    private readonly CancellationTokenSource _limit = new(Wait.Limit);

    public void Dispose()
    {
        _proxy.Dispose();
        _limit.Dispose();
    }

    [Fact]
    public async Task View_loads_all_pages_and_applies_a_transaction_atomically()
    {
        foreach (var chunk in Enumerable.Range(0, 2100).Chunk(100))
        {
            await _kv.TxnAsync(new Txn { Then = [.. chunk.Select(static i => new Op.Put($"all/{i}", "old"))] });
        }

        await using var view = await node.Client.OpenViewAsync("all/");
        await using var snapshots = view.WatchAsync(_limit.Token).GetAsyncEnumerator();
        await snapshots.MoveNextAsync();
        var first = snapshots.Current;

        var txn = await _kv.TxnAsync(new Txn { Then = [new Op.Put("all/1", "new"), new Op.Delete("all/2")] });
        await snapshots.MoveNextAsync();

        Assert.Equal((2100, "old"), (first.Count, first.GetString("all/1")));
        var second = snapshots.Current;
        Assert.Equal((2099, "new", txn.Header.Revision), (second.Count, second.GetString("all/1"), second.Revision));
    }

    [Fact]
    public async Task Waiting_for_a_revision_completes_even_if_it_changed_only_keys_outside_the_prefix()
    {
        await using var view = await node.Client.OpenViewAsync("quiet/");
        var revision = (await _kv.PutAsync("loud", "1")).Header.Revision;

        var snapshot = await view.WaitForRevisionAsync(revision, _limit.Token);

        Assert.Equal((0, revision), (snapshot.Count, snapshot.Revision));
    }

    [Fact]
    public async Task Waiting_for_a_revision_completes_while_the_client_watches_a_future_revision()
    {
        await using var view = await node.Client.OpenViewAsync("quiet/");
        var revision = (await _kv.PutAsync("loud", "1")).Header.Revision;
        var future = new WatchOptions { StartRevision = revision + 1, CreatedNotify = true };
        await using var watch = node.Client.Watch.WatchAsync("loud", future, _limit.Token).GetAsyncEnumerator();
        await watch.MoveNextAsync();
        await using var newerView = await node.Client.OpenViewAsync("newer/");

        Assert.Equal(revision, (await view.WaitForRevisionAsync(revision, _limit.Token)).Revision);
    }

    [Fact]
    public async Task View_catches_up_after_the_changes_that_it_missed_are_compacted()
    {
        await _kv.PutAsync("gap/deleted", "1");
        await using var client = new QuorateClient(SecureNode.Patient(_proxy.Endpoint));
        await using var view = await client.OpenViewAsync("gap/");
        _proxy.IsCut = true;
        await _kv.DeleteAsync("gap/deleted");
        await _kv.PutAsync("gap/missed", "1");
        await _kv.CompactAsync((await _kv.PutAsync("other", "1")).Header.Revision);

        _proxy.Reconnect(node.Client.Endpoints[0]);
        await Wait.UntilAsync(() => view.Current.ContainsKey("gap/missed"));
        var later = await _kv.PutAsync("gap/later", "1");

        var snapshot = await view.WaitForRevisionAsync(later.Header.Revision, _limit.Token);
        Assert.Equal(["gap/later", "gap/missed"], snapshot.Keys);
    }

    [Fact]
    public async Task View_reloads_from_a_cluster_that_was_restored_to_an_older_revision()
    {
        await using var nodes = new CalmNodes();
        var restored = await nodes.StartFirstAsync();
        await restored.Client.Kv.PutAsync("back/restored", "1");
        await using var client = new QuorateClient(SecureNode.Patient(_proxy.Endpoint));
        await using var view = await client.OpenViewAsync("back/");
        for (var i = 0; i < 5; i++)
        {
            await view.WaitForRevisionAsync((await _kv.PutAsync("back/lost", "1")).Header.Revision, _limit.Token);
        }

        _proxy.Reconnect(restored.Endpoint);

        await Wait.UntilAsync(() => view.Current.ContainsKey("back/restored"));
        Assert.Single(view.Current);
    }

    [Fact]
    public async Task View_reloads_after_a_restore_with_the_same_cluster_id_and_a_higher_revision()
    {
        await using var originals = new CalmNodes();
        var original = await originals.StartFirstAsync();
        _proxy.Reconnect(original.Endpoint);
        using var channel = GrpcChannel.ForAddress(
            $"http://{_proxy.Endpoint}", new() { HttpHandler = new SocketsHttpHandler { UseProxy = false } });
        await using var client = new QuorateClient(channel.Intercept(SameClusterId()));
        await using var view = await client.OpenViewAsync("same/");
        var before = (await original.Client.Kv.PutAsync("same/key", "lost")).Header;
        await view.WaitForRevisionAsync(before.Revision, _limit.Token);
        await using var nodes = new CalmNodes();
        var restored = await nodes.StartFirstAsync();
        await restored.Client.Kv.PutAsync("same/key", "restored");
        var after = (await restored.Client.Kv.PutAsync("other", "1")).Header;

        _proxy.Reconnect(restored.Endpoint);

        Assert.Equal(before.Revision + 1, after.Revision);
        Assert.Equal("restored", (await view.WaitForRevisionAsync(after.Revision, _limit.Token)).GetString("same/key"));
    }

    [Fact]
    public async Task Disposing_the_client_ends_pending_watch_and_wait_calls_on_its_view()
    {
        var client = new QuorateClient(SecureNode.Patient(_proxy.Endpoint));
        await using var view = await client.OpenViewAsync("ends/");
        var reading = view.WatchAsync(_limit.Token).CountAsync();
        var waiting = view.WaitForRevisionAsync(long.MaxValue, _limit.Token);

        await client.DisposeAsync();

        Assert.Equal(1, await reading);
        await Assert.ThrowsAsync<ObjectDisposedException>(() => waiting);
    }

    // Gives all watch responses the same cluster ID, so that two single-node clusters look like one cluster before and
    // after a restore. A multi-node cluster keeps its ID, which derives from its members and token. A single-node
    // cluster gets a random ID.
    private static WatchRewriter SameClusterId() => new(static response => response.Header.ClusterId = 1);
}
