using Microsoft.Extensions.Logging;
using Quorate.Node;

namespace Quorate.Server.Services;

/// <summary>
/// Makes this member fail its readiness probe for a limited time while it keeps serving, so that load balancers stop
/// sending it connections before it is removed. Thread-safe.
/// </summary>
internal sealed class Drain(IHostedMember member, Authorizer auth, TimeProvider time, ILogger logger)
{
    /// <summary>The longest drain. Each ends by itself, so an interrupted removal leaves nothing to undo.</summary>
    public static readonly TimeSpan DurationMax = TimeSpan.FromHours(1);

    private readonly Lock _gate = new();
    private Deadline? _end;

    /// <summary>Returns the readiness probe's message during a drain, and otherwise null.</summary>
    public string? Describe()
    {
        lock (_gate)
        {
            return _end is { IsOver: false } end
                ? $"this member is draining for another {Math.Ceiling(end.Left.TotalSeconds)} s"
                : null;
        }
    }

    /// <summary>Ends the drain, if there is one. Returns null, or the error.</summary>
    public async ValueTask<Failure?> EndAsync(CallOptions options)
    {
        if (await auth.AuthorizeAsync(options.Caller, Access.Admin, options.CallerGone) is { } denial)
        {
            return denial;
        }

        lock (_gate)
        {
            _end = null;
        }

        logger.DrainEnded($"{options.Caller}");
        return null;
    }

    /// <summary>Begins a drain, in place of any earlier one. Returns null, or the error.</summary>
    public async ValueTask<Failure?> BeginAsync(TimeSpan duration, CallOptions options)
    {
        if (await auth.AuthorizeAsync(options.Caller, Access.Admin, options.CallerGone) is { } denial)
        {
            return denial;
        }

        var raft = member.Raft;
        if (raft.Config.Voters is [var only] && only == raft.Self)
        {
            return Failures.Of(ChangeOutcome.NotDone(
                ChangeRefusal.LastVoter, "the last voter cannot drain, because no other member would be ready"));
        }

        // A member that cannot be removed is needed, so it must stay in the load balancer.
        if (ReconfigRules.CheckRemoval(member.Status, raft.Self) is { } unsafeRemoval)
        {
            return unsafeRemoval;
        }

        lock (_gate)
        {
            _end = Deadline.After(time, duration);
        }

        logger.Draining(duration.TotalSeconds, $"{options.Caller}");
        return null;
    }
}
