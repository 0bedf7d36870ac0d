using Quorate.Cli.Errors;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Mirroring;

/// <summary>
/// Packs changes into as few transactions as the destination accepts, and lowers its limits if one is too large.
/// </summary>
/// <remarks>
/// Servers do not order concurrent requests, so only one transaction is in flight, and its size decides the throughput.
/// A nested transaction may have as many operations as its parent leaves unused, so a limit of 128 allows about 4,000.
/// </remarks>
/// <param name="operationsMax">The most operations in a transaction; 0 for as many as nesting allows.</param>
/// <param name="reserved">How many operations the sender adds to each transaction.</param>
internal sealed class MirrorWriter(long operationsMax, int reserved)
{
    private const int DefaultServerLimit = 128;

    private int _branchMax = operationsMax == 0 ? DefaultServerLimit : (int)Math.Min(operationsMax, int.MaxValue);

    // Below the server's default request size limit of 1.5 MiB.
    private long _bytesMax = 1 << 20;

    /// <summary>Sends one transaction, and is informed whether it completes the changes.</summary>
    public delegate Task Sender(List<MirrorChange> changes, bool isLast);

    private int GroupSize => _branchMax / 2;

    /// <summary>Whether so many changes fit into one transaction.</summary>
    public bool Fits(int changes, long bytes) => bytes <= _bytesMax
        && changes + reserved <= Math.Max(_branchMax, operationsMax == 0 ? GroupSize * (GroupSize - 1) : 0);

    /// <summary>
    /// Nests operations if one branch cannot hold them. The last stays at the top, where etcd checks its space quota.
    /// </summary>
    public IReadOnlyList<Op> Nest(IReadOnlyList<Op> operations) => operations.Count <= _branchMax
        ? operations
        :
        [
            .. operations.SkipLast(1).Chunk(GroupSize).Select(static group => new Op.Nested(new Txn { Then = group })),
            operations[^1],
        ];

    /// <summary>Writes changes to distinct keys, in order.</summary>
    public async Task WriteAsync(List<MirrorChange> changes, Sender send)
    {
        for (var start = 0; start < changes.Count;)
        {
            var (count, bytes) = (1, (long)changes[start].Size);
            while (start + count < changes.Count && Fits(count + 1, bytes + changes[start + count].Size))
            {
                bytes += changes[start + count++].Size;
            }

            try
            {
                await send(changes.GetRange(start, count), isLast: start + count == changes.Count);
                start += count;
            }
            catch (QuorateException e) when (e.Reason == QuorateErrorReason.TooLarge)
            {
                _bytesMax = count > 1 ? bytes / 2 : throw e.WithMessage(
                    $"cannot write {MirrorPair.Quote(changes[start].Key)}: {e.Message}; "
                    + "raise --max-request-bytes at the destination");
            }
            catch (QuorateException e)
                when (count > 1 && e.ServerMessage == "etcdserver: too many operations in txn request")
            {
                _branchMax = Math.Max(1 + reserved, _branchMax / 2);
            }
        }
    }
}
