namespace Quorate.Mvcc.Tests;

/// <summary>
/// The fast path for gets must return the same results as a range read, and fall back to the slow path instead of
/// waiting for the disk.
/// </summary>
public sealed class ResidentGetTests : IDisposable
{
    private readonly MemoryRecordStore _files = new();
    private readonly StoreDriver _store;

    public ResidentGetTests()
    {
        _store = new StoreDriver(Checkpoints.Options(_files));
        _store.Put("in a file", "old");
        _store.Put("in a file", "new");
        _store.Put("empty", "");
        _store.Put("deleted", "gone");
        _store.Delete("deleted");
        Checkpoints.Take(_store.State);
        _store.Put("in the tail", "fresh");
    }

    [Theory]
    [InlineData("in a file")]
    [InlineData("in the tail")]
    [InlineData("empty")]
    [InlineData("deleted")]
    [InlineData("absent")]
    public void A_get_returns_the_same_result_as_a_range_read(string key)
    {
        using var view = _store.State.OpenView();
        foreach (var (noCount, accepts) in new[] { (false, true), (true, true), (false, false) })
        {
            var query = new RangeQuery(StoreDriver.Bytes(key)) { NoCount = noCount };
            var (fast, general) = (new Sink(accepts), new Sink(accepts));

            var got = Assert.IsType<RangeResult>(ResidentGet.TryRead(view, query, fast, out _));

            Assert.Equal(Describe(view.Range(query, general), general), Describe(got, fast));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_get_falls_back_to_the_slow_path_for_an_uncached_or_damaged_value(bool isCold)
    {
        using var view = _store.State.OpenView();
        var sink = new Sink(accepts: true);
        _files.IsResident = !isCold;
        _files.Files[0].Bytes[_files.Files[0].Bytes.AsSpan().IndexOf("new"u8)] ^= isCold ? (byte)0 : (byte)1;

        Assert.Null(ResidentGet.TryRead(view, new RangeQuery(StoreDriver.Bytes("in a file")), sink, out _));

        Assert.Empty(sink.Seen);
    }

    public void Dispose() => _store.Dispose();

    private static string Describe(RangeResult result, Sink sink) =>
        $"{result.Error} {result.Revision} {result.Taken} {result.Count} {result.More} "
        + $"{Convert.ToHexString(result.Cursor.Span)} {string.Join(',', sink.Seen)}";

    private sealed class Sink(bool accepts) : IRangeSink
    {
        public List<string> Seen { get; } = [];

        public bool TryTake(in StoredKeyValue kv)
        {
            Seen.Add($"{Convert.ToHexString(kv.Value)} {kv.CreateRevision} {kv.ModRevision} {kv.Version}");
            return accepts;
        }
    }
}
