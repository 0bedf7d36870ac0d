using static Quorate.Mvcc.Tests.StoreDriver;
using static Quorate.Mvcc.Tests.TransactionStore;

namespace Quorate.Mvcc.Tests;

/// <summary>Deduplication of writes by request id.</summary>
public sealed class SessionTableTests : IDisposable
{
    private readonly StoreDriver _store = NewStore();

    public void Dispose() => _store.Dispose();

    [Fact]
    public void Repeated_request_gets_the_original_result_even_after_a_snapshot_load()
    {
        _store.Put("a", "1");
        var first = _store.Request(1, new DeleteRangeCommand(Bytes("a")));
        _store.Put("a", "2");
        using var loaded = new StoreDriver(Load(SnapshotOf(_store.State)));

        var again = loaded.Request(1, new DeleteRangeCommand(Bytes("a")));

        Assert.Equal((true, first.Revision, 1), (again.IsReplayed, again.Revision, again.Deleted));
        Assert.NotNull(loaded.Get("a"));
        Assert.Equal(ApplyError.RequestIdReused, loaded.Request(1, new DeleteRangeCommand(Bytes("b"))).Error);
    }

    [Fact]
    public void Duplicate_of_a_failed_request_gets_the_original_error_even_if_it_would_now_succeed()
    {
        _store.Put("n", "text");
        _store.Request(1, Add("n", 1));
        _store.Delete("n");

        Assert.Equal(ApplyError.NotACounter, _store.Request(1, Add("n", 1)).Error);
    }

    [Fact]
    public void Full_table_evicts_the_oldest_request_and_rejects_its_retry()
    {
        var table = SessionTable.Empty;
        for (var id = 1UL; id <= TransactionLimits.RequestIdsMax + 1; id++)
        {
            table = table.With(new SessionTable.Row(id, 0, id) { Revision = new Revision((long)id) });
        }

        Assert.Equal(TransactionLimits.RequestIdsMax, table.Rows);
        Assert.Null(table.Replay(new SessionTable.Row(1, 0, 0)));
        Assert.Null(table.Replay(new SessionTable.Row(0, 0, 0), firstTriedAfter: new Revision(3)));
        Assert.Equal(
            ApplyError.RequestIdForgotten,
            table.Replay(new SessionTable.Row(1, 0, 0), firstTriedAfter: new Revision(1))?.Error);
        Assert.NotNull(table.Replay(new SessionTable.Row(2, 0, 0)));
    }

    [Fact]
    public void Rows_behave_like_a_queue_and_earlier_versions_do_not_change()
    {
        var random = new Random(1);
        var (rows, first) = (RequestRows.Empty, 0);
        List<SessionTable.Row> added = [];
        List<(RequestRows Rows, int First, int End)> versions = [];
        for (var round = 0; round < 40; round++)
        {
            for (var left = random.Next(round % 2 == 0 ? 20 : 1000); left > 0; left--)
            {
                added.Add(new((ulong)random.NextInt64(), 0, (ulong)added.Count));
                rows = rows.Add(added[^1]);
            }

            var count = round % 10 == 0 ? rows.Count : random.Next(rows.Count / 3);
            rows = rows.RemoveOldest(count);
            first += count;
            versions.Add((rows, first, added.Count));
        }

        Assert.All(versions, one =>
        {
            var expected = added[one.First..one.End];
            Assert.True(expected.SequenceEqual(one.Rows.All));
            Assert.True(expected.SequenceEqual(Enumerable.Range(0, one.Rows.Count).Select(at => one.Rows[at])));
            Assert.True(expected.SequenceEqual(added.Select(row => one.Rows.Find(row.Id)).OfType<SessionTable.Row>()));
        });
    }

    [Fact]
    public void Request_ids_are_not_allowed_until_every_member_supports_them()
    {
        using var old = new StoreDriver();
        old.Apply(new FeatureLevelCommand(2));
        var put = CommandCodec.ToBytes(Put("a"), new CommandHead(Session: 1));

        Assert.Equal((false, true), (old.State.Allows(put), _store.State.Allows(put)));
    }
}
