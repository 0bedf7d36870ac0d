namespace Quorate.Server;

/// <summary>
/// Tracks the unsent responses of one connection, for backpressure. A tiny request can ask for megabytes on each of
/// thousands of streams, so reads and watchers wait, without reading the store, while the backlog is large.
/// Thread-safe.
/// </summary>
internal sealed class SendBacklog
{
    /// <summary>
    /// New reads wait once finished responses hold this many unsent bytes. Responses that are still streaming have a
    /// separate limit, because a client may leave a stream unread but always reads a finished response.
    /// </summary>
    public const long CrowdedBytes = 32 << 20;

    /// <summary>
    /// Watchers and reads wait once open streams hold this many unsent bytes, as when a client stops reading them.
    /// </summary>
    public const long FullBytes = 128 << 20;

    /// <summary>
    /// The backlog size at which further large responses are dropped. It bounds the responses that backpressure cannot
    /// delay, such as those to writes.
    /// </summary>
    public const long BytesMax = 256 << 20;

    /// <summary>
    /// The size from which a response counts as large. Smaller responses need no limit of their own: each uses less
    /// memory than the HTTP/2 stream that carries it, and the number of streams is limited.
    /// </summary>
    public const int LargeBytes = 8 << 10;

    /// <summary>
    /// One response counts at most this many bytes toward <c>BytesMax</c>. Otherwise just a few very large range
    /// responses would cause others to be dropped. The same cap applies to a response still being read from disk.
    /// </summary>
    public const long CountedBytesMax = 4 << 20;

    private const long ManyBytes = 1 << 20;
    private const long ShareBytesMin = 64 << 10;
    private const int ShareDivisor = 16;

    // Limits the number of concurrent disk reads. A byte limit alone is not enough, because the size of a response is
    // often unknown until its values have been read.
    private const int DiskReadsMax = 16;

    private readonly WorkQueue _reads;
    private int _diskReads;
    private int _largeDiskReads;
    private long _whole;
    private long _streamed;
    private long _counted;
    private volatile bool _isClosed;

    public SendBacklog(MemoryAccount account) =>
        (Account, _reads, Watchers) = (account, new(() => IsCrowded, isForReads: true), new(() => IsFull));

    /// <summary>The connection's memory account, which includes the unsent responses.</summary>
    public MemoryAccount Account { get; }

    /// <summary>Watcher callbacks that run once the backlog is no longer full.</summary>
    public WorkQueue Watchers { get; }

    /// <summary>The total size of the unsent responses.</summary>
    public long Bytes => Volatile.Read(ref _whole) + Volatile.Read(ref _streamed);

    /// <summary>
    /// Whether this connection is so backlogged that large reads must first queue in <see cref="TurnAsync"/>, where
    /// they take turns with other clients' reads.
    /// </summary>
    public bool AreMany =>
        Bytes >= ManyBytes || Volatile.Read(ref _diskReads) >= DiskReadsMax || IsOverShare || _isClosed;

    /// <summary>
    /// Whether the unsent bytes of streaming responses have reached a quarter of <c>FullBytes</c>. Each watch stream
    /// then queues fewer events. Otherwise a few unread streams could reach <c>FullBytes</c> and block all streams of
    /// the connection.
    /// </summary>
    public bool IsScarce => Volatile.Read(ref _streamed) >= FullBytes / 4;

    /// <summary>Whether watchers must wait in <see cref="Watchers"/> before they receive more events.</summary>
    public bool IsFull => Volatile.Read(ref _streamed) >= FullBytes || _isClosed;

    /// <summary>
    /// Whether the backlog has reached its hard limit, so that further large responses must be dropped.
    /// </summary>
    public bool AreFarTooMany => Volatile.Read(ref _counted) >= BytesMax;

    /// <summary>Whether any read or watcher is waiting for the backlog to shrink.</summary>
    public bool AreWaitedFor => !_reads.IsEmpty || !Watchers.IsEmpty;

    /// <summary>Records a change in a response's unsent size, or in whether it is complete.</summary>
    public void Recount((long Bytes, bool IsWhole) before, (long Bytes, bool IsWhole) now)
    {
        Account.Add(MemoryUse.Data, now.Bytes - before.Bytes);
        Interlocked.Add(ref _counted, Math.Min(now.Bytes, CountedBytesMax) - Math.Min(before.Bytes, CountedBytesMax));
        Interlocked.Add(ref _whole, (now.IsWhole ? now.Bytes : 0) - (before.IsWhole ? before.Bytes : 0));
        Queue((now.IsWhole ? 0 : now.Bytes) - (before.IsWhole ? 0 : before.Bytes));
    }

    /// <summary>Records bytes that were added to a stream's queue, or removed from it if negative.</summary>
    public void Queue(long bytes)
    {
        Interlocked.Add(ref _streamed, bytes);
        Resume();
    }

    /// <summary>Records that a disk read has started (1) or ended (-1).</summary>
    /// <param name="change">The change in the number of reads.</param>
    /// <param name="isLarge">
    /// Whether the response may be large. Such reads are counted separately, so that small reads cannot block them.
    /// </param>
    /// <param name="bytes">The size of its response, or 0 if that is unknown.</param>
    public void CountDiskRead(int change, bool isLarge, long bytes)
    {
        Interlocked.Add(ref _diskReads, change);
        Interlocked.Add(ref _largeDiskReads, isLarge ? change : 0);
        Queue(bytes >= LargeBytes ? change * Math.Min(bytes, CountedBytesMax) : 0);
    }

    /// <summary>Resumes waiting work if possible, since other connections may have released memory.</summary>
    public void Resume()
    {
        _reads.Resume();
        Watchers.Resume();
    }

    /// <summary>Waits until earlier reads have started and the backlog is small enough.</summary>
    /// <exception cref="OperationCanceledException">The client has cancelled or disconnected.</exception>
    public async Task TurnAsync(CancellationToken callerGone)
    {
        // RunContinuationsAsynchronously is omitted on purpose, so the waiting read runs as soon as the queue releases
        // it. Its response then counts toward the backlog before the queue can release many more reads.
        var turn = new TaskCompletionSource();
        var place = _reads.Add(() => turn.TrySetResult());
        using var leaving = callerGone.Register(() => turn.TrySetResult());
        await turn.Task;
        _reads.Remove(place);
        callerGone.ThrowIfCancellationRequested();
    }

    /// <summary>
    /// Marks the connection as closed, so that no more reads start while its calls are being cancelled.
    /// </summary>
    public void Close() => _isClosed = true;

    private bool IsCrowded => Volatile.Read(ref _whole) >= CrowdedBytes || IsOverShare || IsFull
        || Volatile.Read(ref _largeDiskReads) >= DiskReadsMax;

    // Whether the backlog exceeds this connection's share of the free memory. The share is small, so backpressure
    // starts long before the server would reject requests. It slows only a client that is not reading its responses.
    private bool IsOverShare =>
        Bytes >= ShareBytesMin && Bytes >= (Account.Budget.DataLimit - Account.Budget.Used) / ShareDivisor;
}
