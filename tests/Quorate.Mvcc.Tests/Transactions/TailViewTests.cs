using static Quorate.Mvcc.Tests.TransactionStore;

namespace Quorate.Mvcc.Tests;

/// <summary>Compares a temporary view of uncommitted entries with a store that applies them.</summary>
public sealed class TailViewTests
{
    [Fact]
    public void View_that_includes_unapplied_entries_matches_the_store_after_they_are_applied()
    {
        for (var seed = 0; seed < 300; seed++)
        {
            var program = new byte[8192];
            new Random(seed).NextBytes(program);
            var maker = new CommandMaker(program);
            using var store = NewStore();
            ApplySome(store, maker, 30);
            store.CompactFully();
            using var before = store.State.OpenView();
            var tail = ApplySome(store, maker, 1 + (seed % 6));
            using var after = store.State.OpenView();

            using var ahead = TailView.TryOpen(before, tail)!;

            Assert.Equal((after.Revision, after.Hash), (ahead.Revision, ahead.Hash));
            for (var i = 0; i < 12; i++)
            {
                var (key, end) = SpanOf(maker);
                var query = new RangeQuery(key, end) { Limit = i % 4, Order = (SortOrder)(i % 3) };
                var (wanted, page) = (after.Range(query), ahead.Read(query));
                Assert.Equal(wanted.Kvs.Select(kv => $"{kv}"), page.Kvs.Select(kv => $"{kv}"));
                Assert.Equal(wanted.More, page.More);
            }
        }
    }

    [Fact]
    public void View_cannot_be_opened_if_an_unapplied_entry_has_an_unknown_command()
    {
        using var store = NewStore();
        using var view = store.State.OpenView();

        Assert.Null(TailView.TryOpen(
            view, [new(new AppliedId(1, 2), CommittedKind.Command, NextLevelTable.Add(1), WantsResult: false)]));
    }

    private static KeySpan SpanOf(CommandMaker maker) => Span(maker.Key()) with { RangeEnd = maker.RangeEnd() };

    private static CommittedEntry[] ApplySome(StoreDriver store, CommandMaker maker, int count) =>
    [
        .. Enumerable.Range(0, count).Select(_ =>
        {
            var command = Draw(maker, store.State.CurrentRevision.Value);
            store.Apply(command);
            return new CommittedEntry(
                store.State.Applied, CommittedKind.Command, CommandCodec.ToBytes(command), WantsResult: false);
        }),
    ];

    private static Command Draw(CommandMaker maker, long revision) => (maker.Next() % 10) switch
    {
        0 => new LeaseGrantCommand(7, 60),
        1 => new LeaseRevokeCommand(7),
        2 or 3 => Put(maker.Key()) with { Lease = 7 },
        4 or 5 => Add(maker.Key(), 1) with
        {
            Base = new Revision(maker.Revision(revision)),
            Reads = [SpanOf(maker)],
            Removes = [SpanOf(maker)],
        },
        _ => maker.Command(revision),
    };
}
