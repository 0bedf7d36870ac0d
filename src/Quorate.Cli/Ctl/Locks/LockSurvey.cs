using Quorate.Cli.Ctl.Keys;
using Quorate.Client;
using Shared;

namespace Quorate.Cli.Ctl.Locks;

internal enum LockKind
{
    Lock,
    Election,
    Semaphore,
    ReaderWriter,
}

/// <summary>A lock with its holder, or one caller of a lock that can have several holders.</summary>
/// <param name="Name">The name, as it is stored.</param>
/// <param name="Kind">What the keys suggest that it is.</param>
/// <param name="Caller">The holder, or the caller.</param>
/// <param name="Waiters">The number of later callers; null if some of them may be holders too.</param>
internal sealed record ListedLock(Bytes Name, LockKind Kind, LockCaller Caller, int? Waiters)
{
    /// <summary>An older key under the name that is not a caller's. etcd's rules count it as the holder.</summary>
    public KeyValue? Blocker { get; init; }
}

/// <summary>Finds the locks under a prefix, with the caller's own permissions.</summary>
internal sealed class LockSurvey(ClientCall call, CancellationToken cancellationToken)
{
    private const int ParallelReadsMax = 16;

    private readonly SortedDictionary<Bytes, (long Revision, List<KeyValue> Callers)> _queues = [];

    /// <summary>Returns the locks in the order of their names.</summary>
    public async Task<IReadOnlyList<ListedLock>> RunAsync(Bytes prefix)
    {
        await AddQueuesAsync(prefix);

        // A semaphore is also found by the name that its callers use.
        foreach (Bytes folder in (string[])[LockFolders.Semaphores, LockFolders.ReaderWriterLocks])
        {
            try
            {
                if (!folder.Span.StartsWith(prefix.Span))
                {
                    await AddQueuesAsync((byte[])[.. folder.Span, .. prefix.Span]);
                }
            }
            catch (QuorateException error) when (error.Reason == QuorateErrorReason.PermissionDenied)
            {
                // The user has not asked for this folder, and need not have access to it.
            }
        }

        var found = new List<ListedLock>();
        foreach (var batch in _queues.Chunk(ParallelReadsMax))
        {
            var described = await Task.WhenAll(
                batch.Select(queue => DescribeAsync(queue.Key, queue.Value.Revision, queue.Value.Callers)));
            found.AddRange(described.SelectMany(static rows => rows));
        }

        return found;
    }

    private async Task AddQueuesAsync(Bytes prefix)
    {
        var (revision, keys) = await ListAsync(KeyRange.Prefix(prefix));
        await foreach (var key in keys)
        {
            if (LockKeys.NameOf(key) is { } name)
            {
                _queues.TryAdd(name, (revision, []));
                _queues[name].Callers.Add(key);
            }
        }
    }

    private async Task<(long Revision, IAsyncEnumerable<KeyValue> Keys)> ListAsync(KeyRange range)
    {
        try
        {
            var listed = await call.AskAsync(
                client => client.History.GetAtAsync(range, HistoryPoint.Now, keysOnly: true, cancellationToken),
                cancellationToken);
            return (listed.Revision, listed.KeyValues);
        }
        catch (QuorateException error) when (error.Reason == QuorateErrorReason.Unsupported)
        {
            // Read the values too, because etcd 3.7 otherwise omits the leases.
            var read = await FilteredRead.BeginAsync(call, range, new(), point: null, cancellationToken);
            return (read.Revision, read.ScanAsync(range, cancellationToken));
        }
    }

    private async Task<List<ListedLock>> DescribeAsync(Bytes name, long revision, List<KeyValue> callers)
    {
        callers = [.. callers.DistinctBy(static key => key.Key).OrderBy(static key => key.CreateRevision)];
        var isSemaphore = LockKeys.IsIn(LockFolders.Semaphores, name);
        if (!isSemaphore && !LockKeys.IsIn(LockFolders.ReaderWriterLocks, name))
        {
            return [await DescribeExclusiveAsync(name, revision, callers)];
        }

        var kind = isSemaphore ? LockKind.Semaphore : LockKind.ReaderWriter;
        var rows = new List<ListedLock>();
        foreach (var listed in callers)
        {
            var key = await ReadOldestAsync(listed.Key, revision);
            rows.Add(new(name, kind, await FindCallerAsync(key), Waiters: null));
        }

        return rows;
    }

    private async Task<ListedLock> DescribeExclusiveAsync(Bytes name, long revision, List<KeyValue> callers)
    {
        var oldest = await ReadOldestAsync(KeyRange.Prefix((byte[])[.. name.Span, (byte)'/']), revision);
        var isBlocked = oldest.Key != callers[0].Key;
        var first = isBlocked ? await ReadOldestAsync(callers[0].Key, revision) : oldest;
        var kind = first.Value.IsEmpty ? LockKind.Lock : LockKind.Election;
        return new(name, kind, await FindCallerAsync(first), callers.Count - 1) { Blocker = isBlocked ? oldest : null };
    }

    private async Task<KeyValue> ReadOldestAsync(KeyRange keys, long revision)
    {
        var options = new GetOptions
        {
            Limit = 1,
            Order = SortOrder.Ascending,
            SortBy = SortBy.CreateRevision,
            Revision = revision,
        };
        var found = await call.AskAsync(
            client => client.Kv.GetAsync(keys, options, cancellationToken), cancellationToken);
        return found.First!;
    }

    private Task<LockCaller> FindCallerAsync(KeyValue key) =>
        call.AskAsync(client => LockCaller.FindAsync(client, key, cancellationToken), cancellationToken);
}
