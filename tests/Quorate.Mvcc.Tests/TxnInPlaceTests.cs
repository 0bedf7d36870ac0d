using System.Security.Cryptography;
using System.Text;
using static Quorate.Mvcc.Tests.StoreDriver;

namespace Quorate.Mvcc.Tests;

/// <summary>
/// The state machine applies a transaction directly from its encoded bytes. It must accept the same transactions as the
/// full decoder, and produce the same results as earlier releases.
/// </summary>
public sealed class TxnInPlaceTests
{
    [Fact]
    public void Apply_accepts_exactly_the_transactions_that_decode()
    {
        var (random, accepted) = (new Random(1), 0);
        for (var round = 0; round < 20_000; round++)
        {
            accepted += AssertAgrees(Damage(random, RandomTxn(random, revision: 9))) ? 1 : 0;
        }

        Assert.InRange(accepted, 4000, 16_000);
    }

    [Fact]
    public void State_machine_and_decoder_enforce_the_same_transaction_nesting_limit()
    {
        var txn = new TxnCommand([], [], []);
        for (var depth = 1; depth <= CommandLimits.TxnDepthMax + 1; depth++)
        {
            Assert.Equal(depth <= CommandLimits.TxnDepthMax, AssertAgrees(CommandCodec.ToBytes(txn)));
            txn = new TxnCommand([], [], [new TxnOperation.Txn(txn)]);
        }
    }

    // The expected checksum was recorded with a build that fully decoded each transaction before applying it. Update
    // the checksum only when CommandMaker, which generates this test's commands, changes. If a change to the state
    // machine makes this test fail, fix the state machine.
    [Fact]
    public void Transaction_results_and_state_hashes_match_a_golden_checksum()
    {
        using var store = new StoreDriver();
        var (random, log) = (new Random(2), new StringBuilder());
        store.Apply(new FeatureLevelCommand(8));
        for (var round = 0; round < 5000; round++)
        {
            var revision = store.State.CurrentRevision.Value;
            if (round % 50 == 0)
            {
                store.Apply(round % 100 == 0 ? new LeaseGrantCommand(7, 60) : new LeaseRevokeCommand(7, 0));
                store.Apply(new AlarmCommand(new Alarm(1, AlarmKind.NoSpace), IsRaised: round % 1000 == 500));
                store.Apply(new CompactCommand(revision));
            }

            var bytes = round % 4 == 0 ? Damage(random, RandomTxn(random, revision)) : RandomTxn(random, revision);
            if (Decode(bytes).IsKnown)
            {
                store.Gather(CommittedKind.Command, bytes, wantsResult: round % 5 != 0);
                store.Flush();
                using var view = store.State.OpenView();
                log.Append(store.Results[^1]).Append(Describe(store.Results[^1].Txn)).Append(view.Hash);
            }
        }

        Assert.InRange(store.State.CurrentRevision.Value, 1000, 5000);
        Assert.Equal("055CEDC7A7A9142298C7B71B", Convert.ToHexString(SHA256.HashData(Bytes($"{log}").Span), 0, 12));
    }

    [Fact]
    public void Applying_a_write_allocates_nothing_if_no_client_waits_for_its_result()
    {
        const int count = 10_000;
        using var store = new StoreDriver(new StateMachineOptions());
        var put = new PutCommand(Bytes("key"), Bytes("value"));
        var txn = new TxnCommand(
            [new TxnCompare(put.Key, default, CompareTarget.Version, CompareRelation.Greater)],
            [new TxnOperation.Put(put)], [new TxnOperation.Range(new RangeQuery(put.Key))]);
        CommittedEntry[] entries = [.. Enumerable.Range(1, 2 * count).Select(index => new CommittedEntry(
            new AppliedId(1, (ulong)index), CommittedKind.Command, CommandCodec.ToBytes(index % 2 == 0 ? put : txn),
            false))];
        store.Results.Capacity = entries.Length;
        store.State.ApplyBatch(entries.AsSpan(0, count), store);

        var before = GC.GetAllocatedBytesForCurrentThread();
        store.State.ApplyBatch(entries.AsSpan(count), store);

        // Allocating even one 24-byte object per two entries would exceed this limit of 11 bytes per entry.
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 11 * count);
    }

    private static bool AssertAgrees(byte[] bytes)
    {
        var (command, hasPuts) = (Decode(bytes).Command, false);
        Assert.Equal(command is not null, TxnPlan.IsWellFormed(bytes.AsMemory(CommandFormat.HeadBytes), ref hasPuts));
        Assert.True(command is null || hasPuts == (StoreCost.Of(command) > 0));
        return command is not null;
    }

    private static (Command? Command, bool IsKnown) Decode(byte[] bytes)
    {
        try
        {
            return (CommandCodec.TryRead(bytes.AsMemory(), out var command, out _) ? command : null, true);
        }
        catch (UnknownCommandException)
        {
            return (null, false);
        }
    }

    private static byte[] RandomTxn(Random random, long revision)
    {
        var program = new byte[200];
        random.NextBytes(program);
        program[0] = 12;
        return CommandCodec.ToBytes(Assert.IsType<TxnCommand>(new CommandMaker(program).Command(revision)));
    }

    private static byte[] Damage(Random random, byte[] bytes)
    {
        var at = random.Next(CommandFormat.HeadBytes, bytes.Length);
        return random.Next(8) switch
        {
            0 => bytes[..at],
            1 => [.. bytes, 0],
            < 5 => [.. bytes[..at], (byte)random.Next(9), .. bytes[(at + 1)..]],
            _ => [.. bytes[..at], (byte)random.Next(256), .. bytes[(at + 1)..]],
        };
    }

    private static string Describe(OperationResult? result) => result switch
    {
        TxnResult txn => $"{txn.Succeeded} ({string.Join(',', txn.Responses.Select(Describe))})",
        PutOperationResult put => $"put {Describe(put.PrevKvs)}",
        DeleteRangeOperationResult delete => $"delete {delete.Deleted} {Describe(delete.PrevKvs)}",
        RangeOperationResult { Range: var range } => $"range {range.Count} {range.More} {Describe(range.Kvs)}",
        _ => "none",
    };

    private static string Describe(IEnumerable<KeyValue> kvs) => string.Join(' ', kvs.Select(static kv =>
        $"{Convert.ToHexString(kv.Key.Span)}={Convert.ToHexString(kv.Value.Span)}@{kv.ModRevision}/{kv.Version}"));
}
