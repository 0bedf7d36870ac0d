using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server.Services;

/// <summary>
/// Rejects writes that would grow the store beyond <c>--quota-backend-bytes</c>. As in etcd, such a write raises the
/// NOSPACE alarm, which stops puts at every member until an operator frees space and disarms it. This class also
/// rejects puts while a member is short of space, and transactions that compare more stored data than
/// <see cref="CompareCost"/> allows.
/// </summary>
/// <param name="member">The local member.</param>
/// <param name="auth">Keeps callers without permission from raising the alarm.</param>
/// <param name="proposer">Proposes the alarm.</param>
/// <param name="attempts">Pauses between checks of the quota.</param>
/// <param name="quota">The quota in bytes; null for none.</param>
internal sealed class StoreQuota(
    IHostedMember member, Authorizer auth, Proposer proposer, Attempts attempts, long? quota)
{
    private static readonly Failure ComparesTooMuch = Failure.Invalid(
        $"a transaction that writes may compare at most {CompareCost.ValuesMax} stored values in ranges, and "
        + $"{CompareCost.BytesMax >> 20} MiB in total; compare revisions instead, or use smaller ranges");

    private readonly Lock _gate = new();

    // The quota bytes reserved for in-flight puts with ignore_value. Such a put copies the key's existing value, which
    // is not in the request. The limits on queued request bytes therefore do not bound how much these puts add.
    private long _reserved;

    /// <summary>
    /// Checks a command against the quota, and returns the number of bytes reserved for it. Pass that number to
    /// <see cref="Release"/> once the proposal has ended.
    /// </summary>
    public async ValueTask<Outcome<long>> AdmitAsync(Command command, CallOptions options)
    {
        var (max, requestCost) = (quota ?? long.MaxValue, StoreCost.Of(command));
        try
        {
            if (CompareCost.DependsOnStore(command)
                && (await auth.AuthorizeAsync(options.Caller, Privilege.Run(command)) ?? CheckCompares(command))
                    is { } fault)
            {
                return fault;
            }

            while (requestCost > 0)
            {
                var (size, cost, alarms) = Measure(command);

                // The state machine would reject this write because of the NOSPACE alarm, so reject it before it takes
                // WAL space. A write with a request id is exempt: it may be a retry, and must then get its original
                // result from the state machine.
                if (alarms.StopsPuts && options.RequestId.IsEmpty && IsShortage(alarms))
                {
                    return await auth.AuthorizeAsync(options.Caller, Privilege.Run(command)) ?? Failures.OfSize;
                }

                if (size + cost >= max)
                {
                    if (await auth.AuthorizeAsync(options.Caller, Privilege.Run(command)) is { } denial)
                    {
                        return denial;
                    }

                    // The write exceeds the store's quota, which normally raises a cluster-wide alarm. If it probably
                    // also exceeds a key prefix's limit, let the state machine reject it for that instead, with no
                    // alarm. Should the write succeed, the next put raises the alarm. That overshoot is acceptable,
                    // because concurrent writes can cause it too.
                    if (size < max && cost == requestCost && MayExceedPrefixLimit(command))
                    {
                        return 0;
                    }

                    await RaiseAlarmAsync(options);
                    return Failures.OfSize;
                }

                var kept = cost - requestCost;
                if (kept == 0 || TryReserve(kept, max - requestCost))
                {
                    return kept;
                }

                // Whether the write fits depends on the writes in flight, so wait and check again.
                if (!await attempts.PauseAsync(options))
                {
                    return Failures.Of(RefusalReason.Overloaded);
                }
            }

            return 0;
        }
        catch (MemberRestartingException restarting)
        {
            return Failures.Of(restarting);
        }
    }

    /// <summary>Releases what <see cref="AdmitAsync"/> has reserved.</summary>
    public void Release(long reserved)
    {
        if (reserved > 0)
        {
            lock (_gate)
            {
                _reserved -= reserved;
            }
        }
    }

    // Whether a self-clearing NOSPACE alarm is active. Alarms that an operator must disarm are ignored here. A put sent
    // right after the disarm must succeed, even if this member has not applied the disarm yet.
    private static bool IsShortage(AlarmTable alarms) =>
        alarms.Alarms.Any(alarm => alarm.Kind == AlarmKind.NoSpace && alarms.ClearsItself(alarm));

    private Failure? CheckCompares(Command command)
    {
        using var view = member.OpenView();
        return CompareCost.IsTooHigh(command, view) ? ComparesTooMuch : null;
    }

    private bool MayExceedPrefixLimit(Command command)
    {
        using var view = member.OpenView();
        return LimitForecast.MayExceed(command, view);
    }

    private (long Size, long Cost, AlarmTable Alarms) Measure(Command command)
    {
        using var view = member.OpenView();
        return (view.Stats.KeptBytes, StoreCost.Of(command, view), view.Alarms);
    }

    // Reserves quota for a write, if it fits. Earlier reservations always count toward the quota: in _reserved until
    // their write is applied, and in the store's size afterwards.
    private bool TryReserve(long bytes, long max)
    {
        lock (_gate)
        {
            using var view = member.OpenView();
            var fits = view.Stats.KeptBytes + _reserved + bytes < max;
            _reserved += fits ? bytes : 0;
            return fits;
        }
    }

    private async Task RaiseAlarmAsync(CallOptions options)
    {
        var alarm = new Alarm(member.Raft.Self.Value, AlarmKind.NoSpace);
        using (var view = member.OpenView())
        {
            if (view.Alarms.Alarms.Contains(alarm))
            {
                return;
            }
        }

        var raise = ValidCommand.Create(new AlarmCommand(alarm, IsRaised: true), CommandBounds.Usual).Value;
        await proposer.ProposeAsync(raise, options with { RequestId = default, WriteId = null, Caller = Caller.Node });
    }
}
