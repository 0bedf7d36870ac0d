using Quorate.Mvcc;
using Quorate.Node;

namespace Quorate.Server.Services;

/// <summary>The key/value operations that all APIs share.</summary>
/// <param name="member">The local member.</param>
/// <param name="attempts">Waits for a leader and retries failed attempts.</param>
/// <param name="freshness">Tracks how stale the local state may be.</param>
/// <param name="reads">Runs reads.</param>
/// <param name="writes">Runs writes.</param>
/// <param name="monitor">Logs compactions.</param>
internal sealed class KvCalls(
    IHostedMember member, Attempts attempts, Freshness freshness, ReadPipeline reads, WritePipeline writes,
    RequestMonitor monitor)
{
    private const int HashStepBytes = 4 << 20;

    // A timeout that is effectively infinite: no caller waits this long.
    private static readonly TimeSpan Unlimited = TimeSpan.FromDays(1);

    /// <summary>Tracks how stale this member's state may be.</summary>
    public Freshness Freshness => freshness;

    /// <summary>Schedules value reads, which may need the disk, for a view from <see cref="ViewAsync"/>.</summary>
    public ValueReads Values => reads.Values;

    public ReadPipeline Reads => reads;

    public WritePipeline Writes => writes;

    /// <inheritdoc cref="WritePipeline.Validate"/>
    public Outcome<ValidCommand> Validate(Command command, CallOptions options) => writes.Validate(command, options);

    /// <inheritdoc cref="WritePipeline.WriteAsync"/>
    public ValueTask<Outcome<ApplyResult>> WriteAsync(Command command, CallOptions options) =>
        writes.WriteAsync(command, options);

    /// <summary>
    /// Runs a transaction. A read-only one bypasses the log, and is served at the requested read level.
    /// </summary>
    public ValueTask<Outcome<ApplyResult>> TxnAsync(TxnCommand txn, CallOptions options)
    {
        if (!txn.OnlyReads())
        {
            return WriteAsync(txn, options);
        }

        if (Validate(txn, options).Rejected is { } fault)
        {
            return new(fault);
        }

        return reads.ReadAsync<TxnRead, ApplyResult>(new(txn), options);
    }

    /// <summary>Compacts the history.</summary>
    /// <param name="command">Specifies the revision to compact to.</param>
    /// <param name="waitsForSpace">Also waits until this member has reclaimed the space, or the caller cancels.</param>
    /// <param name="options">The caller and the options of the call.</param>
    public async ValueTask<Outcome<ApplyResult>> CompactAsync(
        CompactCommand command, bool waitsForSpace, CallOptions options)
    {
        var outcome = await WriteAsync(command, options);
        if (!outcome.TryGet(out var result, out _))
        {
            return outcome;
        }

        if (!result.IsReplayed)
        {
            monitor.LogCompaction(command.Revision ?? result.Revision.Value, options.Caller);
        }

        if (waitsForSpace)
        {
            await WaitForSpaceAsync(options.CallerGone);
        }

        return outcome;
    }

    /// <summary>Has this member reclaim the space of compacted history at full speed, and waits until it has.</summary>
    public Task WaitForSpaceAsync(CancellationToken callerGone) => member.AwaitReclaimAsync(attempts.UnlessStoppedAsync(
        either => member.TryWaitForAsync(static status => !status.IsReclaiming, Unlimited, either), callerGone));

    /// <summary>A view of the keys that the caller may read, as fresh as requested. Dispose it.</summary>
    /// <param name="needed">Must cover everything that the caller learns from the view.</param>
    /// <param name="options">The caller and the options of the call.</param>
    public ValueTask<Outcome<ReadView>> ViewAsync(Privilege needed, CallOptions options) =>
        reads.OpenAsync(needed, options);

    /// <summary>Reads one key, if the call's memory has space for this many copies of its value.</summary>
    public ValueTask<Outcome<Found>> GetAsync(byte[] key, CallOptions options, int copies = 1) =>
        reads.ReadAsync<KeyRead, Found>(new(key, copies), options);

    /// <summary>Starts a range read that returns its keys in batches; see <see cref="RangeReading.Start"/>.</summary>
    public ValueTask<Outcome<RangeReading>> RangeAsync(RangeQuery query, CallOptions options, bool isPinned = false) =>
        reads.ReadAsync<RangeReading.Start, RangeReading>(new(query, isPinned), options);

    /// <summary>Validates a query by etcd's rules, then starts to read the range in pieces.</summary>
    public ValueTask<Outcome<RangeReading>> CheckedRangeAsync(RangeQuery query, CallOptions options) =>
        CommandValidator.Validate(query) is { } fault ? new(Failures.Of(fault)) : RangeAsync(query, options);

    /// <summary>Validates a query, and reads all its keys at once.</summary>
    public ValueTask<Outcome<RangeResult>> RangeWholeAsync(RangeQuery query, IResponseSink sink, CallOptions options) =>
        CommandValidator.Validate(query) is { } fault
            ? new(Failures.Of(fault))
            : reads.ReadAsync<RangeRead, RangeResult>(new(query, sink), options);

    /// <summary>
    /// Computes etcd's hash of this member's key versions up to a revision. Revision 0 means the newest.
    /// </summary>
    public async ValueTask<Outcome<KvHashFound>> HashAsync(long revision, CallOptions options)
    {
        if (await attempts.WaitUntilServingAsync(options) is { } unavailable)
        {
            return unavailable;
        }

        if (!reads.Open(Privilege.Root, options.Caller).TryGet(out var view, out var failure))
        {
            return failure;
        }

        using (view)
        {
            if (view.BeginHash(revision, out var error) is not { } scan)
            {
                return Failures.Of(error, revision, view.CompactRevision, view.Revision)!;
            }

            var hasMore = true;
            while (hasMore)
            {
                options.CallerGone.ThrowIfCancellationRequested();
                if (reads.StopError is { } stopped)
                {
                    return stopped;
                }

                var step = await Values.ScanAsync(() => scan.Step(HashStepBytes), options.CallerGone);
                if (step.Rejected is { } unreadable)
                {
                    return unreadable;
                }

                hasMore = step.Value;
            }

            return new KvHashFound(scan.Result, view.Revision);
        }
    }
}

/// <summary>The hash of a store.</summary>
/// <param name="Hash">The hash, and what it covers.</param>
/// <param name="Current">The store's revision when the hash was computed.</param>
internal readonly record struct KvHashFound(KvHash Hash, Revision Current);
