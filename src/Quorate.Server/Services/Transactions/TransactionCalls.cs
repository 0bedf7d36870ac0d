using Quorate.Mvcc;
using Quorate.Node;

namespace Quorate.Server.Services;

/// <summary>
/// Optimistic transactions: any member takes every call. The caller keeps the transaction; see
/// docs/adr/0017-transactions-validated-at-apply.md.
/// </summary>
/// <param name="member">Who decides.</param>
/// <param name="auth">Authorizes calls.</param>
/// <param name="kv">The way to the replicated state.</param>
/// <param name="attempts">Waits.</param>
/// <param name="bounds">What a command may be at most.</param>
/// <param name="time">The clock.</param>
internal sealed class TransactionCalls(
    IHostedMember member, Authorizer auth, KvCalls kv, Attempts attempts, CommandBounds bounds, TimeProvider time)
{
    private long _lastLinearizableUnixMs;

    /// <summary>The reads of transactions.</summary>
    public BasisReads Reads { get; } = new(member, kv, attempts);

    /// <summary>The conflicts that this member has seen.</summary>
    public ConflictBook Conflicts => member.Conflicts;

    /// <summary>The size of a commit at most.</summary>
    public int CommitBytesMax => TransactionLimits.CommitBytesMax(bounds);

    /// <summary>When a linearizable transaction last got through here; null before the first.</summary>
    public DateTimeOffset? LastLinearizable => Volatile.Read(ref _lastLinearizableUnixMs) is var unixMs and > 0
        ? DateTimeOffset.FromUnixTimeMilliseconds(unixMs)
        : null;

    /// <summary>The pins and reservations. They name other users' keys, so only the root role sees them.</summary>
    public IEnumerable<Claim> ListClaims(Caller caller) =>
        (member.CheckServing() ?? auth.Check(caller, Privilege.Root)) is null ? member.Status.Claims.Claims : [];

    /// <summary>Settles what a transaction reads, and says which level that is.</summary>
    /// <param name="level">The level that is wanted.</param>
    /// <param name="least">The least revision that will do.</param>
    /// <param name="ageMsMax">For bounded staleness: the greatest age that will do; 0 is any.</param>
    /// <param name="options">How the caller wants it.</param>
    public async ValueTask<Outcome<(Basis Basis, IsolationLevel Level)>> BeginAsync(
        IsolationLevel level, Revision least, long ageMsMax, CallOptions options)
    {
        if (!Enum.IsDefined(level) || ageMsMax < 0)
        {
            return Failure.Invalid(ageMsMax < 0 ? "the maximum age must not be "
                + "negative" : $"unknown isolation level {level}");
        }

        if (level == IsolationLevel.BoundedStaleness && ageMsMax > 0 && !kv.Freshness.IsWithin(ageMsMax, time))
        {
            level = IsolationLevel.Linearizable;
        }

        options = options with { Level = level == IsolationLevel.Linearizable ? ReadLevel.Default : ReadLevel.Stale };
        if (!(await Reads.ViewFromAsync(least, Privilege.AnyUser, options)).TryGet(out var view, out var refused))
        {
            return refused;
        }

        using (view)
        {
            if (level is IsolationLevel.Eventual or IsolationLevel.Uncommitted)
            {
                return await Reads.FindEndOfLogAsync(view, options) is { } ahead
                    ? (ahead, level)
                    : (new Basis(view.Revision), IsolationLevel.EventualCommitted);
            }

            if (level == IsolationLevel.Linearizable)
            {
                NoteLinearizable();
            }

            return (new Basis(view.Revision), level);
        }
    }

    /// <summary>Commits. A conflict is a refusal, with the result that tells of it.</summary>
    public async ValueTask<Outcome<ApplyResult>> CommitAsync(CommitCommand commit, CallOptions options)
    {
        var outcome = await kv.WriteAsync(commit, options);
        if (outcome.Refused is null)
        {
            NoteLinearizable();
        }

        return outcome;
    }

    /// <summary>Judges the reads of a commit without a log entry, and answers as the commit would.</summary>
    /// <param name="commit">Its base, reads and label.</param>
    /// <param name="isCounted">The transaction gives up if it has lost, so that no commit will count it.</param>
    /// <param name="options">How the caller wants it.</param>
    public async ValueTask<Outcome<ApplyResult>> CheckAsync(CommitCommand commit, bool isCounted, CallOptions options)
    {
        if (CommandValidator.Validate(commit, bounds) is { } fault)
        {
            return Failures.Of(fault);
        }

        var opened = await Reads.ViewFromAsync(commit.Base, Privilege.Read(commit.Reads), options);
        if (!opened.TryGet(out var view, out var refused))
        {
            return refused;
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

    /// <summary>Reserves spans, with 0 for the longest time, and says from which revision on.</summary>
    public async ValueTask<Outcome<Revision>> ReserveAsync(
        ulong transactionId, IReadOnlyList<KeySpan> spans, long timeToLiveMs, string label, CallOptions options)
    {
        timeToLiveMs = timeToLiveMs == 0 ? TransactionLimits.ReservationMsMax : timeToLiveMs;
        return spans.Count == 0
            ? Failure.Invalid("a reservation needs at least one span")
            : await ClaimAsync(new ClaimCommand(transactionId, Revision.None, timeToLiveMs, label, spans), options);
    }

    /// <summary>Pins a revision, or (none) the newest, with 0 for the longest time, and says which it is.</summary>
    public ValueTask<Outcome<Revision>> PinAsync(
        ulong transactionId, Revision revision, long timeToLiveMs, string label, CallOptions options)
    {
        timeToLiveMs = timeToLiveMs == 0 ? TransactionLimits.PinMsMax : timeToLiveMs;
        return ClaimAsync(new ClaimCommand(transactionId, revision, timeToLiveMs, label, []), options);
    }

    /// <summary>Ends the claims of a transaction.</summary>
    public ValueTask<Outcome<ApplyResult>> ReleaseAsync(ulong transactionId, CallOptions options) =>
        kv.WriteAsync(new ReleaseCommand(transactionId), options);

    private async ValueTask<Outcome<Revision>> ClaimAsync(ClaimCommand claim, CallOptions options)
    {
        if (!(await kv.WriteAsync(claim, options)).TryGet(out var granted, out var refused))
        {
            return refused;
        }

        return claim.Revision == Revision.None ? granted.Revision : claim.Revision;
    }

    private void NoteLinearizable() =>
        Volatile.Write(ref _lastLinearizableUnixMs, time.GetUtcNow().ToUnixTimeMilliseconds());
}
