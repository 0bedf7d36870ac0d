using Google.Protobuf;
using Quorate.Client.Tests.Nodes;
using Quorate.Client.Tests.Security;

namespace Quorate.Client.Tests;

/// <summary>A watch whose reader falls behind.</summary>
public sealed class WatchBufferTests(OneNode node) : IClassFixture<OneNode>
{
    private readonly Watcher _watcher = new("key", new WatchOptions { MaxBufferedBytes = 25_000 }, responsesMax: 1);

    [Fact]
    public void Limit_in_bytes_pauses_within_a_fragmented_response_but_not_within_a_revision()
    {
        Assert.Equal([true, true, false], new[] { TryTake(1, 2), TryTake(2, 3), TryTake(3, 4) });

        Assert.Equal(3, _watcher.ToRequest().StartRevision);
        Assert.Equal([1], Read());
        Assert.Equal([2, 2], Read());
        Assert.True(TryTake(3, 3, 4));
    }

    [Theory]
    [InlineData(false, 0, true)]
    [InlineData(true, 0, false)]
    [InlineData(true, 5, true)]
    public void Fragments_are_requested_unless_they_are_avoided_without_a_backlog(bool avoid, long from, bool expected)
    {
        var watcher = new Watcher("key", new() { AvoidFragments = avoid, StartRevision = from }, responsesMax: 1);

        Assert.Equal(expected, watcher.ToRequest().Fragment);
    }

    [Fact]
    public void Watch_that_has_caught_up_continues_without_fragments_until_it_is_interrupted()
    {
        var watcher = new Watcher("key", new() { AvoidFragments = true, StartRevision = 5 }, responsesMax: 1);
        watcher.ToRequest();
        watcher.OnCreated(default(AnswerHeader) with { Revision = 100 });
        Assert.False(watcher.HasCaughtUp);

        watcher.TryTake(new() { Events = { new Protocol.Event { Kv = new() { ModRevision = 100 } } } }, default);

        Assert.True(watcher.HasCaughtUp);
        Assert.True(watcher.ToRequest() is { Fragment: false, StartRevision: 101 });
        Assert.True(watcher.ToRequest().Fragment);
    }

    [Fact]
    public void Progress_notification_ends_the_catch_up_but_does_not_move_the_start_revision()
    {
        var watcher = new Watcher("key", new() { AvoidFragments = true, StartRevision = 5 }, responsesMax: 1);
        var header = default(AnswerHeader) with { Revision = 100 };
        watcher.ToRequest();
        watcher.OnCreated(header);

        watcher.Reached(header);

        Assert.True(watcher.ToRequest() is { Fragment: false, StartRevision: 5 });
    }

    [Fact]
    public void Premature_progress_notification_does_not_make_a_paused_watch_skip_events()
    {
        TryTake(1, 2, 3, 4);
        _watcher.Reached(default(AnswerHeader) with { Revision = 100 });

        Assert.False(TryTake(5));
        Assert.Equal(4, _watcher.ToRequest().StartRevision);
    }

    [Fact]
    public async Task Paused_watch_that_detects_rollbacks_fails_after_a_reconnect()
    {
        using var limit = new CancellationTokenSource(Wait.Limit);
        using var proxy = new FaultyLink(node.Client.Endpoints[0]);
        await using var client = new QuorateClient(SecureNode.Patient(proxy.Endpoint));
        var options = new WatchOptions { CreatedNotify = true };
        await using var slow = client.Watch
            .WatchAsync("key", options with { MaxBufferedBytes = 1, DetectsRollback = true }, limit.Token)
            .GetAsyncEnumerator();
        await using var fast = client.Watch.WatchAsync("key", options, limit.Token).GetAsyncEnumerator();
        await slow.MoveNextAsync();
        await fast.MoveNextAsync();
        for (var i = 0; i < 3; i++)
        {
            await PutAsync();
        }

        proxy.Reconnect(node.Client.Endpoints[0]);
        await PutAsync();

        await slow.MoveNextAsync();
        var error = await Assert.ThrowsAsync<QuorateException>(async () => await slow.MoveNextAsync());
        Assert.Equal(QuorateErrorReason.Compacted, error.Reason);

        async Task PutAsync()
        {
            await node.InProcess.Kv.PutAsync("key", "1");
            await fast.MoveNextAsync();
        }
    }

    [Fact]
    public async Task Watch_of_an_oversized_key_does_not_end_the_other_watches()
    {
        using var limit = new CancellationTokenSource(Wait.Limit);
        await using var client = new QuorateClient(SecureNode.Patient(node.Endpoint));
        await using var healthy =
            client.Watch.WatchAsync("healthy", new() { CreatedNotify = true }, limit.Token).GetAsyncEnumerator();
        await healthy.MoveNextAsync();

        var error = await Assert.ThrowsAsync<QuorateException>(
            async () => await client.Watch.WatchAsync(new string('x', 3 << 20)).FirstAsync(limit.Token));
        await client.Kv.PutAsync("healthy", "1");

        Assert.Equal(QuorateErrorReason.TooLarge, error.Reason);
        Assert.True(await healthy.MoveNextAsync());
    }

    // Receives a fragment with an event of 10 kB for each revision.
    private bool TryTake(params long[] revisions)
    {
        var value = ByteString.CopyFrom(new byte[10_000]);
        var events = revisions.Select(at => new Protocol.Event { Kv = new() { ModRevision = at, Value = value } });
        return _watcher.TryTake(new() { Fragment = true, Events = { events } }, header: default);
    }

    private IEnumerable<long> Read()
    {
        Assert.True(_watcher.Responses.TryRead(out var response));
        _watcher.OnRead(response);
        return response.Events.Select(static change => change.Revision);
    }
}
