using System.Text;
using Quorate.Mvcc;

namespace Quorate.Threads.Tests;

/// <summary>Readers hold read views while the writer publishes new revisions and overwrites freed memory.</summary>
[Trait("Tier", "Simulator")]
public sealed class PinTests
{
    private const int Seeds = 300;
    private const int Batches = 12;

    [Fact]
    public void Reader_never_accesses_freed_memory_in_any_interleaving()
    {
        for (var seed = 1; seed <= Seeds; seed++)
        {
            Schedule.Run(seed, ReadBesideWriter);
        }
    }

    private static void ReadBesideWriter()
    {
        using var state = new StateMachine(
            new StateMachineOptions { ChunkBytes = 1024, RetiredNodesMax = 1, PoisonFreedMemory = true });
        Write(state, 1);
        var readers = new Thread[2];
        for (var reader = 0; reader < readers.Length; reader++)
        {
            readers[reader] = new Thread(() => Read(state)) { Name = $"reader {reader}" };
            readers[reader].Start();
        }

        for (var batch = 2; batch <= Batches; batch++)
        {
            Write(state, batch);
            state.CompactStep(1024);
        }

        foreach (var reader in readers)
        {
            reader.Join();
        }
    }

    // Writes the same number to every key in one transaction, so a consistent view never shows two different numbers.
    private static void Write(StateMachine state, int batch)
    {
        var puts = Enumerable.Range(0, 5).Select(key => (TxnOperation)new TxnOperation.Put(
            new PutCommand(Encoding.UTF8.GetBytes($"key {key}"), Encoding.UTF8.GetBytes($"{batch}"))));
        var command = CommandCodec.ToBytes(new TxnCommand([], [.. puts], []));
        state.ApplyBatch(
            [new CommittedEntry(new AppliedId(1, (ulong)batch), CommittedKind.Command, command, WantsResult: false)],
            new Nobody());
    }

    private static void Read(StateMachine state)
    {
        for (var times = 0; times < 6; times++)
        {
            using var view = state.OpenView();
            var found = view.Range(new RangeQuery(KeyRange.FromKey, KeyRange.FromKey)).Kvs;
            Assert.Equal(5, found.Count);
            Assert.Single(found.Select(kv => Encoding.UTF8.GetString(kv.Value.Span)).Distinct());
        }
    }

    private sealed class Nobody : IApplySink
    {
        public void Completed(int ordinal, ApplyResult result)
        {
        }
    }
}
