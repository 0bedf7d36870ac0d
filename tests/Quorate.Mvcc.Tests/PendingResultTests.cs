using static Quorate.Mvcc.Tests.StoreDriver;

namespace Quorate.Mvcc.Tests;

/// <summary>
/// Tests results whose values are not copied while the command is applied. The values are read later, from a read view
/// that stays open until then.
/// </summary>
public sealed class PendingResultTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [Trait("Tier", "Simulator")]
    public void Deferred_reads_match_the_model_despite_later_writes_and_compactions(int seed)
    {
        var random = new Random(seed);
        var program = new byte[20_000];
        random.NextBytes(program);
        var (maker, twin) = (new CommandMaker(program), new TwinStore());
        using var store = new StoreDriver();
        var waiting = new List<(Command Command, string[] Expected, ApplyResult Result)>();
        var lateReads = 0;
        while (!maker.IsDone)
        {
            var batch = new List<(Command Command, string[] Expected)>();
            for (var left = random.Next(1, 60); left > 0; left--)
            {
                var command = maker.Command(twin.Revision);
                batch.Add((command, [.. twin.Apply(command).Lines]));
            }

            var results = ApplyDeferred(store, [.. batch.Select(entry => entry.Command)]);
            waiting.AddRange(batch.Zip(results, (entry, result) => (entry.Command, entry.Expected, result)));
            store.CompactFully();
            if (random.Next(2) > 0 && !maker.IsDone)
            {
                continue;
            }

            foreach (var (command, expected, result) in waiting)
            {
                using var pending = result.Pending;
                Assert.Equal(expected, TwinQuery.Lines(pending?.Complete(result) ?? result, command));
                lateReads += pending is null ? 0 : 1;
            }

            waiting.Clear();
        }

        Assert.True(lateReads > 100, $"only {lateReads} results were read late");
    }

    [Fact]
    public void Apply_copies_no_values_and_the_response_size_is_known_before_the_response_is_built()
    {
        const int valueBytes = 1 << 20;
        using var store = new StoreDriver(new StateMachineOptions());
        store.Apply(new PutCommand(Bytes("big"), new byte[valueBytes]));
        var reads = Enumerable.Repeat(new TxnOperation.Range(new RangeQuery(Bytes("big"))), 64);
        var delete = new DeleteRangeCommand(Bytes("big"), PrevKv: true);

        var before = GC.GetAllocatedBytesForCurrentThread();
        var results = ApplyDeferred(store, new TxnCommand([], [.. reads], []), delete);
        var allocated = GC.GetAllocatedBytesForCurrentThread() - before;

        using var txn = results[0].Pending!;
        using var deleted = results[1].Pending!;
        Assert.InRange(allocated, 0, valueBytes / 4);
        Assert.InRange(txn.Measure(long.MaxValue), 64L * valueBytes, 65L * valueBytes);
        Assert.InRange(txn.Measure(maxBytes: valueBytes), valueBytes + 1, 2 * valueBytes);
        Assert.Equal(valueBytes, Assert.Single(deleted.Complete(results[1]).PrevKvs).Value.Length);
    }

    private static ApplyResult[] ApplyDeferred(StoreDriver store, params Command[] commands)
    {
        var first = store.State.Applied.Index + 1;
        var entries = commands.Select((command, i) => new CommittedEntry(
            new AppliedId(1, first + (ulong)i), CommittedKind.Command, CommandCodec.ToBytes(command), true));
        store.Results.Clear();
        store.State.Apply([.. entries], store, defersReads: true);
        store.Results.ForEach(result => result.Pending?.Attach(store.State.OpenView()));
        return [.. store.Results];
    }
}
