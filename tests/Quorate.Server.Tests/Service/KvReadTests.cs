using System.Text;
using Quorate.Mvcc;
using Quorate.Server.Services;
using Quorate.Server.Tests.Http;
using Shared;

namespace Quorate.Server.Tests.Service;

/// <summary>Reads through the service layer, without an API in front of it.</summary>
public sealed class KvReadTests
{
    [Theory]
    [InlineData(SortOrder.None, 2, "c b", true)]
    [InlineData(SortOrder.None, 3, "d c b", true)]
    [InlineData(SortOrder.None, 4, "d c b a", false)]
    [InlineData(SortOrder.None, 0, "d c b a", false)]
    [InlineData(SortOrder.Ascend, 2, "d c", true)]
    public async Task Range_with_a_sort_target_but_no_sort_order_is_limited_before_sorting_as_in_etcd(
        SortOrder order, int limit, string keys, bool more)
    {
        await using var api = await ApiUnderTest.StartAsync();
        foreach (var (key, value) in (ReadOnlySpan<(string, string)>)[("a", "4"), ("b", "3"), ("c", "2"), ("d", "1")])
        {
            api.Member.Apply(new PutCommand(Bytes(key), Bytes(value)));
        }

        var query = new RangeQuery(Bytes("a"), KeyRange.FromKey)
        {
            Order = order,
            OrderBy = SortTarget.Value,
            Limit = limit,
        };
        var outcome = await api.Services.Kv.RangeAsync(query, Now());
        Assert.True(outcome.TryGet(out var reading, out _));
        var page = new Page();
        while (!reading.IsOver)
        {
            Assert.Null(await reading.ReadNextAsync(page));
        }

        Assert.Equal(keys, string.Join(' ', page.Keys));
        Assert.Equal((more, 4L), (reading.More, reading.Count));
    }

    [Fact]
    public async Task Hash_is_computed_at_the_requested_revision_and_fails_for_a_future_one()
    {
        await using var api = await ApiUnderTest.StartAsync();
        api.Member.Apply(new PutCommand(Bytes("a"), Bytes("1")));
        api.Member.Apply(new PutCommand(Bytes("a"), Bytes("2")));

        var newest = await api.Services.Kv.HashAsync(revision: 0, Now());
        var older = await api.Services.Kv.HashAsync(revision: 2, Now());
        var future = await api.Services.Kv.HashAsync(revision: 9, Now());

        Assert.Equal((new Revision(3), new Revision(3)), (newest.Value.Hash.Revision, newest.Value.Current));
        Assert.NotEqual(newest.Value.Hash.Hash, older.Value.Hash.Hash);
        Assert.Equal(FailureCode.FutureRevision, future.Rejected?.Code);
    }

    private static CallOptions Now() => new(Deadline.After(TimeProvider.System, TimeSpan.FromSeconds(10)), Caller.Node);

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    // A sink that accepts one key and then reports that it is full, so each page of a read has one key.
    private sealed class Page : IRangeSink
    {
        private bool _isFull;

        public List<string> Keys { get; } = [];

        public bool TryTake(in StoredKeyValue kv)
        {
            _isFull = !_isFull;
            if (_isFull)
            {
                Keys.Add(Encoding.UTF8.GetString(kv.Key));
            }

            return _isFull;
        }
    }
}
