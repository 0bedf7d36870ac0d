using Quorate.Mvcc;
using Quorate.Node;

namespace Quorate.Server.Services;

/// <summary>
/// Optimistic transactions. The client holds the transaction's state, so any member accepts every call; see
/// docs/adr/0017-transactions-validated-at-apply.md.
/// </summary>
internal sealed class TransactionCalls(
    IHostedMember member, Authorizer auth, KvCalls kv, Attempts attempts, CommandBounds bounds, TimeProvider time)
{
    private long _lastLinearizableUnixMs;

    /// <summary>The reads of transactions.</summary>
    public BasisReads Reads { get; } = new(member, kv, attempts);

    /// <summary>The conflicts that this member has seen.</summary>
    public ConflictBook Conflicts => member.Conflicts;

    /// <summary>The maximum size of a commit.</summary>
    public int CommitBytesMax => TransactionLimits.CommitBytesMax(bounds);

    /// <summary>When a linearizable transaction last succeeded on this member; null if none has.</summary>
    public DateTimeOffset? LastLinearizable
    {
        get
        {
            var unixMs = Volatile.Read(ref _lastLinearizableUnixMs);
            return unixMs > 0 ? DateTimeOffset.FromUnixTimeMilliseconds(unixMs) : null;
        }
    }

    /// <summary>
    /// Lists the compaction pins and key reservations. They name other users' keys, so only the root role sees them.
    /// </summary>
    public IEnumerable<Claim> ListClaims(Caller caller) =>
        (member.CheckServing() ?? auth.Check(caller, Privilege.Root)) is null ? member.Status.Claims.Claims : [];

    /// <summary>
    /// Chooses the state that a transaction reads, and returns it with the effective isolation level.
    /// </summary>
    /// <param name="level">The requested level.</param>
    /// <param name="least">The minimum acceptable revision.</param>
    /// <param name="ageMsMax">The maximum age for bounded staleness; 0 for no limit.</param>
    /// <param name="options">The caller and the options of the call.</param>
    public async ValueTask<Outcome<(Basis Basis, IsolationLevel Level)>> BeginAsync(
        IsolationLevel level, Revision least, long ageMsMax, CallOptions options)
    {
        if (ageMsMax < 0)
        {
            return Failure.Invalid("the maximum age must not be negative");
        }

        if (!Enum.IsDefined(level))
        {
            return Failure.Invalid($"unknown isolation level {level}");
        }

        // If the local state is not known to be recent enough, a linearizable read satisfies the age limit.
        if (level == IsolationLevel.BoundedStaleness && ageMsMax > 0 && !kv.Freshness.IsWithin(ageMsMax, time))
        {
            level = IsolationLevel.Linearizable;
        }

        options = options with { Level = level == IsolationLevel.Linearizable ? ReadLevel.Default : ReadLevel.Stale };
        var opened = await Reads.ViewFromAsync(least, Privilege.AnyUser, options);
        if (!opened.TryGet(out var view, out var rejected))
        {
            return rejected;
        }

        using (view)
        {
            // These levels also see log entries that are not applied yet, and may never commit.
            if (level is IsolationLevel.Eventual or IsolationLevel.Uncommitted)
            {
                if (await Reads.FindEndOfLogAsync(view, options) is { } ahead)
                {
                    return (ahead, level);
                }

                // The end of the log cannot be read, so fall back to the applied state.
                return (new Basis(view.Revision), IsolationLevel.EventualCommitted);
            }

            if (level == IsolationLevel.Linearizable)
            {
                // This is only for status reports. kv.Freshness keeps its own time.
                RecordLastLinearizableTime();
            }

            return (new Basis(view.Revision), level);
        }
    }

    /// <summary>Commits a transaction. A conflict is returned as a failure whose result describes it.</summary>
    public async ValueTask<Outcome<ApplyResult>> CommitAsync(CommitCommand commit, CallOptions options)
    {
        var outcome = await kv.WriteAsync(commit, options);
        if (outcome.Rejected is null)
        {
            RecordLastLinearizableTime();
        }

        return outcome;
    }

    /// <summary>
    /// Checks a commit's reads for conflicts, without writing to the log. A conflict returns the same failure as a real
    /// commit would.
    /// </summary>
    /// <param name="commit">Supplies the base revision, the reads and the label.</param>
    /// <param name="isCounted">
    /// Whether to add a conflict to the statistics. Pass false if a real commit will follow and count it.
    /// </param>
    /// <param name="options">The caller and the options of the call.</param>
    public async ValueTask<Outcome<ApplyResult>> CheckAsync(CommitCommand commit, bool isCounted, CallOptions options)
    {
        if (CommandValidator.Validate(commit, bounds) is { } fault)
        {
            return Failures.Of(fault);
        }

        var opened = await Reads.ViewFromAsync(commit.Base, Privilege.Read(commit.Reads), options);
        if (!opened.TryGet(out var view, out var rejected))
        {
            return rejected;
        }

        using (view)
        {
            var result = view.Check(commit.Base, commit.Reads);
            if (isCounted && result.Conflict is { } conflict)
            {
                Conflicts.Count(conflict, commit.Label);
            }

            return Failures.Of(result) is { } lost ? lost : result;
        }
    }

    /// <summary>
    /// Reserves key spans, and returns the revision at which that took effect. A TTL of 0 selects the maximum.
    /// </summary>
    public async ValueTask<Outcome<Revision>> ReserveAsync(
        ulong transactionId, IReadOnlyList<KeySpan> spans, long timeToLiveMs, string label, CallOptions options)
    {
        timeToLiveMs = timeToLiveMs == 0 ? TransactionLimits.ReservationMsMax : timeToLiveMs;
        if (spans.Count == 0)
        {
            return Failure.Invalid("a reservation needs at least one span");
        }

        return await ClaimAsync(new ClaimCommand(transactionId, Revision.None, timeToLiveMs, label, spans), options);
    }

    /// <summary>
    /// Protects a revision (by default the latest) from compaction, and returns it. A TTL of 0 selects the maximum.
    /// </summary>
    public ValueTask<Outcome<Revision>> PinAsync(
        ulong transactionId, Revision revision, long timeToLiveMs, string label, CallOptions options)
    {
        timeToLiveMs = timeToLiveMs == 0 ? TransactionLimits.PinMsMax : timeToLiveMs;
        return ClaimAsync(new ClaimCommand(transactionId, revision, timeToLiveMs, label, []), options);
    }

    /// <summary>Releases the compaction pins and key reservations of a transaction.</summary>
    public ValueTask<Outcome<ApplyResult>> ReleaseAsync(ulong transactionId, CallOptions options) =>
        kv.WriteAsync(new ReleaseCommand(transactionId), options);

    private async ValueTask<Outcome<Revision>> ClaimAsync(ClaimCommand claim, CallOptions options)
    {
        var written = await kv.WriteAsync(claim, options);
        if (!written.TryGet(out var granted, out var rejected))
        {
            return rejected;
        }

        return claim.Revision == Revision.None ? granted.Revision : claim.Revision;
    }

    private void RecordLastLinearizableTime() =>
        Volatile.Write(ref _lastLinearizableUnixMs, time.GetUtcNow().ToUnixTimeMilliseconds());
}
