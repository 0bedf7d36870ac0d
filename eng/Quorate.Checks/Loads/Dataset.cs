using Google.Protobuf;
using Quorate.Protocol;

namespace Quorate.Checks;

/// <summary>
/// Numbered test keys. Each value is computed from the key's number and a generation number, so reads can be checked.
/// </summary>
internal sealed class Dataset
{
    private const int PutsPerTxn = 100;
    private const int Offsets = 1 << 22;

    // Every value is a slice of these bytes, so making one costs almost nothing.
    private readonly byte[] _pool;
    private readonly int _valueBytesMin;
    private readonly int _valueBytesMax;

    public Dataset(int valueBytesMin, int valueBytesMax)
    {
        (_valueBytesMin, _valueBytesMax, _pool) = (valueBytesMin, valueBytesMax, new byte[Offsets + valueBytesMax]);
        new Random(1).NextBytes(_pool);
    }

    /// <summary>Names the key with a number. The default is <see cref="Key"/>.</summary>
    public Func<int, ByteString> KeyOf { get; init; } = Key;

    /// <summary>Keys have 16 bytes and sort in the order of their numbers.</summary>
    public static ByteString Key(int number) => ByteString.CopyFromUtf8($"k{number:D15}");

    public ByteString Value(int number, int generation)
    {
        var hash = (uint)HashCode.Combine(number, generation);
        var length = _valueBytesMin + (int)((uint)HashCode.Combine(hash) % (_valueBytesMax - _valueBytesMin + 1));
        return UnsafeByteOperations.UnsafeWrap(_pool.AsMemory((int)(hash % Offsets), length));
    }

    public PutRequest Put(int number, int generation) =>
        new() { Key = KeyOf(number), Value = Value(number, generation) };

    /// <summary>
    /// Puts the numbered keys in concurrent batches. Each <c>generation</c> gives the keys a different set of values.
    /// </summary>
    public Task PutAllAsync(KV.KVClient kv, IEnumerable<int> numbers, int generation) => Parallel.ForEachAsync(
        numbers.Chunk(PutsPerTxn),
        new ParallelOptions { MaxDegreeOfParallelism = 8 },
        async (batch, cancellationToken) => await kv.TxnAsync(
            new TxnRequest { Success = { batch.Select(key => new RequestOp { RequestPut = Put(key, generation) }) } },
            deadline: DateTime.UtcNow.AddMinutes(1),
            cancellationToken: cancellationToken));
}
