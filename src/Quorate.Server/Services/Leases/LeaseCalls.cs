using System.Runtime.CompilerServices;
using Quorate.Mvcc;
using Quorate.Node;

namespace Quorate.Server.Services;

/// <summary>Implements the lease operations. Any member accepts them, not only the leader.</summary>
/// <param name="member">Reports the remaining time to live.</param>
/// <param name="kv">Reads and writes the replicated state.</param>
/// <param name="limits">Counts the leases of each user.</param>
/// <param name="secondsMin">The shortest time to live: one and a half election timeouts, as in etcd.</param>
internal sealed class LeaseCalls(IHostedMember member, KvCalls kv, UserLimits limits, long secondsMin)
{
    // The maximum TTL, which is the same as in etcd.
    private const long SecondsMax = 9_000_000_000;

    private const int CheapLeasesMax = 512;

    private static readonly Failure NoLease = new(FailureCode.LeaseNotFound, "lease 0 does not exist");

    // Ids ascend from a random start, so that consecutive grants touch the same part of the lease table.
    private ulong _lastId = new CryptoRandom().Next();

    /// <summary>Grants a lease. A time to live below the minimum is raised to it.</summary>
    /// <param name="id">The lease id, or 0 to generate one.</param>
    /// <param name="seconds">Its time to live.</param>
    /// <param name="options">The caller and the options of the call.</param>
    public async ValueTask<Outcome<LeaseFound>> GrantAsync(long id, long seconds, CallOptions options)
    {
        if (seconds > SecondsMax)
        {
            return new Failure(FailureCode.LeaseTooLong, $"the TTL of a lease is at most {SecondsMax} seconds");
        }

        var chosen = id != 0 ? id : NextId();
        var grant = new LeaseGrantCommand(chosen, RaiseToMinimum(seconds));
        return ToLease(await limits.GrantAsync(kv, grant, options));
    }

    /// <summary>Generates a lease id.</summary>
    /// <remarks>Doubles the counter, clears the sign bit and sets the lowest bit, so that an id is positive.</remarks>
    public long NextId() => (long)((Interlocked.Increment(ref _lastId) << 2) >> 1) | 1;

    /// <summary>The time to live that a grant of <paramref name="seconds"/> gets.</summary>
    public long RaiseToMinimum(long seconds) => Math.Max(seconds, secondsMin);

    /// <summary>
    /// The remaining time to live of the lease of a key that was just read, from this member's own state and clock. It
    /// is 0 if the lease has ended since, and null if the member has stopped serving.
    /// </summary>
    public long? FindSecondsLeft(long id)
    {
        if (!kv.Reads.Open(Privilege.Root, Caller.Node).TryGet(out var view, out _))
        {
            return null;
        }

        using (view)
        {
            return view.Leases.TryGet(id, out var lease) ? WithTimeLeft(lease, view.Revision).SecondsLeft : 0;
        }
    }

    /// <summary>Restarts the time to live of a lease.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<Outcome<LeaseFound>> RenewAsync(long id, CallOptions options)
    {
        ReadPacing.Renewals.Enter();
        try
        {
            if (id == 0)
            {
                return NoLease;
            }

            if (!kv.Validate(new LeaseRenewCommand(id), options).TryGet(out var renewal, out var invalid))
            {
                return invalid;
            }

            return ToLease(await kv.Writes.ProposeAsync(renewal, options with { RetriesWhenOverloaded = true }));
        }
        finally
        {
            ReadPacing.Renewals.Exit();
        }
    }

    /// <summary>Revokes a lease and deletes its keys.</summary>
    public async ValueTask<Outcome<ApplyResult>> RevokeAsync(long id, CallOptions options) =>
        id == 0 ? NoLease : await kv.WriteAsync(new LeaseRevokeCommand(id), options);

    /// <summary>
    /// Reads a lease, optionally with its keys. <see cref="LeaseLookup.Found"/> is null if it does not exist.
    /// </summary>
    public async ValueTask<Outcome<LeaseLookup>> ReadAsync(long id, bool withKeys, CallOptions options)
    {
        var opened = await kv.ViewAsync(Privilege.AnyUser, options);
        if (!opened.TryGet(out var view, out var rejected))
        {
            // Only for lease requests does etcd name slow apply as the cause of a timeout, so add that cause here.
            return rejected.Reason == AdminReasons.NotApplied
                ? rejected with { Cause = TimeoutCause.NotApplied }
                : rejected;
        }

        using (view)
        {
            if (!view.Leases.TryGet(id, out var lease))
            {
                return new LeaseLookup(Found: null, view.Revision, []);
            }

            // Any user may see the time to live, but listing the keys needs permission to read them.
            if (withKeys && Authorizer.CheckLeases(options.Caller, [id], view) is { } denial)
            {
                return denial;
            }

            return new LeaseLookup(
                WithTimeLeft(lease, view.Revision), view.Revision, withKeys ? view.KeysOf(id) : []);
        }
    }

    /// <summary>All leases, in the order in which they expire.</summary>
    public async ValueTask<Outcome<(IReadOnlyList<LeaseFound> Leases, Revision At)>> ListAsync(CallOptions options)
    {
        var opened = await kv.ViewAsync(Privilege.AnyUser, options);
        if (!opened.TryGet(out var view, out var rejected))
        {
            return rejected;
        }

        IReadOnlyList<Lease> leases;
        Revision at;
        using (view)
        {
            leases = view.Leases.Leases;
            at = view.Revision;

            // Checking and sorting many leases is expensive, so schedule it apart from short requests.
            if (leases.Count > CheapLeasesMax && options.IsFromNetwork)
            {
                await kv.Values.Scheduler.SwitchToAsync(WorkKind.Read);
            }

            // The caller must be allowed to read the keys of every lease.
            if (Authorizer.CheckLeases(options.Caller, leases.Select(static lease => lease.Id), view) is { } denial)
            {
                return denial;
            }
        }

        var found = leases.Select(lease => WithTimeLeft(lease, at));
        return ([.. found.OrderBy(static each => (each.SecondsLeft, each.Lease.RenewedAt))], at);
    }

    private static Outcome<LeaseFound> ToLease(in Outcome<ApplyResult> outcome)
    {
        if (!outcome.TryGet(out var done, out var rejected))
        {
            return rejected;
        }

        return new LeaseFound(done.Lease, done.Lease.TimeToLive, done.Revision);
    }

    private LeaseFound WithTimeLeft(in Lease lease, Revision at) =>
        new(lease, Math.Max(0, member.SecondsLeft(lease)), at);
}

/// <summary>A lease with its remaining time to live.</summary>
/// <param name="Lease">The lease.</param>
/// <param name="SecondsLeft">Its remaining time to live.</param>
/// <param name="At">The store's revision.</param>
internal readonly record struct LeaseFound(Lease Lease, long SecondsLeft, Revision At);

/// <summary>The result of reading a lease.</summary>
/// <param name="Found">The lease, or null.</param>
/// <param name="At">The store's revision.</param>
/// <param name="Keys">Its keys, if they were requested. Their bytes belong to the store.</param>
internal readonly record struct LeaseLookup(LeaseFound? Found, Revision At, LeaseKeys.Entry[] Keys);
