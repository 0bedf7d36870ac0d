using Grpc.Core;
using Quorate.Protocol;
using Quorate.Server.Api.Grpc;
using Quorate.Server.Tests.Http;
using static Quorate.Server.Tests.Grpc.GrpcNode;

namespace Quorate.Server.Tests.Grpc;

/// <summary>Tests a watch stream with a fake client that reads each response only when the test allows it.</summary>
public sealed class WatchStreamTests
{
    [Fact]
    public async Task Stream_stops_accepting_requests_until_the_client_reads_its_responses()
    {
        await using var api = await ApiUnderTest.StartAsync();
        var client = new Client();
        var stream = StreamOf(api);
        using var ends = new CancellationTokenSource();
        var writing = stream.WriteAllAsync(client, answer => answer.ToMessage(), ends.Token);

        var taken = 0;
        while (stream.HasSpaceAsync(ends.Token).IsCompleted)
        {
            stream.Take(Create("a"));
            taken++;
        }

        var room = stream.HasSpaceAsync(ends.Token);
        Assert.InRange(taken, 100, 10_000);
        Assert.False(room.IsCompleted);
        await client.TakeAsync(taken);
        await room;
        await ends.CancelAsync();
        await writing;
    }

    [Fact]
    public async Task Stream_can_be_set_to_cancel_its_watchers_whenever_a_snapshot_is_installed()
    {
        await using var api = await ApiUnderTest.StartAsync();
        var (client, hub) = (new Client(), api.Member.Watches);
        var stream = StreamOf(api);
        using var ends = new CancellationTokenSource();
        var serving = Task.WhenAll(
            stream.WriteAllAsync(client, answer => answer.ToMessage(), ends.Token),
            stream.CancelAtSnapshotsAsync(ends.Token));

        for (var id = 0; id < 2; id++)
        {
            stream.Take(Create("a"));
            hub.SnapshotInstalled();
            await client.TakeAsync(2);
            Assert.Equal(id, client.Taken[^1].WatchId);
            Assert.Equal("quorate: snapshot installed", client.Taken[^1].CancelReason);
        }

        await ends.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => serving);
    }

    [Fact]
    public async Task Progress_notifications_reach_only_active_watchers_that_requested_them()
    {
        await using var api = await ApiUnderTest.StartAsync();
        var (client, hub) = (new Client(), api.Member.Watches);
        var stream = StreamOf(api);
        using var ends = new CancellationTokenSource();
        var writing = stream.WriteAllAsync(client, answer => answer.ToMessage(), ends.Token);
        foreach (var wantsNotes in (bool[])[true, false, true])
        {
            stream.Take(new WatchRequest { CreateRequest = new WatchCreateRequest { ProgressNotify = wantsNotes } });
        }

        stream.AskForNotes();
        stream.Take(new WatchRequest { CancelRequest = new WatchCancelRequest { WatchId = 0 } });
        hub.Pump(1);
        await client.TakeAsync(5);

        Assert.Equal(2, Assert.Single(client.Taken, answer => !answer.Created && !answer.Canceled).WatchId);
        await ends.CancelAsync();
        await writing;
    }

    private static WatchStream StreamOf(ApiUnderTest api) => new(
        api.Services.Watches.Open(Caller.Node).Value, new GrpcCalls(api.Services, TimeProvider.System), 1 << 20);

    private static WatchRequest Create(string key) =>
        new() { CreateRequest = new WatchCreateRequest { Key = Bytes(key) } };

    /// <summary>Accepts a response only when the test allows it.</summary>
    private sealed class Client : IServerStreamWriter<WatchResponse>
    {
        private readonly SemaphoreSlim _mayTake = new(0);
        private readonly SemaphoreSlim _taken = new(0);

        public List<WatchResponse> Taken { get; } = [];

        public WriteOptions? WriteOptions { get; set; }

        public async Task TakeAsync(int count)
        {
            _mayTake.Release(count);
            for (var i = 0; i < count; i++)
            {
                Assert.True(await _taken.WaitAsync(TimeSpan.FromMinutes(1)), "nothing more is told");
            }
        }

        public async Task WriteAsync(WatchResponse message)
        {
            await _mayTake.WaitAsync();
            Taken.Add(message);
            _taken.Release();
        }

        public async Task WriteAsync(WatchResponse message, CancellationToken cancellationToken)
        {
            await _mayTake.WaitAsync(cancellationToken);
            Taken.Add(message);
            _taken.Release();
        }
    }
}
