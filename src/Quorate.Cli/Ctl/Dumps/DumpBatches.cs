using Quorate.Cli.Errors;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>A put of one key, or a delete if there is no value.</summary>
internal readonly record struct DumpWrite(KeyRange Keys, byte[]? Value)
{
    /// <summary>The maximum number of bytes that deleting or reading a range adds to a commit.</summary>
    public static long SizeOf(KeyRange keys, TransactionLimits limits) =>
        limits.ItemBytes + keys.Key.Length + (keys.IsOneKey ? keys.Key.Length + 1 : keys.End.Length);

    public long SizeIn(TransactionLimits limits) =>
        Value is null ? SizeOf(Keys, limits) : limits.ItemBytes + Keys.Key.Length + Value.Length;
}

/// <summary>Commits writes in one transaction if they fit, and otherwise in batches.</summary>
/// <param name="limits">What fits into a commit.</param>
/// <param name="count">The number of writes.</param>
/// <param name="bytes">Their total size.</param>
internal sealed class DumpBatches(TransactionLimits limits, long count, long bytes)
{
    // Each batch is one commit, which other clients' writes must wait for. Keep it well below the commit size limit.
    private const long BatchBytes = 512 * 1024;

    /// <summary>The number of writes that fit into a commit, whatever their size.</summary>
    public int WritesMax { get; init; } = int.MaxValue;

    public bool IsAtomic => bytes <= limits.CommitBytes && count <= WritesMax;

    /// <summary>The error text for writes that must be atomic but do not fit into one transaction.</summary>
    public string TooLarge =>
        "it does not fit into one transaction, whose limit is "
        + (count > WritesMax ? $"{WritesMax} changes" : $"{limits.CommitBytes} bytes")
        + "; to load it in batches, omit --atomic";

    /// <exception cref="CommandException">Only some batches were committed.</exception>
    public async Task WriteAsync(IEnumerable<DumpWrite> writes, Func<WriteBatch, Task> commit)
    {
        var done = 0L;
        try
        {
            foreach (var batch in Split(writes))
            {
                await commit(batch);
                done += batch.Puts.Count + batch.Removes.Count;
            }
        }
        catch (Exception e) when (done > 0 && e is QuorateException or CommandException or OperationCanceledException)
        {
            throw new CommandException(
                $"{(e is OperationCanceledException ? "interrupted" : e.Message)}; at least {done} of {count} changes "
                + "were committed; run the command again to complete them");
        }
    }

    private IEnumerable<WriteBatch> Split(IEnumerable<DumpWrite> writes)
    {
        var bytesMax = IsAtomic ? long.MaxValue : Math.Min(BatchBytes, limits.CommitBytes);
        var (removes, puts, size) = (new List<KeyRange>(), new List<(Bytes, Bytes)>(), 0L);
        foreach (var write in writes)
        {
            // Until a batch has a put, let it grow to the full commit limit. An initial delete of all keys must commit
            // together with the first put. Otherwise a cluster that rejects puts would be left empty.
            var isTooLarge = size + write.SizeIn(limits) > (puts.Count == 0 ? limits.CommitBytes : bytesMax);
            if (size > 0 && (isTooLarge || puts.Count + removes.Count == WritesMax))
            {
                yield return new WriteBatch { Removes = removes, Puts = puts };
                (removes, puts, size) = ([], [], 0);
            }

            size += write.SizeIn(limits);
            if (write.Value is null)
            {
                removes.Add(write.Keys);
            }
            else
            {
                puts.Add((write.Keys.Key, write.Value));
            }
        }

        yield return new WriteBatch { Removes = removes, Puts = puts };
    }
}
