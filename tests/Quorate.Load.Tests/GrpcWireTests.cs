using System.Text.Json;

namespace Quorate.Load.Tests;

/// <summary>Tests the load generator's own HTTP/2 framing against a real node.</summary>
public sealed class GrpcWireTests : ClusterFixture
{
    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        await new LoadRun(Options("put=100"), TextWriter.Null).PrefillAsync(CancellationToken.None);
    }

    [Theory]
    [InlineData(1, 1, 100)]
    [InlineData(2, 300, 100)]

    // The values are larger than an HTTP/2 frame and than the initial flow-control windows.
    [InlineData(1, 3, 1_000_000)]
    public async Task Mixed_workload_completes_without_errors(int connections, int outstanding, int valueBytes)
    {
        var options = Options("put=20,get=20,txn=20,renew=20,grant=20") with
        {
            Connections = connections,
            Outstanding = outstanding,
            ValueBytes = valueBytes,
            Count = valueBytes > 1000 ? 40 : 2000,
        };
        var run = new LoadRun(options, TextWriter.Null);
        Assert.True((await run.GrantAsync(CancellationToken.None)).IsClean);

        var result = await run.MeasureAsync(CancellationToken.None);

        Assert.True(result.IsClean, result.ToText());
        var told = JsonDocument.Parse(result.ToJson()).RootElement;
        Assert.Equal(options.Count, told.GetProperty("operations").GetInt64());
        Assert.Equal(0, told.GetProperty("missing").GetInt64());
        Assert.All(Mix.Kinds, kind => Assert.NotEqual(0, told.GetProperty(kind.Name).GetProperty("count").GetInt64()));
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 200)]
    public async Task Renewals_over_open_streams_report_whether_the_lease_exists(bool exists, int missing)
    {
        var options = Options("renew=100") with
        {
            KeepsStreamsOpen = true,
            Connections = 2,
            Outstanding = 16,
            Count = 200,
        };
        var run = new LoadRun(options, TextWriter.Null);
        if (exists)
        {
            await run.GrantAsync(CancellationToken.None);
        }

        var result = JsonDocument.Parse((await run.MeasureAsync(CancellationToken.None)).ToJson()).RootElement;

        Assert.Equal(200, result.GetProperty("operations").GetInt64());
        Assert.Equal(missing, result.GetProperty("missing").GetInt64());
    }

    [Fact]
    public async Task Load_report_counts_missing_keys_and_rejected_requests()
    {
        var options = Options("get=50,renew=50") with { Keys = 1_000_000, Leases = 1_000_000, Count = 100 };

        var missing = await new LoadRun(options, TextWriter.Null).MeasureAsync(CancellationToken.None);
        var granted = new LoadRun(Options("renew=100"), TextWriter.Null);
        await granted.GrantAsync(CancellationToken.None);
        var twice = await granted.GrantAsync(CancellationToken.None);

        Assert.InRange(JsonDocument.Parse(missing.ToJson()).RootElement.GetProperty("missing").GetInt64(), 95, 100);
        Assert.Contains("(grpc 9: 10)", twice.ToText(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Range_reads_find_every_key_after_a_prefill_with_transactions()
    {
        var options = Options("get=100") with { Keys = 1005, PutsEach = 10, KeysEach = 2, Count = 2000 };
        var run = new LoadRun(options, TextWriter.Null);

        var filled = JsonDocument.Parse((await run.PrefillAsync(CancellationToken.None)).ToJson()).RootElement;
        var read = JsonDocument.Parse((await run.MeasureAsync(CancellationToken.None)).ToJson()).RootElement;

        Assert.Equal(101, filled.GetProperty("operations").GetInt64());
        Assert.Equal(2000, read.GetProperty("operations").GetInt64());
        Assert.Equal(0, read.GetProperty("missing").GetInt64());
    }

    [Theory]
    [InlineData(false, 100)]
    [InlineData(true, 0)]
    public async Task Transactions_stop_conflicting_once_the_client_knows_key_revisions(bool readFirst, int conflicts)
    {
        // 450 transactions make three passes over 150 keys. The first 100 keys already exist, and the run creates the
        // other 50.
        var options = Options("txn=100") with { Keys = 150, Outstanding = 1, Count = 450 };
        var run = new LoadRun(options, TextWriter.Null);
        if (readFirst)
        {
            await run.ReadRevisionsAsync(CancellationToken.None);
        }

        var result = JsonDocument.Parse((await run.MeasureAsync(CancellationToken.None)).ToJson()).RootElement;

        Assert.Equal(450, result.GetProperty("operations").GetInt64());
        Assert.Equal(conflicts, result.GetProperty("conflicts").GetInt64());
    }

    private LoadOptions Options(string mix) => new()
    {
        Endpoints = Server.ClientUrls,
        IsGrpc = true,
        Mix = Mix.TryParse(mix, out var shares) ? shares : throw new ArgumentException(mix),
        Keys = 100,
        Leases = 10,
        ValueBytes = 32,
        Outstanding = 4,
    };
}
