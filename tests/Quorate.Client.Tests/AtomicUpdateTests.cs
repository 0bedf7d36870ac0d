using System.Text.Json;
using Quorate.Client.Tests.Nodes;

namespace Quorate.Client.Tests;

[Collection("real nodes")]
public sealed class AtomicUpdateTests(OneNode node) : IClassFixture<OneNode>
{
    private readonly IKvClient _kv = node.OverSocket.Kv;
    private readonly string _key = $"{Guid.NewGuid()}";

    [Fact]
    public async Task One_concurrent_create_succeeds_and_the_others_leave_no_lease_behind()
    {
        var before = (await node.OverSocket.Lease.ListAsync()).Ids;
        var expiring = new PutOptions { TimeToLive = TimeSpan.FromHours(1) };

        var won = await Task.WhenAll(Enumerable.Range(0, 8).Select(n => _kv.PutIfAbsentAsync(_key, $"{n}", expiring)));

        var stored = (await _kv.GetAsync(_key)).First!;
        Assert.Equal($"{Assert.Single(won.Index(), static one => one.Item).Index}", stored.Value);
        Assert.Equal([stored.Lease], (await node.OverSocket.Lease.ListAsync()).Ids.Except(before));
    }

    [Fact]
    public async Task Conditional_writes_check_the_value_or_the_revision()
    {
        Assert.False(await _kv.CompareAndSetAsync(_key, "", "a"));
        await _kv.PutAsync(_key, "a");
        var read = (await _kv.GetAsync(_key)).First!;

        Assert.True(await _kv.PutIfUnchangedAsync(read, "b"));
        Assert.False(await _kv.CompareAndSetAsync(_key, "a", "c"));
        Assert.True(await _kv.CompareAndSetAsync(_key, "b", "a"));
        Assert.False(await _kv.PutIfUnchangedAsync(read, "d"));
        Assert.False(await _kv.DeleteIfUnchangedAsync(read));
        Assert.Equal("a!", await _kv.UpdateStringAsync(_key, static text => text + "!"));
        Assert.True(await _kv.DeleteIfUnchangedAsync((await _kv.GetAsync(_key)).First!));
    }

    [Fact]
    public async Task Concurrent_increments_return_each_number_once()
    {
        var numbers = await Task.WhenAll(Enumerable.Range(0, 30).Select(_ => _kv.IncrementAsync(_key)));

        Assert.Equal(Enumerable.Range(1, 30), numbers.Order().Select(static number => (int)number));
        Assert.Equal("30", await _kv.GetStringAsync(_key));
    }

    [Fact]
    public async Task Increment_keeps_the_lease_of_the_key_and_throws_on_overflow_or_a_non_decimal_value()
    {
        await _kv.PutAsync(_key, "5", TimeSpan.FromHours(1));

        await Assert.ThrowsAsync<OverflowException>(() => _kv.IncrementAsync(_key, long.MaxValue));
        Assert.Equal(-2, await _kv.IncrementAsync(_key, -7));
        Assert.NotEqual(LeaseId.None, (await _kv.GetAsync(_key)).First!.Lease);
        await _kv.PutAsync(_key, Counter.Encode(5));
        var error = await Assert.ThrowsAsync<QuorateException>(() => _kv.IncrementAsync(_key));
        Assert.Equal(QuorateErrorReason.NotCounter, error.Reason);
    }

    [Fact]
    public async Task Json_methods_work_without_a_JsonTypeInfo_argument()
    {
        Assert.Null(await _kv.GetJsonAsync<Cart>(_key));
        await _kv.PutJsonAsync(_key, new Cart(1), JsonSerializerOptions.Web);
        Assert.Equal("""{"items":1}""", await _kv.GetStringAsync(_key));

        await _kv.UpdateJsonAsync<Cart>(_key, static cart => new(cart!.Items + 1));

        Assert.Equal(new Cart(2), await _kv.GetJsonAsync<Cart>(_key));
    }

    private sealed record Cart(int Items);
}
