using Quorate.Cli.Ctl.Mirroring;
using Quorate.Cli.Tests.Fakes;
using Quorate.Client;

namespace Quorate.Cli.Tests.Maintenance;

/// <summary>Separate clusters for <c>make-mirror --standby</c>, which mirror the prefix <c>p/</c>.</summary>
public abstract class StandbyFixture : IAsyncLifetime
{
    private protected const string PositionKey = "p/__quorate_mirror__", Following = "following changes";

    private protected RealNode Source { get; } = new();

    private protected RealNode Destination { get; } = new();

    /// <summary>A cluster that is started only by the tests that need it.</summary>
    private protected RealNode Third { get; } = new();

    private protected IKvClient From => Source.Client.Kv;

    private protected IKvClient To => Destination.Client.Kv;

    public Task InitializeAsync() => Task.WhenAll(Source.InitializeAsync(), Destination.InitializeAsync());

    public Task DisposeAsync() => Task.WhenAll(Source.DisposeAsync(), Destination.DisposeAsync(), Third.DisposeAsync());

    private protected static async Task FillAsync(IKvClient kv, string prefix, int count)
    {
        foreach (var puts in Enumerable.Range(0, count).Select(i => new Op.Put($"{prefix}{i:D4}", "1")).Chunk(100))
        {
            await kv.TxnAsync(new Txn { Then = puts });
        }
    }

    private protected static async Task<IEnumerable<string>> ReadAsync(RealNode node) =>
        from kv in (await node.Client.Kv.GetAsync(KeyRange.Prefix("p/"))).KeyValues
        where kv.Key != PositionKey
        select $"{kv.Key}={kv.Value}";

    private protected static async Task<string[]> ReadMetricsAsync(string address)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        return (await http.GetStringAsync(new Uri($"http://{address}/metrics"))).Split('\n');
    }

    private protected static async Task<bool> IsCaughtUpAsync(string address) =>
        (await ReadMetricsAsync(address)).Contains("quorate_mirror_lag_seconds 0");

    private protected static Task AwaitEqualAsync(RealNode from, RealNode to) =>
        Wait.UntilAsync(async () => (await ReadAsync(from)).SequenceEqual(await ReadAsync(to)));

    private protected static LongRun StartBetween(string from, string to, params string[] flags) =>
        LongRun.StartAt(from, ["make-mirror", to, "--standby", "--prefix=p/", .. flags]);

    private protected LongRun Start(params string[] flags) =>
        StartBetween(Source.Endpoint, Destination.Endpoint, flags);

    private protected Task AwaitEqualAsync() => AwaitEqualAsync(Source, Destination);

    private protected async Task<StandbyPosition> ReadPositionAsync(long revision = 0) =>
        StandbyPosition.Parse((await To.GetAsync(PositionKey, new() { Revision = revision })).First)!;

    private protected async Task<TestRun> RunAsync(params string[] flags)
    {
        using var run = Start(flags);
        return await run.EndAsync();
    }

    // Runs the mirror until the sides are equal, and returns its output.
    private protected async Task<string> SyncAsync()
    {
        using var mirror = Start();
        await mirror.AwaitAsync(Following);
        await AwaitEqualAsync();
        return (await mirror.StopAsync()).Out;
    }
}
