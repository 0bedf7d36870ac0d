using Grpc.Core;
using Quorate.Mvcc;
using Quorate.Protocol.V1;
using Quorate.Server.Services;
using static Quorate.Server.Api.Grpc.TransactionMessages;

namespace Quorate.Server.Api.Grpc;

/// <summary>Our own service <c>quorate.v1.Transactions</c>.</summary>
internal sealed class TransactionService(ServiceLayer services, GrpcCalls calls) : Transactions.TransactionsBase
{
    private readonly TransactionCalls _transactions = services.Transactions;

    /// <inheritdoc/>
    public override async Task<BeginResponse> Begin(BeginRequest request, ServerCallContext context)
    {
        var (basis, level) = calls.Settle(await _transactions.BeginAsync(
            (IsolationLevel)request.Isolation, new Revision(request.MinRevision), request.MaxAgeMs,
            calls.OptionsOf(context)));
        return new BeginResponse
        {
            Header = basis.Tail.Index == 0 ? calls.HeaderAt(basis.Revision) : calls.HeaderNow(),
            Basis = Of(basis),
            Isolation = (Isolation)level,
            Limits = LimitsOf(_transactions.CommitBytesMax),
        };
    }

    /// <inheritdoc/>
    public override async Task<ReadResponse> Read(ReadRequest request, ServerCallContext context)
    {
        var options = calls.OptionsOf(context, behind: GrpcCalls.UnsentOf(context));
        var page = calls.Settle(await _transactions.Reads.ReadAsync(ToBasis(request.Basis), ToQuery(request), options));
        return new ReadResponse
        {
            Header = calls.HeaderNow(),
            Kvs = { page.Kvs.Select(static kv => KvResponses.Of(kv)) },
            More = page.More,
        };
    }

    /// <inheritdoc/>
    public override async Task<CommitResponse> Commit(CommitRequest request, ServerCallContext context)
    {
        var options = calls.OptionsOf(context) with { RequestId = request.RequestId.Memory };
        var (verdict, result) = Settle(await _transactions.CommitAsync(ToCommand(request), options));
        return new CommitResponse
        {
            Header = calls.HeaderAt(result.Revision),
            Verdict = verdict,
            Revision = result.Revision.Value,
            Conflict = ConflictOf(result, request.Label),
            Deleted = result.Deleted,
            Replayed = result.IsReplayed,
        };
    }

    /// <inheritdoc/>
    public override async Task<CheckResponse> Check(CheckRequest request, ServerCallContext context)
    {
        var reads = new CommitCommand
        {
            Base = new Revision(request.BaseRevision),
            Reads = ToSpans(request.Reads),
            Label = request.Label,
        };
        var options = calls.OptionsOf(context, request.Local ? ReadLevel.Stale : ReadLevel.Default);
        var (verdict, result) = Settle(await _transactions.CheckAsync(reads, request.Counted, options));
        return new CheckResponse
        {
            Header = calls.HeaderAt(result.Revision),
            Verdict = verdict,
            Revision = result.Revision.Value,
            Conflict = ConflictOf(result, request.Label),
        };
    }

    /// <inheritdoc/>
    public override async Task<ConfirmResponse> Confirm(ConfirmRequest request, ServerCallContext context)
    {
        var at = calls.Settle(await _transactions.Reads.ConfirmAsync(ToBasis(request.Basis), calls.OptionsOf(context)));
        return new ConfirmResponse { Header = calls.HeaderAt(at) };
    }

    /// <inheritdoc/>
    public override async Task<ClaimResponse> Reserve(ReserveRequest request, ServerCallContext context) =>
        Granted(await _transactions.ReserveAsync(
            request.TransactionId, ToSpans(request.Spans), request.TtlMs, request.Label, calls.OptionsOf(context)));

    /// <inheritdoc/>
    public override async Task<ClaimResponse> Pin(PinRequest request, ServerCallContext context) =>
        Granted(await _transactions.PinAsync(
            request.TransactionId, new Revision(request.Revision), request.TtlMs, request.Label,
            calls.OptionsOf(context)));

    /// <inheritdoc/>
    public override async Task<ReleaseResponse> Release(ReleaseRequest request, ServerCallContext context)
    {
        var done = calls.Settle(await _transactions.ReleaseAsync(request.TransactionId, calls.OptionsOf(context)));
        return new ReleaseResponse { Header = calls.HeaderAt(done.Revision) };
    }

    /// <inheritdoc/>
    public override Task<DescribeResponse> Describe(DescribeRequest request, ServerCallContext context)
    {
        var (status, claims) = (services.Cluster.Status, _transactions.ListClaims(GrpcCallers.CallerOf(context)));
        return Task.FromResult(new DescribeResponse
        {
            Header = calls.HeaderAt(status.Revision),
            Limits = LimitsOf(_transactions.CommitBytesMax),
            Claims = { claims.Select(static claim => Of(claim.Terms)) },
            LastLinearizableUnixMs = _transactions.LastLinearizable?.ToUnixTimeMilliseconds() ?? 0,
            WriteIdFloor = WriteIds.FloorAt(services.Kv.Reads, GrpcCallers.CallerOf(context)),
        });
    }

    /// <inheritdoc/>
    public override Task<ConflictsResponse> Conflicts(ConflictsRequest request, ServerCallContext context) =>
        Task.FromResult(Of(_transactions.Conflicts.Report(), calls.HeaderNow()));

    // Expected failures, such as conflicts, become a Verdict in a normal response instead of a gRPC error.
    private (Verdict Verdict, ApplyResult Result) Settle(in Outcome<ApplyResult> outcome) =>
        outcome.Rejected?.Result switch
        {
            { Error: ApplyError.Conflict } result => (Verdict.Conflict, result),
            { Error: ApplyError.BaseCompacted } result => (Verdict.BaseCompacted, result),
            { Error: ApplyError.ConditionFailed } result => (Verdict.ConditionFailed, result),
            _ => (Verdict.Ok, calls.Settle(outcome)),
        };

    private Protocol.V1.Conflict? ConflictOf(in ApplyResult result, string label) =>
        result.Conflict is { } conflict ? Of(_transactions.Conflicts.Label(conflict, label)) : null;

    private ClaimResponse Granted(in Outcome<Revision> outcome) =>
        new() { Revision = calls.Settle(outcome).Value, Header = calls.HeaderNow() };
}
