using static Quorate.Mvcc.Tests.StoreDriver;
using static Quorate.Mvcc.Tests.TransactionStore;

namespace Quorate.Mvcc.Tests;

/// <summary>How the state machine deduplicates writes by write id.</summary>
public sealed class WriteSlotsTests : IDisposable
{
    private readonly StoreDriver _store = NewStore();

    public void Dispose() => _store.Dispose();

    // The expected results come from a second store that applies each command only once, without a write id.
    [Fact]
    public void Retried_commands_return_their_original_result_and_change_nothing()
    {
        var replays = Enumerable.Range(1, 40).Sum(RunAgainstModel);

        Assert.InRange(replays, 1000, int.MaxValue);
    }

    [Fact]
    public void Retry_is_rejected_after_its_write_id_was_evicted_from_the_full_table()
    {
        for (var slot = 1UL; slot <= WriteSlots.SlotsMax + 1; slot++)
        {
            var delete = CommandCodec.ToBytes(new DeleteRangeCommand(Bytes("k")), Id(slot, 1, floor: slot));
            _store.Gather(CommittedKind.Command, delete, wantsResult: false);
        }

        _store.Put("k", "kept");
        using var loaded = new StoreDriver(Load(SnapshotOf(_store.State)));
        var (slots, again) = (loaded.State.Board.Current.Tables.WriteSlots, new DeleteRangeCommand(Bytes("k")));
        const ulong last = WriteSlots.SlotsMax / 4;

        Assert.InRange(slots.Rows, WriteSlots.SlotsMax / 2, WriteSlots.SlotsMax);
        Assert.Equal(ApplyError.RequestIdForgotten, loaded.Apply(Id(last, 1, floor: last), again).Error);
        Assert.True(loaded.Apply(Id(last + 1, 1, floor: last + 1), again).IsReplayed);
        Assert.NotNull(loaded.Get("k"));
        Assert.Equal(1, loaded.Apply(Id(last, 2, slots.EvictedUpTo), again).Deleted);
    }

    [Fact]
    public void Write_with_a_reused_or_invalid_id_is_rejected()
    {
        _store.Apply(Id(1, 1), Put("a"));

        Assert.Equal(ApplyError.RequestIdReused, _store.Apply(Id(1, 1), Put("b")).Error);
        Assert.Equal(ApplyError.RequestIdForgotten, _store.Apply(Id(2, 1, floor: 1000), Put("b")).Error);
        Assert.Equal(ApplyError.Malformed, _store.Apply(Id(3, 1), Add("b", 1)).Error);
        Assert.Null(_store.Get("b"));
    }

    [Fact]
    public void Write_rejected_because_its_key_is_reserved_can_be_retried_with_the_same_id()
    {
        _store.Apply(Claim(7, Span("a")));
        Assert.Equal(ApplyError.Reserved, _store.Apply(Id(1, 1), Put("a")).Error);

        _store.Apply(new ReleaseCommand(7, GrantedAt: 0));

        Assert.Equal(ApplyError.None, _store.Apply(Id(1, 1), Put("a")).Error);
    }

    [Fact]
    public void Retried_delete_returns_its_original_result_unless_that_was_too_large_to_remember()
    {
        var delete = new DeleteRangeCommand(Bytes("k"), Bytes("l"));
        var many = new TxnCommand([], [.. Enumerable.Repeat(new TxnOperation.DeleteRange(delete), 256)], []);
        _store.Apply(Id(2, 1), many);
        Enumerable.Range(0, 300).ToList().ForEach(key => _store.Put($"k{key}", ""));

        Assert.Equal(ApplyError.RequestIdForgotten, _store.Apply(Id(2, 1), many).Error);
        Assert.Equal(300, _store.Apply(Id(1, 1), delete).Deleted);
        Assert.Equal(300, _store.Apply(Id(1, 1), delete).Deleted);
    }

    [Fact]
    public void Put_with_a_write_id_can_use_the_fast_decoding_path()
    {
        var put = CommandCodec.ToBytes(Put("a"), Id(1, 1) with { Principal = "user" });

        Assert.True(CommandCodec.IsBrief(put));
        Assert.NotEqual(0, PutReader.FindPlainBody(put));
        Assert.All(
            Enumerable.Range(0, put.Length),
            length => Assert.False(CommandCodec.TryRead(put.AsSpan(0, length), out _, out _)));
    }

    internal static CommandHead Id(ulong slot, ulong sequence, ulong floor = 1) =>
        new(Session: slot, Request: sequence) { Floor = floor };

    private static int RunAgainstModel(int seed)
    {
        var (random, program, replays) = (new Random(seed), new byte[1500], 0);
        random.NextBytes(program);
        using StoreDriver store = NewStore(), follower = NewStore(), model = NewStore();
        var sent = new List<(CommandHead Id, Command Command, string Result)>();
        var sentBeforeCompaction = 0;
        for (var maker = new CommandMaker(program); !maker.IsDone;)
        {
            var command = maker.Command(model.State.CurrentRevision.Value);
            var isWrite = command is PutCommand or DeleteRangeCommand or TxnCommand;
            var id = isWrite ? Id((ulong)random.Next(1, 20), (ulong)sent.Count + 1) : default;
            var result = Describe(model.Apply(command));
            Assert.Equal((seed, result), (seed, Describe(Apply(id, command))));
            if (!isWrite)
            {
                store.CompactFully();
                sentBeforeCompaction = sent.Count;
                continue;
            }

            sent.Add((id, command, result));
            var at = random.Next(Math.Max(0, sent.Count - 10), sent.Count);
            var copy = Apply(sent[at].Id, sent[at].Command);
            var isSuperseded = sent.Skip(at + 1).Any(later => later.Id.Session == sent[at].Id.Session);
            if (copy.Error != ApplyError.RequestIdForgotten || !(isSuperseded || at < sentBeforeCompaction))
            {
                Assert.Equal((seed, sent[at].Result), (seed, Describe(copy)));
                replays++;
            }

            Assert.Equal(model.State.CurrentRevision, store.State.CurrentRevision);
        }

        follower.Flush();
        Assert.Equal(SnapshotOf(store.State), SnapshotOf(follower.State));
        return replays;

        ApplyResult Apply(CommandHead id, Command command)
        {
            follower.Gather(CommittedKind.Command, CommandCodec.ToBytes(command, id), wantsResult: false);
            return store.Apply(id, command);
        }
    }

    private static string Describe(ApplyResult result) =>
        $"{result} {result.Deleted} {Describe(result.PrevKvs)} {Describe(result.Txn)}";

    private static string Describe(OperationResult? result) => result switch
    {
        PutOperationResult put => $"put {Describe(put.PrevKvs)}",
        DeleteRangeOperationResult delete => $"delete {delete.Deleted} {Describe(delete.PrevKvs)}",
        RangeOperationResult { Range: var range } => $"range {range.Count} {range.More} {Describe(range.Kvs)}",
        TxnResult txn => $"{txn.Succeeded} [{string.Join(", ", txn.Responses.Select(Describe))}]",
        _ => "",
    };

    private static string Describe(IEnumerable<KeyValue> kvs) => string.Join(
        ' ', kvs.Select(static kv => $"{TwinStore.Text(kv.Key)}={TwinStore.Text(kv.Value)}@{kv.ModRevision}"));
}
