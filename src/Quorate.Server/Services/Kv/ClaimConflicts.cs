using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Server.Services;

/// <summary>
/// Resolves the conflicts of commands with claims (compaction pins and key reservations). A write waits for a
/// reservation to end. An administrator's command revokes the claims of other users that block it.
/// </summary>
internal sealed class ClaimConflicts(Authorizer auth, Attempts attempts, WritePipeline writes, ReadPipeline reads)
{
    /// <summary>Proposes a command again for as long as it fails because of claims that end or are revoked.</summary>
    public async Task<Outcome<ApplyResult>> RetryAsync(Proposal proposal, Outcome<ApplyResult> outcome)
    {
        var options = proposal.Options;
        while (outcome.Rejected?.Result is { Claims: { } claims } result)
        {
            var revocable = await FindRevocableAsync(proposal.Valid.Command, result.Error, claims, options);
            if (revocable.Count > 0)
            {
                var hasRevoked = await RevokeAsync(revocable, options);
                if (!hasRevoked || options.Deadline.IsOver)
                {
                    return Failures.Of(RefusalReason.Overloaded);
                }
            }
            else if (result.Error == ApplyError.Reserved)
            {
                // Reservations are short-lived, so this is the only conflict that is worth waiting out.
                var haveClaimsChanged = await WaitForChangeAsync(claims, options);
                if (!haveClaimsChanged)
                {
                    return outcome;
                }
            }
            else
            {
                return outcome;
            }

            // Unlike Reserved, Pinned and TooManyClaims are stored under the request id, so a retry with that id would
            // get the same error. Only compactions, purges and claims get them, and are safe to repeat without an id.
            if (result.Error != ApplyError.Reserved)
            {
                options = options with { RequestId = default };
            }

            outcome = await writes.ProposeAsync(proposal.Valid, options);
        }

        return outcome;
    }

    // Returns the claims that this command may revoke in order to proceed; empty if it must wait or fail.
    private async ValueTask<List<Claim>> FindRevocableAsync(
        Command command, ApplyError error, ClaimTable claims, CallOptions options)
    {
        var ofUsers = claims.Claims.Where(static claim => !claim.IsByAdmin);
        return error switch
        {
            // A compaction revokes the pins below its revision, unless one of them is an administrator's.
            ApplyError.Pinned when await FindCompactRevisionAsync(command, options) is { } revision
                && revision <= claims.AdminPinRevision => [.. claims.PinsBelow(revision)],

            // At the limit, an administrator's claim replaces one user's claim of the same kind.
            ApplyError.TooManyClaims when auth.IsRoot(options.Caller) && command is ClaimCommand wanted =>
                [.. ofUsers.Where(claim => claim.Terms.IsPin == wanted.IsPin).TakeLast(1)],

            // An administrator waits for one reservation like any other writer, but not for a series of them.
            ApplyError.Reserved when auth.IsRoot(options.Caller)
                && options.Deadline.Elapsed.TotalMilliseconds >= TransactionLimits.ReservationMsMax =>
                [.. ofUsers.Where(static claim => !claim.Terms.IsPin)],
            _ => [],
        };
    }

    // Returns the revision that a command compacts to, or null if it must respect pins. Without authentication, a pin
    // may be the administrator's own, so a compaction overrides it only if the store is out of space.
    private async ValueTask<long?> FindCompactRevisionAsync(Command command, CallOptions options)
    {
        await reads.Values.Scheduler.SwitchToAsync(WorkKind.Read);
        // Only an administrator may override pins. A purge always does so.
        if (!reads.Open(Privilege.Root, options.Caller).TryGet(out var opened, out _))
        {
            return null;
        }

        using var view = opened;
        return command switch
        {
            PurgeCommand purge => FloorApplier.FindPurgeFloor(
                new KeySpan(purge.Key, purge.RangeEnd), view.Reader, view.Root.Floors, view.Revision),
            CompactCommand compact when view.Auth.IsEnabled || view.Alarms.StopsPuts =>
                compact.Revision ?? view.Revision.Value,
            _ => null,
        };
    }

    // Releases the claims with the node's permissions. Returns whether at least one release succeeded.
    private async Task<bool> RevokeAsync(List<Claim> claims, CallOptions options)
    {
        options = options with
        {
            RequestId = default,
            WriteId = null,
            Caller = Caller.Node,
            RetriesWhenOverloaded = true,
        };
        var outcomes = await Task.WhenAll(claims.Select(async claim =>
        {
            var release = new ReleaseCommand(claim.Terms.TransactionId, claim.GrantedAt);
            return await writes.ProposeAsync(ValidCommand.Create(release, CommandBounds.Usual).Value, options);
        }));
        return outcomes.Any(static outcome => outcome.Rejected is null);
    }

    // A write to a reserved key waits here before it is proposed again, so that its caller sees a delay and no error.
    // Returns true once the claims have changed, and false at the deadline or if this member cannot serve.
    private async ValueTask<bool> WaitForChangeAsync(ClaimTable claims, CallOptions options)
    {
        var local = options with { Level = ReadLevel.Stale, Unsent = null };
        while (await attempts.WaitToPollAsync(options))
        {
            var opened = await reads.OpenAsync(Privilege.AnyUser, local);
            if (!opened.TryGet(out var view, out _))
            {
                return false;
            }

            using (view)
            {
                if (view.Claims != claims)
                {
                    return true;
                }
            }
        }

        return false;
    }
}
