using Quorate.Client.Tests.Nodes;

namespace Quorate.Client.Tests;

public sealed class WatchOverSocketTests(OneNode node) : WatchTests(node.Client), IClassFixture<OneNode>;

public sealed class WatchInProcessTests(OneNode node) : WatchTests(node.InProcess), IClassFixture<OneNode>;

/// <summary>The client's watch API.</summary>
public abstract class WatchTests(QuorateClient client)
{
    private readonly IKvClient _kv = client.Kv;

    [Fact]
    public async Task Events_arrive_in_order_with_previous_values()
    {
        var first = await _kv.PutAsync("w/a", "1");
        await _kv.PutAsync("w/a", "2");
        await _kv.TxnAsync(new Txn { Then = [new Op.Put("w/b", "3"), new Op.Delete("w/a")] });
        var options = new WatchOptions { StartRevision = first.Header.Revision, ReturnPrevious = true };

        var events = await TakeAsync(client.Watch.WatchAsync(KeyRange.Prefix("w/"), options), 4);

        Assert.Equal(["Put w/a 1", "Put w/a 2", "Put w/b 3", "Delete w/a "], events.Select(Text));
        Assert.Equal([true, false, true, false], events.Select(static change => change.IsCreation));
        Assert.Equal([null, "1", null, "2"], events.Select(static change => change.Previous?.Value.ToString()));
        Assert.Equal(events[2].Revision, events[3].Revision);
    }

    [Fact]
    public async Task Watch_that_ignores_deletes_receives_every_put_made_after_its_creation()
    {
        var options = new WatchOptions { TellCreated = true, IgnoreDeletes = true };
        await using var watch = client.Watch.WatchAsync("live", options).GetAsyncEnumerator();

        Assert.True(await watch.MoveNextAsync());
        Assert.Empty(watch.Current.Events);
        await _kv.PutAsync("live", "1");
        Assert.True(await watch.MoveNextAsync());
        Assert.Equal("Put live 1", Text(Assert.Single(watch.Current.Events)));

        // Make the next writes only after the first event has arrived. Otherwise both puts could arrive in one
        // response, and the test expects one event per response.
        await _kv.DeleteAsync("live");
        await _kv.PutAsync("live", "2");
        Assert.True(await watch.MoveNextAsync());
        Assert.Equal("Put live 2", Text(Assert.Single(watch.Current.Events)));
    }

    [Fact]
    public async Task Idle_watch_receives_a_progress_notification_on_request()
    {
        var options = new WatchOptions { TellCreated = true, TellProgress = true };
        await using var watch = client.Watch.WatchAsync("quiet", options).GetAsyncEnumerator();
        Assert.True(await watch.MoveNextAsync());
        var elsewhere = await _kv.PutAsync("loud", "1");

        // Repeat the request, because a member ignores it until all watches on the stream have caught up.
        var next = watch.MoveNextAsync().AsTask();
        await Wait.UntilAsync(async () =>
        {
            await client.Watch.RequestProgressAsync();
            return next.IsCompleted;
        });

        Assert.True(await next);
        Assert.Empty(watch.Current.Events);
        Assert.True(watch.Current.Header.Revision >= elsewhere.Header.Revision);
    }

    [Fact]
    public async Task Slowly_read_watch_gets_every_event_and_does_not_block_other_watches()
    {
        const int count = 300;
        var options = new WatchOptions { TellCreated = true };
        await using var slow = client.Watch.WatchAsync("many", options).GetAsyncEnumerator();
        await using var quick = client.Watch.WatchAsync("last", options).GetAsyncEnumerator();
        Assert.True(await slow.MoveNextAsync());
        Assert.True(await quick.MoveNextAsync());

        for (var i = 0; i < count; i++)
        {
            await _kv.PutAsync("many", $"{i}");
        }

        await _kv.PutAsync("last", "x");
        Assert.True(await quick.MoveNextAsync());

        var seen = new List<string>();
        while (seen.Count < count && await slow.MoveNextAsync())
        {
            seen.AddRange(slow.Current.Events.Select(static change => change.Value.ToString()));
        }

        Assert.Equal(Enumerable.Range(0, count).Select(static i => $"{i}"), seen);
    }

    [Fact]
    public async Task Watch_over_compacted_history_names_the_oldest_revision_that_is_left()
    {
        var first = await _kv.PutAsync("lost", "1");
        var second = await _kv.PutAsync("lost", "2");
        await _kv.CompactAsync(second.Header.Revision);

        var ended = await Assert.ThrowsAsync<QuorateException>(() => TakeAsync(
            client.Watch.WatchAsync("lost", new WatchOptions { StartRevision = first.Header.Revision }), 1));

        Assert.Equal((QuorateErrorReason.Compacted, second.Header.Revision), (ended.Reason, ended.CompactRevision));
        var rest = client.Watch.WatchAsync("lost", new WatchOptions { StartRevision = ended.CompactRevision!.Value });
        Assert.Equal(["Put lost 2"], (await TakeAsync(rest, 1)).Select(Text));
    }

    [Fact]
    public async Task Rejected_watch_does_not_affect_others()
    {
        await using var good = client.Watch.WatchAsync("good", new WatchOptions { TellCreated = true })
            .GetAsyncEnumerator();
        Assert.True(await good.MoveNextAsync());

        var refused = await Assert.ThrowsAsync<QuorateException>(
            () => TakeAsync(client.Watch.WatchAsync(KeyRange.Between("z", "a")), 1));
        await _kv.PutAsync("good", "1");

        Assert.Equal("mvcc: watcher range is empty", refused.ServerMessage);
        Assert.True(await good.MoveNextAsync());
    }

    private static string Text(WatchEvent change) => $"{change.Kind} {change.Key} {change.Value}";

    private static async Task<List<WatchEvent>> TakeAsync(IAsyncEnumerable<WatchAnswer> answers, int count)
    {
        using var limit = new CancellationTokenSource(Wait.Limit);
        var events = new List<WatchEvent>();
        await foreach (var answer in answers.WithCancellation(limit.Token))
        {
            events.AddRange(answer.Events);
            if (events.Count >= count)
            {
                break;
            }
        }

        return events;
    }
}
