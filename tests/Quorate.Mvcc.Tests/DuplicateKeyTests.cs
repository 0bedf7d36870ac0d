using System.Buffers;

namespace Quorate.Mvcc.Tests;

/// <summary>The check for keys that a transaction writes twice: its verdicts, and its cost.</summary>
public sealed class DuplicateKeyTests
{
    [Fact]
    public void Duplicate_key_detection_matches_a_brute_force_check()
    {
        var random = new Random(1);
        var duplicates = 0;
        for (var round = 0; round < 5000; round++)
        {
            var txn = RandomTxn(random, depth: 0);

            var found = CommandValidator.Validate(txn) is { Code: CommandFaultCode.DuplicateKey };

            Assert.True(HasDuplicate(txn) == found, $"round {round}");
            duplicates += found ? 1 : 0;
        }

        Assert.InRange(duplicates, 1000, 4000);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(100)]
    public void Duplicate_key_check_needs_on_the_order_of_n_log_n_key_comparisons(int depth)
    {
        const int count = 4096;
        var reads = new int[1];
        var random = new Random(2);
        var keys = Enumerable.Range(0, count).OrderBy(_ => random.Next())
            .Select(i => new CountedKey($"k{i:d5}", reads).Memory);
        var txn = new TxnCommand([], [.. keys.Select((key, i) => i % 2 == 0 ? Put(key) : Delete(key, default))], []);
        for (var level = 1; level < depth; level++)
        {
            txn = new TxnCommand([], [new TxnOperation.Txn(txn)], []);
        }

        Assert.Null(CommandValidator.Validate(txn, new CommandBounds(int.MaxValue, 2 * count)));

        Assert.InRange(reads[0], count, 8 * count * int.Log2(count));
    }

    private static TxnOperation Put(ReadOnlyMemory<byte> key) => new TxnOperation.Put(new PutCommand(key, default));

    private static TxnOperation Delete(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> rangeEnd) =>
        new TxnOperation.DeleteRange(new DeleteRangeCommand(key, rangeEnd));

    private static TxnCommand RandomTxn(Random random, int depth)
    {
        return new TxnCommand([], Branch(), Branch());

        byte[] Key() => [(byte)random.Next(1, 20)];

        TxnOperation[] Branch() => [.. Enumerable.Range(0, random.Next(4)).Select(_ => random.Next(20) switch
        {
            0 => Delete(Key(), KeyRange.FromKey),
            1 => Delete(Key(), Key()),
            < 4 => Delete(Key(), default),
            < 12 when depth < 3 => new TxnOperation.Txn(RandomTxn(random, depth + 1)),
            _ => Put(Key()),
        })];
    }

    private static bool HasDuplicate(TxnCommand txn) => HasDuplicate(txn.Success) || HasDuplicate(txn.Failure);

    // Follows the order in which etcd checks a transaction branch: deletes, then nested transactions, then puts. A put
    // is a duplicate if an operation earlier in that order writes or deletes its key.
    private static bool HasDuplicate(IReadOnlyList<TxnOperation> list)
    {
        var ordered = list.OrderBy(op => op is TxnOperation.DeleteRange ? 0 : op is TxnOperation.Txn ? 1 : 2).ToList();
        return list.OfType<TxnOperation.Txn>().Any(nested => HasDuplicate(nested.Command))
            || ordered.Index().Any(later => Writes(later.Item).OfType<TxnOperation.Put>().Any(
                put => ordered.Take(later.Index).SelectMany(Writes).Any(earlier => Covers(earlier, put.Command.Key))));
    }

    private static IEnumerable<TxnOperation> Writes(TxnOperation operation) =>
        operation is TxnOperation.Txn { Command: var txn }
            ? txn.Success.Concat(txn.Failure).SelectMany(Writes)
            : [operation];

    private static bool Covers(TxnOperation write, ReadOnlyMemory<byte> key) =>
        write is TxnOperation.DeleteRange { Command: var delete }
            ? !KeyRange.IsFromKey(delete.RangeEnd.Span)
                && KeyRange.Contains(delete.Key.Span, delete.RangeEnd.Span, key.Span)
            : ((TxnOperation.Put)write).Command.Key.Span.SequenceEqual(key.Span);

    /// <summary>A key that counts how often its bytes are read.</summary>
    private sealed class CountedKey(string text, int[] reads) : MemoryManager<byte>
    {
        private readonly byte[] _bytes = StoreDriver.Bytes(text).ToArray();

        public override Span<byte> GetSpan()
        {
            reads[0]++;
            return _bytes;
        }

        public override MemoryHandle Pin(int elementIndex = 0) => throw new NotSupportedException();

        public override void Unpin() => throw new NotSupportedException();

        protected override void Dispose(bool disposing)
        {
        }
    }
}
