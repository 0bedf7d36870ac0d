using System.Runtime.CompilerServices;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server.Services;

/// <summary>The only path from a client's request to the Raft log.</summary>
/// <param name="member">The local member.</param>
/// <param name="auth">Authorizes commands.</param>
/// <param name="authors">Determines the author name to record with a caller's write.</param>
/// <param name="attempts">Waits for a leader and retries.</param>
/// <param name="causes">Finds the cause to report when a request times out.</param>
/// <param name="backlog">Rejects writes while apply is far behind.</param>
/// <param name="monitor">Records how requests ended.</param>
internal sealed class Proposer(
    IHostedMember member, Authorizer auth, Authors authors, Attempts attempts, TimeoutCauses causes, Backlog backlog,
    RequestMonitor monitor)
{
    private static readonly TimeSpan LevelWaitMax = TimeSpan.FromSeconds(1);

    private volatile bool _hasGivenUpOnLevel;

    /// <summary>Tracks how stale the local state may be. Each applied write proves that the state is current.</summary>
    public Freshness Freshness { get; } = new(member);

    private bool LacksStamps => member.FeatureLevel is > 0 and < Stamp.FirstLevel;

    private bool LacksLeader => member.Raft.Leader == NodeId.None;

    /// <summary>
    /// Proposes an auth command before the member serves. It is anonymous, so apply rejects it once authentication is
    /// enabled.
    /// </summary>
    public static Task<ProposeOutcome> ProposeAuthSetupAsync(IHostedMember member, AuthCommand step, TimeSpan timeout)
    {
        var command = CommandCodec.ToBytes(step, new CommandHead { Principal = AuthTable.Anonymous });
        return member.ProposeAsync(command, timeout).AsTask();
    }

    /// <summary>
    /// Authorizes and proposes a command, and returns once this member has applied it. The caller must dispose any
    /// unfinished reads in <see cref="ApplyResult.Pending"/>.
    /// </summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<Outcome<ApplyResult>> ProposeAsync(ValidCommand valid, CallOptions options) =>
        (await PrepareAsync(valid, options)).TryGet(out var proposal, out var failure)
            ? await FinishAsync(proposal, await SubmitAsync(proposal))
            : failure;

    /// <summary>Authorizes a command, and waits until it can be proposed.</summary>
    /// <remarks>
    /// <see cref="TryPrepare"/> must give up wherever this method waits or fails. Put a check that never waits in
    /// <see cref="Create"/>, which both call.
    /// </remarks>
    public async ValueTask<Outcome<Proposal>> PrepareAsync(ValidCommand valid, CallOptions options)
    {
        if ((await attempts.WaitUntilServingAsync(options) ?? member.CheckStall()) is { } unavailable)
        {
            return unavailable;
        }

        var command = valid.Command;
        if (await auth.AuthorizeAsync(options.Caller, Privilege.Run(command)) is { } denial)
        {
            return denial;
        }

        // These commands create no revision, so they need no author. Lease renewals must not have one: the author goes
        // in the command header, and only renewals with empty headers can be batched into one log entry.
        var author = command is LeaseRenewCommand or LeaseGrantCommand or AuthCommand or AlarmCommand
            ? null
            : await authors.OfAsync(options.Caller, options.CallerGone);
        if (!Create(valid, options, author).TryGet(out var proposal, out var rejection))
        {
            return rejection;
        }

        if (author is not null && LacksStamps)
        {
            await WaitForStampsAsync(options);
        }

        if (LacksLeader)
        {
            await attempts.WaitForLeaderAsync(options);
        }

        return proposal;
    }

    /// <summary>
    /// Like <see cref="PrepareAsync"/>, for a command that writes keys. Returns null instead of waiting or failing.
    /// </summary>
    public Proposal? TryPrepare(ValidCommand valid, CallOptions options) =>
        (member.CheckServing() ?? member.CheckStall()) is null && auth.Allows(options.Caller, valid.Command)
        && !LacksStamps && !LacksLeader && authors.TryFind(options.Caller) is { } author
        && Create(valid, options, author).TryGet(out var proposal, out _)
            ? proposal
            : null;

    /// <summary>
    /// Submits the proposal once. Pass the outcome to <see cref="FinishAsync"/>, which retries if needed.
    /// </summary>
    public ValueTask<ProposeOutcome> SubmitAsync(Proposal proposal) =>
        new Attempt(proposal).OnceAsync(member, proposal.Options.Deadline.Left);

    /// <summary>
    /// Retries a proposal as long as the last attempt is known not to have been applied, and records the final outcome.
    /// </summary>
    public async ValueTask<Outcome<ApplyResult>> FinishAsync(Proposal proposal, ProposeOutcome outcome)
    {
        var options = proposal.Options;
        outcome = outcome.IsDone ? outcome : await attempts.SettleAsync(new Attempt(proposal), outcome, options);
        Record(proposal, outcome);
        return Failures.Of(outcome) is { } rejected
            ? causes.Note(rejected, options.Deadline.Elapsed)
            : outcome.Result;
    }

    /// <summary>Records the final outcome of a proposal, and releases its buffer.</summary>
    public void Record(Proposal proposal, in ProposeOutcome outcome)
    {
        proposal.Release();
        if (outcome.IsDone)
        {
            Freshness.OnProved(proposal.Options.Deadline);
        }

        monitor.Proposed(proposal.Valid.Command, outcome, proposal.Options);
    }

    private Outcome<Proposal> Create(ValidCommand valid, CallOptions options, CallerAuthor? author)
    {
        if (backlog.IsTooLongFor(valid.Command))
        {
            return Backlog.Rejection;
        }

        return (options.WriteId is { } id ? WriteIds.HeadOf(id) : RequestIds.HeadOf(options.RequestId.Span)) is { } head
            ? new Proposal(valid, options, auth.Stamp(head, options.Caller, valid.Command), author)
            : WriteIds.Invalid;
    }

    // Waits briefly until the cluster enables the recording of each write's time and author. A new cluster enables that
    // feature just after its first election, so its first writes would otherwise lack both.
    private async ValueTask WaitForStampsAsync(CallOptions options)
    {
        await attempts.WaitForLeaderAsync(options);
        var began = options.Deadline.Elapsed;
        while (!_hasGivenUpOnLevel && options.Deadline.Left > LevelWaitMax && member.IsAboutToStamp
            && await attempts.PauseAsync(options))
        {
            _hasGivenUpOnLevel |= options.Deadline.Elapsed - began > LevelWaitMax;
        }
    }

    private readonly struct Attempt(Proposal proposal) : IAttempt<ProposeOutcome>
    {
        public ValueTask<ProposeOutcome> OnceAsync(IHostedMember member, TimeSpan timeout) =>
            member.ProposeDeferredAsync(proposal.Encode(member), timeout);

        public bool WasRejected(in ProposeOutcome outcome, out RefusalReason? why)
        {
            why = outcome.Refused;
            return outcome.Kind == OutcomeKind.NotDone;
        }
    }
}
