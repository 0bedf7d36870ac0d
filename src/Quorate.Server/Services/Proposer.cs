using System.Buffers;
using System.Runtime.CompilerServices;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server.Services;

/// <summary>The only path from a client's request to the Raft log.</summary>
/// <param name="member">The local member.</param>
/// <param name="auth">Authorizes commands.</param>
/// <param name="attempts">Waits for a leader and retries.</param>
/// <param name="causes">Explains timeouts.</param>
/// <param name="backlog">Rejects writes while apply is far behind.</param>
/// <param name="monitor">Records how requests ended.</param>
internal sealed class Proposer(
    IHostedMember member, Authorizer auth, Attempts attempts, TimeoutCauses causes, Backlog backlog,
    RequestMonitor monitor)
{
    /// <summary>How old the local state may be. Each applied write proves it current.</summary>
    public Freshness Freshness { get; } = new(member);

    /// <summary>
    /// Authorizes and proposes a command, and returns once it is applied here. The caller owns
    /// <see cref="ApplyResult.Pending"/>.
    /// </summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<Outcome<ApplyResult>> ProposeAsync(ValidCommand valid, CallOptions options)
    {
        if (await attempts.WaitUntilServingAsync(options) is { } unavailable)
        {
            return unavailable;
        }

        var command = valid.Command;
        if (await auth.AuthorizeAsync(options.Caller, Privilege.Run(command)) is { } denial)
        {
            return denial;
        }

        if (backlog.IsTooLongFor(command))
        {
            return Backlog.Rejection;
        }

        if ((options.WriteId is { } id ? WriteIds.HeadOf(id) : RequestIds.HeadOf(options.RequestId.Span))
            is not { } head)
        {
            return WriteIds.Invalid;
        }

        head = auth.Stamp(head, options.Caller, command);
        var length = CommandCodec.EncodedLength(command, head);

        // The member responds only after it has copied or rejected the bytes, so the buffer can be reused then.
        var encoded = ArrayPool<byte>.Shared.Rent(length);
        CommandCodec.Write(command, head, encoded.AsSpan(0, length));
        var proposal = new Proposal(encoded.AsMemory(0, length));
        var outcome = await attempts.SettleAsync(
            proposal, await attempts.FirstAsync<Proposal, ProposeOutcome>(proposal, options), options);
        ArrayPool<byte>.Shared.Return(encoded);
        if (outcome.IsDone)
        {
            Freshness.OnProved(options.Deadline);
        }

        monitor.Proposed(command, outcome, options);
        return Failures.Of(outcome) is { } refused
            ? causes.Note(refused, options.Deadline.Elapsed)
            : outcome.Result;
    }

    private readonly struct Proposal(ReadOnlyMemory<byte> encoded) : IAttempt<ProposeOutcome>
    {
        public ValueTask<ProposeOutcome> OnceAsync(IHostedMember member, TimeSpan timeout) =>
            member.ProposeDeferredAsync(encoded, timeout);

        public bool WasRefused(in ProposeOutcome outcome, out RefusalReason? why)
        {
            why = outcome.Refused;
            return outcome.Kind == OutcomeKind.NotDone;
        }
    }
}
