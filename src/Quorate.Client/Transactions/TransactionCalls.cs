using Grpc.Core;
using Quorate.Client.Calls;
using Quorate.Protocol.V1;
using Service = Quorate.Protocol.V1.Transactions.TransactionsClient;

namespace Quorate.Client;

/// <summary>Calls the Transactions service, and holds the state that a client's transactions share.</summary>
internal sealed class TransactionCalls(Caller caller)
{
    private readonly Lock _gate = new();
    private long _seenRevision;

    /// <summary>The limits that a member last reported, or null.</summary>
    public TransactionLimits? Limits { get; private set; }

    /// <summary>The revision of a recent response, which is a lower bound for the store's revision.</summary>
    public long HeardRevision => caller.HeardRevision;

    /// <inheritdoc cref="EndpointPool.Supervisor"/>
    public Supervisor Supervisor => caller.Endpoints.Supervisor;

    /// <inheritdoc cref="Caller.CleanupTimeout"/>
    public TimeSpan CleanupTimeout => caller.CleanupTimeout;

    /// <summary>
    /// Creates the error for a transaction whose revision was compacted, so that its reads cannot be checked for
    /// conflicts.
    /// </summary>
    public static QuorateException BaseCompacted(long revision) => new(
        QuorateErrorReason.Compacted,
        $"revision {revision}, which the transaction read, has been compacted; nothing was written: retry it, with a "
        + "pin if it is long-running");

    /// <summary>Converts a conflict to the public type.</summary>
    public static TransactionConflict ConflictOf(Conflict conflict) => new(
        RangeOf(conflict.Span), new Bytes(conflict.Key), conflict.Deleted, conflict.BaseRevision, conflict.Revision)
    {
        Label = conflict.Label,
        WinnerLabel = conflict.WinnerLabel,
    };

    /// <summary>Records a revision that the caller has seen, so that no later transaction reads an older one.</summary>
    public void OnSeen(long revision)
    {
        lock (_gate)
        {
            _seenRevision = Math.Max(_seenRevision, revision);
        }
    }

    /// <summary>
    /// Returns the cluster's transaction limits, requesting them from a member if they are not cached.
    /// </summary>
    public async ValueTask<TransactionLimits> GetLimitsAsync(CancellationToken cancellationToken) =>
        Limits ?? (await DescribeAsync(cancellationToken).ConfigureAwait(false)).Limits;

    /// <summary>Begins a transaction by asking a member for the revision that the transaction will read at.</summary>
    public async Task<BasisAnswer> BeginAsync(TransactionOptions options, CancellationToken cancellationToken)
    {
        var seen = options.Isolation == Isolation.Linearizable ? 0 : Volatile.Read(ref _seenRevision);
        var begun = await BeginAfterAsync(0, options, cancellationToken).ConfigureAwait(false);
        if (Math.Min(begun.Revision, begun.Header.Revision) >= seen)
        {
            return begun;
        }

        await ForgetIfLostAsync(seen, cancellationToken).ConfigureAwait(false);
        seen = Volatile.Read(ref _seenRevision);
        return await BeginAfterAsync(seen, options, cancellationToken).ConfigureAwait(false);
    }

    // If even a linearizable read is older than a revision that the client has seen, the store was replaced or
    // restored, and no member will catch up with that revision.
    private async Task ForgetIfLostAsync(long seen, CancellationToken cancellationToken)
    {
        try
        {
            var current = await BeginAfterAsync(0, new TransactionOptions(), cancellationToken).ConfigureAwait(false);
            lock (_gate)
            {
                if (_seenRevision == seen)
                {
                    _seenRevision = Math.Min(seen, current.Revision);
                }
            }
        }
        catch (QuorateException error) when (Outage.IsTransient(error))
        {
            // The weaker levels need no quorum, and another member may have the revision.
        }
    }

    private async Task<BasisAnswer> BeginAfterAsync(
        long seen, TransactionOptions options, CancellationToken cancellationToken)
    {
        var isWeak = options.Isolation != Isolation.Linearizable;
        var request = new BeginRequest
        {
            Isolation = (Protocol.V1.Isolation)options.Isolation,
            MinRevision = Math.Max(options.MinRevision, seen),
            MaxAgeMs = Milliseconds(options.MaxAge),
        };
        var (begun, from) = await AskAsync(
            (at, call) => at.BeginAsync(request, isWeak ? Local(call) : call), cancellationToken).ConfigureAwait(false);
        Learn(begun.Limits);
        return new BasisAnswer(caller.HeaderOf(from, begun.Header), (Isolation)begun.Isolation, begun.Basis.Revision)
        {
            Tail = (begun.Basis.TailTerm, begun.Basis.TailIndex),
        };
    }

    /// <summary>Reads one page of keys from a transaction's snapshot.</summary>
    public async Task<ReadResponse> ReadAsync(
        BasisAnswer basis, ReadRequest request, CancellationToken cancellationToken)
    {
        request.Basis = basis.ToWire();
        return (await AskAsync((at, call) => at.ReadAsync(request, Local(call)), cancellationToken)
            .ConfigureAwait(false)).Value;
    }

    /// <summary>
    /// Asks a member whether the key ranges that a transaction has read have changed since. Returns the conflict, or
    /// null if there is none.
    /// </summary>
    public async Task<TransactionConflict?> CheckAsync(
        CheckRequest request, IEnumerable<Interval> reads, CancellationToken cancellationToken)
    {
        request.Reads.AddRange(reads.Select(static keys => keys.ToWire()));
        var (answer, _) = await AskAsync(
            (at, call) => at.CheckAsync(request, request.Local ? Local(call) : call), cancellationToken)
            .ConfigureAwait(false);
        return answer.Verdict switch
        {
            Verdict.Ok => null,
            Verdict.Conflict => ConflictOf(answer.Conflict),
            _ => throw BaseCompacted(request.BaseRevision),
        };
    }

    /// <summary>Waits until the log entries that a transaction has read from are committed.</summary>
    public Task ConfirmAsync(BasisAnswer basis, CancellationToken cancellationToken) => AskAsync(
        (at, call) => at.ConfirmAsync(new ConfirmRequest { Basis = basis.ToWire() }, call), cancellationToken).AsTask();

    /// <summary>Protects a revision from compaction. Revision 0 means the newest revision.</summary>
    public async Task<BasisAnswer> PinAsync(
        ulong id, string label, long revision, TimeSpan time, CancellationToken cancellationToken)
    {
        var pin = new PinRequest { TransactionId = id, Label = label, Revision = revision, TtlMs = Milliseconds(time) };
        return BasisOf(await AskAsync((at, call) => at.PinAsync(pin, call), cancellationToken).ConfigureAwait(false));
    }

    /// <summary>
    /// Reserves key ranges for a transaction, so that other writers wait. The reservation gets the longest TTL that the
    /// cluster allows.
    /// </summary>
    public async Task<BasisAnswer> ReserveAsync(
        ulong id, string label, IntervalSet keys, CancellationToken cancellationToken)
    {
        var request = new ReserveRequest
        {
            TransactionId = id,
            Label = label,
            Spans = { keys.Items.Select(static one => one.ToWire()) },
        };
        return BasisOf(
            await AskAsync((at, call) => at.ReserveAsync(request, call), cancellationToken).ConfigureAwait(false));
    }

    /// <summary>Releases the compaction pin and the key reservation of a transaction.</summary>
    public Task ReleaseAsync(ulong id) => AskAsync(
        (at, call) => at.ReleaseAsync(new ReleaseRequest { TransactionId = id }, call), CancellationToken.None)
        .AsTask();

    /// <summary>Sends a commit, and retries until a member returns its result.</summary>
    public async Task<(CommitResponse Response, AnswerHeader Header)> CommitAsync(
        PendingCommit commit, CancellationToken cancellationToken)
    {
        var (response, from) = await caller.AskAsync(
            static (endpoint, commit, call) => commit.SendAsync(endpoint, call), commit, isIdempotent: true,
            cancellationToken).ConfigureAwait(false);
        OnSeen(response.Revision);
        return (response, caller.HeaderOf(from, response.Header));
    }

    /// <summary>Requests the cluster's transaction limits, and its compaction pins and key reservations.</summary>
    public async Task<TransactionsAnswer> DescribeAsync(CancellationToken cancellationToken)
    {
        var (reported, from) = await AskAsync(
            static (at, call) => at.DescribeAsync(new DescribeRequest(), Local(call)), cancellationToken)
            .ConfigureAwait(false);
        return new TransactionsAnswer(
            caller.HeaderOf(from, reported.Header),
            Learn(reported.Limits),
            [.. reported.Claims.Select(ClaimOf)],
            reported.LastLinearizableUnixMs is > 0 and var last ? DateTimeOffset.FromUnixTimeMilliseconds(last) : null);
    }

    /// <summary>Requests one member's statistics on transaction conflicts, and its most recent conflicts.</summary>
    public async Task<ConflictsAnswer> GetConflictsAsync(CancellationToken cancellationToken)
    {
        var (reported, from) = await AskAsync(
            static (at, call) => at.ConflictsAsync(new ConflictsRequest(), Local(call)), cancellationToken)
            .ConfigureAwait(false);
        return new ConflictsAnswer(
            caller.HeaderOf(from, reported.Header),
            reported.Commits,
            reported.Conflicts,
            [.. reported.Prefixes.Select(static count => (new Bytes(count.Prefix), count.Conflicts))],
            [.. reported.Recent.Select(ConflictOf)]);
    }

    private ValueTask<Answered<T>> AskAsync<T>(
        Func<Service, CallOptions, AsyncUnaryCall<T>> ask, CancellationToken cancellationToken) => caller.AskAsync(
        static (endpoint, ask, call) => ask(endpoint.Transactions, call).ResponseAsync, ask, isIdempotent: true,
        cancellationToken);

    private TransactionLimits Learn(Limits limits) => Limits = new TransactionLimits(
        limits.CommitBytes, limits.ItemBytes, TimeSpan.FromMilliseconds(limits.ReservationMs), limits.ReservationSpans,
        TimeSpan.FromMilliseconds(limits.PinMs), TimeSpan.FromMilliseconds(limits.RequestIdMs));

    private BasisAnswer BasisOf(Answered<ClaimResponse> claim) =>
        new(caller.HeaderOf(claim.From, claim.Value.Header), Isolation.Linearizable, claim.Value.Revision);

    // Removes the header that requires a leader, for a call that a member serves from its local state.
    private static CallOptions Local(CallOptions call) => Caller.WithoutLeader(call);

    // Rounds up, so that a very short time does not become 0, which means "no bound".
    private static long Milliseconds(TimeSpan time) => (long)Math.Ceiling(time.TotalMilliseconds);

    private static KeyRange RangeOf(KeySpan span) => new(new Bytes(span.Key), new Bytes(span.RangeEnd));

    private static TransactionClaim ClaimOf(Claim claim) => new(
        claim.TransactionId, claim.Label, claim.Revision, [.. claim.Spans.Select(RangeOf)],
        TimeSpan.FromMilliseconds(claim.TtlMs));
}
