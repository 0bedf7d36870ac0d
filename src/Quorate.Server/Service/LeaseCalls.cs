using Quorate.Mvcc;
using Quorate.Node;

namespace Quorate.Server.Service;

/// <summary>Leases: any member takes every call.</summary>
/// <param name="member">By whose clock it is said how much is left.</param>
/// <param name="kv">The way to the replicated state.</param>
/// <param name="secondsMin">
/// The shortest time to live: one that is shorter than an election could end while nobody can renew it.
/// </param>
internal sealed class LeaseCalls(IHostedMember member, KvCalls kv, long secondsMin)
{
    // etcd's limit.
    private const long SecondsMax = 9_000_000_000;

    private static readonly Refusal NoLease = new(RefusalCode.LeaseNotFound, "no lease has the id 0");

    private readonly CryptoRandom _random = new();

    /// <summary>Makes a lease. The time to live is at least the shortest one.</summary>
    /// <param name="id">Its id; 0 to have one chosen.</param>
    /// <param name="seconds">Its time to live.</param>
    /// <param name="options">How the caller wants it.</param>
    public async ValueTask<Outcome<LeaseFound>> GrantAsync(long id, long seconds, CallOptions options)
    {
        if (seconds > SecondsMax)
        {
            return new Refusal(RefusalCode.LeaseTooLong, $"a lease lives at most {SecondsMax} seconds");
        }

        var chosen = id != 0 ? id : (long)(_random.Next() >> 1) | 1;
        var grant = new LeaseGrantCommand(chosen, Math.Max(seconds, secondsMin));
        return Settle(await kv.WriteAsync(grant, options));
    }

    /// <summary>Begins the time of a lease anew.</summary>
    public async ValueTask<Outcome<LeaseFound>> RenewAsync(long id, CallOptions options) =>
        id == 0
            ? NoLease
            : Settle(await kv.WriteAsync(new LeaseRenewCommand(id), options with { WaitsForRoom = true }));

    /// <summary>Ends a lease and deletes its keys.</summary>
    public async ValueTask<Outcome<ApplyResult>> RevokeAsync(long id, CallOptions options) =>
        id == 0 ? NoLease : await kv.WriteAsync(new LeaseRevokeCommand(id), options);

    /// <summary>Looks at a lease; null inside where there is none of that id.</summary>
    /// <param name="id">The lease.</param>
    /// <param name="withKeys">Also looks for its keys, among all that there are.</param>
    /// <param name="options">How the caller wants it.</param>
    public async ValueTask<Outcome<LeaseLook>> LookAsync(long id, bool withKeys, CallOptions options)
    {
        if (!(await kv.ViewAsync(options)).TryGet(out var view, out var refused))
        {
            return refused.Reason == AdminReasons.NotApplied
                ? refused with { Cause = TimeoutCause.NotApplied }
                : refused;
        }

        using (view)
        {
            if (!view.Leases.TryGet(id, out var lease))
            {
                return new LeaseLook(Found: null, view.Revision, []);
            }

            return new LeaseLook(FindLeft(lease, view.Revision), view.Revision, withKeys ? view.FindLeased([id]) : []);
        }
    }

    /// <summary>All leases, those first that end first.</summary>
    public async ValueTask<Outcome<(IReadOnlyList<LeaseFound> Leases, Revision At)>> ListAsync(CallOptions options)
    {
        if (!(await kv.ViewAsync(options)).TryGet(out var view, out var refused))
        {
            return refused;
        }

        using (view)
        {
            var at = view.Revision;
            return (
                [.. view.Leases.Leases.Select(lease => FindLeft(lease, at)).OrderBy(static found => found.SecondsLeft)],
                at);
        }
    }

    private static Outcome<LeaseFound> Settle(in Outcome<ApplyResult> outcome) =>
        outcome.TryGet(out var done, out var refused)
            ? new LeaseFound(done.Lease, done.Lease.TimeToLive, done.Revision)
            : refused;

    private LeaseFound FindLeft(in Lease lease, Revision at) =>
        new(lease, Math.Max(0, member.SecondsLeft(lease)), at);
}

/// <summary>A lease.</summary>
/// <param name="Lease">The lease.</param>
/// <param name="SecondsLeft">How much is left of it.</param>
/// <param name="At">The store's revision.</param>
internal readonly record struct LeaseFound(Lease Lease, long SecondsLeft, Revision At);

/// <summary>What a look at a lease has shown.</summary>
/// <param name="Found">The lease, or null.</param>
/// <param name="At">The store's revision.</param>
/// <param name="Keys">Its keys, where they were wanted.</param>
internal readonly record struct LeaseLook(LeaseFound? Found, Revision At, IReadOnlyList<byte[]> Keys);
