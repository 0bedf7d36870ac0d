using System.Text.Json;
using System.Text.Json.Serialization;
using Quorate.Client.Tests.Nodes;

namespace Quorate.Client.Tests;

/// <summary>Tests the client's helpers for string values, JSON values, and puts with a TTL.</summary>
public sealed partial class TypedValueTests(OneNode node) : IClassFixture<OneNode>
{
    private readonly IKvClient _kv = node.Client.Kv;

    [Fact]
    public async Task Strings_and_json_are_read_back_and_a_missing_key_is_null()
    {
        await _kv.PutStringAsync("empty", "");
        await _kv.PutJsonAsync("seat", new Seat("ada", 12), Json.Default.Seat);
        await _kv.PutStringAsync("bom", "\uFEFF" + await _kv.GetStringAsync("seat"));

        Assert.Equal("", await _kv.GetStringAsync("empty"));
        Assert.Equal(new Seat("ada", 12), await _kv.GetJsonAsync("bom", Json.Default.Seat));
        Assert.Null(await _kv.GetStringAsync("missing"));
        Assert.Null(await _kv.GetJsonAsync("missing", Json.Default.Seat));
        var error = await Assert.ThrowsAsync<JsonException>(() => _kv.GetJsonAsync("empty", Json.Default.Seat));
        Assert.StartsWith("The value of 'empty' is not valid JSON for Seat", error.Message);
    }

    [Fact]
    public async Task Key_expires_unless_a_later_put_replaces_its_ttl()
    {
        await _kv.PutAsync("extended", "1", TimeSpan.FromSeconds(1));
        await _kv.PutAsync("extended", "2", TimeSpan.FromHours(1));
        await _kv.PutAsync("expires", "1", TimeSpan.FromMilliseconds(1));

        await Wait.UntilAsync(async () => await _kv.GetStringAsync("expires") is null);

        var extended = (await _kv.GetAsync("extended")).First!;
        Assert.Equal(TimeSpan.FromHours(1), (await node.Client.Lease.GetAsync(extended.Lease)).Granted);
    }

    [Fact]
    public async Task Rejected_put_with_a_ttl_leaves_no_key_and_no_lease()
    {
        var options = new PutOptions { TimeToLive = TimeSpan.FromHours(1) };
        var before = await node.Client.Lease.ListAsync();

        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => _kv.PutAsync("no", "1", TimeSpan.Zero));
        await Assert.ThrowsAsync<ArgumentException>(() => _kv.PutAsync("no", "1", options with { Lease = new(1) }));
        await Assert.ThrowsAsync<ArgumentException>(
            () => _kv.TxnAsync(new Txn { Then = [new Op.Put("no", "1", options)] }));
        await Assert.ThrowsAsync<QuorateException>(() => _kv.PutAsync("no", "", options with { IgnoreValue = true }));

        Assert.Null(await _kv.GetStringAsync("no"));
        Assert.Empty((await node.Client.Lease.ListAsync()).Ids.Except(before.Ids));
    }

    private sealed record Seat(string Name, int Number);

    [JsonSerializable(typeof(Seat))]
    private sealed partial class Json : JsonSerializerContext;
}
