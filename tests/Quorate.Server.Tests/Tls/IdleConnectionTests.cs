using Microsoft.AspNetCore.Http;
using Quorate.Server.Tests.Grpc;
using Quorate.Server.Tests.Nodes;
using static Quorate.Server.Tests.Grpc.Http2Wire;

namespace Quorate.Server.Tests.Tls;

/// <summary>What a connection is charged while it is idle, busy or stalled.</summary>
[Trait("Tier", "Extended")]
public sealed class IdleConnectionTests(TlsListenerTests.Node node) : IClassFixture<TlsListenerTests.Node>
{
    private const int ResponseBytes = 300_000;
    private const byte Unknown = 0x20;

    private readonly MemoryBudget _budget = new(MemoryBudget.MinBytes, measureHeadroom: static () => 1L << 40);
    private readonly TestLog _log = new();

    private ConnectionMemory Memory => _budget.Connections;

    [FactNeeding(Needs.Linux)]
    public async Task OpenSsl_releases_the_record_buffers_of_an_idle_connection()
    {
        using var listener = await ListenAsync("https");
        using var wire = await OpenAsync(listener);

        await Wait.UntilAsync(() => Memory.Used == 32 << 10);
        Assert.Equal(0, _budget.Used);
    }

    [Theory]
    [InlineData("http")]
    [InlineData("https")]
    public async Task Busy_connection_gives_up_its_buffers_when_it_falls_silent_and_still_works(string scheme)
    {
        using var listener = await ListenAsync(scheme);
        using var wire = await OpenAsync(listener);
        var idle = await MeasureIdleAsync();

        for (var round = 0; round < 2; round++)
        {
            await Wait.UntilAsync(async () =>
            {
                for (var pings = 0; pings < 50; pings++)
                {
                    await wire.SettleAsync();
                }

                return Memory.Used >= idle + (scheme == "https" ? 40 << 10 : 8 << 10);
            });
            await Wait.UntilAsync(() => Memory.Used == idle);
        }
    }

    [Theory]
    [InlineData("http", "half a frame", 8)]
    [InlineData("https", "half a frame", 8)]
    [InlineData("https", "half a record", 32)]
    [InlineData("https", "a long record", 16)]
    [InlineData("http", "unfinished headers", 12)]
    public async Task Stalled_input_is_charged_and_closes_the_connection_only_if_memory_is_overdrawn(
        string scheme, string kind, int kibibytes)
    {
        using var listener = await ListenAsync(scheme);
        using var kept = await OpenAsync(listener);
        using var closed = await OpenAsync(listener);
        using var idle = await OpenAsync(listener);
        var before = await MeasureIdleAsync();

        await StallAsync(kept);
        await Wait.UntilAsync(() => Memory.Used >= before + (kibibytes << 10));
        Assert.Empty(_log.Lines);
        Memory.AddState(0, 2 * Memory.Limit);
        await StallAsync(closed);

        await closed.ReadToEndAsync();
        await _log.AwaitAsync("Closed a client connection");
        await idle.SendAsync(Frame(Ping, 0, 0, new byte[8]));
        await idle.NextAsync(Ping);

        Task StallAsync(Http2Wire wire) => kind switch
        {
            "half a frame" => wire.SendAsync(Frame(Unknown, 0, 0, new byte[100])[..50]),
            "half a record" => wire.Socket.SendAsync(new byte[] { 23, 3, 3, 1, 0, 0 }),
            "a long record" => wire.SendAsync(Frame(Unknown, 0, 0, new byte[16_000])),
            _ => wire.SendAsync(Frame(Headers, 0, 1, new byte[16_000])),
        };
    }

    [Theory]
    [InlineData(true, "2.0")]
    [InlineData(false, "2.0")]
    [InlineData(false, "1.1")]
    public async Task Large_TLS_records_are_sent_only_if_there_is_memory_to_spare(bool hasSpare, string version)
    {
        using var listener = await ListenAsync("https");
        using var http = new HttpClient(node.Handler(listener.Urls[0], out var url))
        {
            DefaultRequestVersion = Version.Parse(version),
        };
        await http.GetStringAsync($"{url}/small");
        var taken = hasSpare ? 0 : Memory.Limit / 2;
        var before = await MeasureIdleAsync() + taken;
        Memory.AddBuffers(taken);

        Assert.Equal(new string('x', ResponseBytes), await http.GetStringAsync(url));

        await Wait.UntilAsync(() => Memory.Used - before == (hasSpare ? 40 << 10 : 0));
    }

    [Fact]
    public async Task Unread_responses_take_little_buffer_space_when_the_budget_is_full()
    {
        using var listener = await ListenAsync("http");
        using var wire = await ConnectAsync(listener.Urls[0], window: 0);
        await wire.RepeatAsync(PlainHeadersOf("GET", "/"), [], times: 1);
        await wire.NextAsync(Headers);
        _budget.Add(_budget.Limit);

        await wire.SendAsync(Frame(WindowUpdate, 0, 1, [0x40, 0, 0, 0]));

        for (var received = 0; received < ResponseBytes;)
        {
            var length = (await wire.NextAsync(Data)).Payload.Length;
            Assert.InRange(length, 1, 12 << 10);
            received += length;
        }
    }

    [Fact]
    public void Record_boundaries_are_found_wherever_a_read_ends()
    {
        byte[] bytes = [23, 3, 3, 1, 4, .. new byte[260], 23, 3, 3, 0, 0, 23, 3, 3, 0, 2, 7, 7];
        for (var cut = 0; cut <= bytes.Length; cut++)
        {
            var records = default(TlsRecords);

            records.Advance(bytes.AsSpan(0, cut));
            Assert.Equal(cut is not (0 or 265 or 270 or 277), records.IsWithinRecord);
            records.Advance(bytes.AsSpan(cut));
            Assert.Equal((false, 260), (records.IsWithinRecord, records.LongestBytes));
        }
    }

    // Waits until no connection holds buffers, and returns the memory that they are charged then.
    private async Task<long> MeasureIdleAsync()
    {
        var used = 0L;
        await Wait.UntilAsync(() =>
        {
            used = Memory.Used;
            return Memory.CanSpare(Memory.Limit / 4) && Memory.Used == used;
        });
        return used;
    }

    private Task<ClientListener> ListenAsync(string scheme) => node.ListenAsync(
        $"{scheme}://127.0.0.1:0",
        static http => http.Response.WriteAsync(new string('x', http.Request.Path == "/small" ? 1 : ResponseBytes)),
        new ConnectionLimit(_budget, max: 100, new RejectionLogger(_log.CreateLogger(), TimeProvider.System)));

    private async Task<Http2Wire> OpenAsync(ClientListener listener)
    {
        var options = node.Ca.ClientOptions(node.Ca.Client());
        options.TargetHost = "localhost";
        var wire = await ConnectAsync(listener.Urls[0], tls: listener.Urls[0][4] == 's' ? options : null);
        await wire.SettleAsync();
        return wire;
    }
}
