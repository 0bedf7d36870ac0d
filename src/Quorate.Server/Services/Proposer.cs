using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server.Services;

/// <summary>The only path from a client's request to the Raft log.</summary>
/// <param name="member">The local member.</param>
/// <param name="attempts">Waits for a leader and retries.</param>
/// <param name="causes">Finds the cause to report when a request times out.</param>
/// <param name="monitor">Records how requests ended.</param>
internal sealed class Proposer(IHostedMember member, Attempts attempts, TimeoutCauses causes, RequestMonitor monitor)
{
    /// <summary>Tracks how stale the local state may be. Each applied write proves that the state is current.</summary>
    public Freshness Freshness { get; } = new(member);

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
    /// Submits the proposal once. Pass the outcome to <see cref="FinishAsync"/>, which retries if needed.
    /// </summary>
    public ValueTask<ProposeOutcome> SubmitAsync(Proposal proposal) =>
        new Attempt(proposal).OnceAsync(member, proposal.Options.Deadline.Left);

    /// <summary>
    /// Retries a proposal as long as the last attempt is known not to have been applied, and records the final outcome.
    /// </summary>
    public async ValueTask<Outcome<ApplyResult>> FinishAsync(
        Proposal proposal, ProposeOutcome outcome, CallOptions options)
    {
        if (!outcome.IsDone)
        {
            outcome = await attempts.RetryRejectedAsync(new Attempt(proposal), outcome, options);
        }

        Record(proposal, outcome);
        return Failures.Of(outcome) is { } rejected
            ? causes.AddCause(rejected, options.Deadline.Elapsed)
            : outcome.Result;
    }

    /// <summary>Records the final outcome of a proposal, and releases its buffer.</summary>
    public void Record(Proposal proposal, in ProposeOutcome outcome)
    {
        proposal.Release();
        if (outcome.IsDone)
        {
            Freshness.OnProvedCurrent(proposal.Options.Deadline);
        }

        monitor.RecordProposal(proposal.Valid.Command, outcome, proposal.Options);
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
