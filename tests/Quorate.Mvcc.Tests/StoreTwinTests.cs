using FsCheck;
using FsCheck.Fluent;

namespace Quorate.Mvcc.Tests;

/// <summary>
/// Compares the store with a reference model under random commands, with varied batching and interleaved compaction
/// steps.
/// </summary>
public sealed class StoreTwinTests
{
    [Fact]
    public void Store_matches_the_model_after_any_command_sequence() =>
        Prop.ForAll<byte[]>(RunsAsTwin).Check(Config.QuickThrowOnFailure.WithMaxTest(300).WithEndSize(400));

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    [Trait("Tier", "Simulator")]
    public void Store_matches_the_model_with_more_seeds(int seed) =>
        Store_matches_the_model_after_a_long_command_sequence(seed);

    [Theory]
    [InlineData(1)]
    public void Store_matches_the_model_after_a_long_command_sequence(int seed)
    {
        var program = new byte[12_000];
        new Random(seed).NextBytes(program);

        RunsAsTwin(program);
    }

    private static void RunsAsTwin(byte[] program)
    {
        var maker = new CommandMaker(program);
        var twin = new TwinStore();
        using var store = new StoreDriver();
        using var other = new StoreDriver();
        var step = 0;
        while (!maker.IsDone)
        {
            var command = maker.Command(twin.Revision);
            var expected = twin.Apply(command);
            ApplyResult? read = command is TxnCommand txn && txn.OnlyReads() ? ReadNow(store, txn) : null;
            var result = store.Apply(command);
            other.Gather(command, wantsResult: step % 3 == 0);

            Assert.Equal(expected.Error, result.Error);
            Assert.Equal(expected.Lines, TwinQuery.Lines(result, command));
            Assert.Equal(twin.Revision, result.Revision.Value);
            if (read is { } answer)
            {
                Assert.Equal((result.Error, result.Revision), (answer.Error, answer.Revision));
                Assert.Equal(expected.Lines, TwinQuery.Lines(answer, command));
            }

            if (step++ % 7 == 0)
            {
                store.State.CompactStep(1 + (maker.Next() * 16));
                other.Flush();
                QueriesAgree(maker, twin, store.State);
            }
        }

        other.Flush();
        AllRevisionsAgree(twin, store.State);
        Assert.Equal(store.State.Hash, other.State.Hash);
        SnapshotsAgree(twin, store, other);
    }

    // Runs a read-only transaction directly on a view. The result must equal that of applying it as a log entry.
    private static ApplyResult ReadNow(StoreDriver store, TxnCommand txn)
    {
        using var view = store.State.OpenView();
        return view.Run(txn);
    }

    // Asserts that two stores that applied the same commands write identical snapshots. They differ in how they batched
    // the commands, and only the first has reclaimed the space of compacted history.
    private static void SnapshotsAgree(TwinStore twin, StoreDriver store, StoreDriver other)
    {
        store.CompactFully();
        var snapshot = StoreDriver.SnapshotOf(store.State, bytesMax: 100);
        Assert.Equal(StoreDriver.SnapshotOf(other.State), snapshot);

        using var loaded = StoreDriver.Load(snapshot, pieceBytes: 13);
        Assert.Equal(store.State.Hash, loaded.Hash);
        Assert.Equal(store.State.Applied, loaded.Applied);
        Assert.Equal(store.State.Stats.Keys, loaded.Stats.Keys);
        Assert.Equal(store.State.Stats.LiveBytes, loaded.Stats.LiveBytes);
        Assert.All(
            [store.State, other.State, loaded], state => Assert.Equal(KeptBytesOf(state), state.Stats.KeptBytes));
        Assert.Equal(snapshot, StoreDriver.SnapshotOf(loaded));
        AllRevisionsAgree(twin, loaded);
    }

    private static unsafe long KeptBytesOf(StateMachine state)
    {
        using var view = state.OpenView();
        var bytes = 0L;
        var records = new RecordScan(view.Root.Records);
        for (var record = records.Next(); record is not null; record = records.Next())
        {
            bytes += Record.IsKept(record, view.CompactRevision.Value) ? record->Cost : 0;
        }

        return bytes;
    }

    private static void AllRevisionsAgree(TwinStore twin, StateMachine state)
    {
        using var view = state.OpenView();
        Assert.Equal(twin.Revision, view.Revision.Value);
        Assert.Equal(twin.Compact, view.CompactRevision.Value);
        Assert.Equal(twin.At(twin.Revision).Count, state.Stats.Keys);
        var first = Math.Max(1, Math.Max(twin.Compact, twin.Revision - 60));
        for (var revision = first; revision <= twin.Revision; revision++)
        {
            var everything = new RangeQuery(KeyRange.FromKey, KeyRange.FromKey) { Revision = revision };
            var expected = twin.At(revision).Values.Where(version => version.Key != "");
            Assert.Equal(expected.Select(TwinQuery.Print), view.Range(everything).Kvs.Select(TwinQuery.Print));
        }
    }

    private static void QueriesAgree(CommandMaker maker, TwinStore twin, StateMachine state)
    {
        using var view = state.OpenView();
        for (var i = 0; i < 3; i++)
        {
            var query = maker.Query(twin.Revision);
            var result = view.Range(query);
            var revision = query.Revision == 0 ? twin.Revision : query.Revision;
            Assert.Equal(
                revision > twin.Revision ? ReadError.FutureRevision
                : query.Revision > 0 && revision < twin.Compact ? ReadError.Compacted
                : ReadError.None,
                result.Error);
            if (result.Error == ReadError.None)
            {
                Agrees(query, twin.Range(query.Key, query.RangeEnd, revision), result);
            }
        }
    }

    private static void Agrees(RangeQuery query, List<TwinVersion> range, RangeResult result)
    {
        Assert.Equal(range.Count, result.Count);
        if (query.CountOnly)
        {
            Assert.Empty(result.Kvs);
            Assert.False(result.More);
            return;
        }

        var (kvs, more) = TwinQuery.Answer(query, range);
        Assert.Equal(kvs, result.Kvs.Select(TwinQuery.Print));
        Assert.Equal((kvs.Count, more), (result.Taken, result.More));
    }
}
