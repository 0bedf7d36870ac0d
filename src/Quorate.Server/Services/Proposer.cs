using System.Buffers;
using System.Runtime.CompilerServices;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server.Services;

/// <summary>The only path from a client's request to the Raft log.</summary>
/// <param name="member">The local member.</param>
/// <param name="auth">Authorizes commands.</param>
/// <param name="authors">Names the authors of revisions.</param>
/// <param name="attempts">Waits for a leader and retries.</param>
/// <param name="causes">Explains timeouts.</param>
/// <param name="backlog">Rejects writes while apply is far behind.</param>
/// <param name="monitor">Records how requests ended.</param>
internal sealed class Proposer(
    IHostedMember member, Authorizer auth, Authors authors, Attempts attempts, TimeoutCauses causes, Backlog backlog,
    RequestMonitor monitor)
{
    private static readonly TimeSpan LevelWaitMax = TimeSpan.FromSeconds(1);

    private volatile bool _hasGivenUpOnLevel;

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

        // These create no revision, and renewals share a log entry only if their headers are empty.
        var author = command is LeaseRenewCommand or LeaseGrantCommand or AuthCommand or AlarmCommand
            ? null
            : await authors.OfAsync(options.Caller, options.CallerGone);
        if (author is not null && member.FeatureLevel is > 0 and < Stamp.FirstLevel)
        {
            await WaitForStampsAsync(options);
        }

        // The member responds only after it has copied or rejected the bytes, so the buffer can be reused then.
        var length = CommandCodec.EncodedLength(command, head);
        var encoded = ArrayPool<byte>.Shared.Rent(length + Stamp.FixedBytes + (author?.Name.Length ?? 0));
        var proposal = new Proposal(command, head, author, encoded, length);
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

    // The feature level rises just after the first election. A new cluster's first writes would have no stamps.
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

    // Each attempt is encoded again, because the time and the feature level change while it waits for a leader.
    private readonly struct Proposal(Command command, CommandHead head, CallerAuthor? author, byte[] buffer, int length)
        : IAttempt<ProposeOutcome>
    {
        public ValueTask<ProposeOutcome> OnceAsync(IHostedMember member, TimeSpan timeout)
        {
            var stamp = author is null || member.FeatureLevel < Stamp.FirstLevel
                ? default
                : new Stamp(member.ClusterTimeMs, author.Kind, author.Name);
            var encoded = buffer.AsMemory(0, length + stamp.Length);
            CommandCodec.Write(command, head, stamp, encoded.Span);
            return member.ProposeDeferredAsync(encoded, timeout);
        }

        public bool WasRefused(in ProposeOutcome outcome, out RefusalReason? why)
        {
            why = outcome.Refused;
            return outcome.Kind == OutcomeKind.NotDone;
        }
    }
}
