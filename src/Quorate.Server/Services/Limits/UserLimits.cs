using Quorate.Mvcc;

namespace Quorate.Server.Services;

/// <summary>What happens to a request that exceeds its user's rate.</summary>
internal enum OverRate
{
    /// <summary>The request is rejected after a short delay.</summary>
    Reject,

    /// <summary>
    /// The request is served after a short delay. Used for requests that free resources, or that clients would not
    /// retry.
    /// </summary>
    Delay,

    /// <summary>The request is served, and does not count toward the rate.</summary>
    Ignore,
}

/// <summary>
/// Enforces each user's limits on request rate, watcher count and lease count on this member; see
/// docs/reference/policies.md.
/// </summary>
internal sealed class UserLimits(
    UserRules rules, LimitRejections rejections, ReadPipeline reads, MemoryBudget memory, TimeProvider time)
{
    // A lease grant with an unknown outcome may still be applied later. This is the longest delay that we expect.
    private static readonly TimeSpan UnknownGrantWait = TimeSpan.FromSeconds(10);

    private readonly WatcherCounts _watchers = new();
    private readonly LeaseCounts _leases = new(() => ReadLeases(reads), time);

    /// <summary>Whether the caller has a request rate limit. If not, <see cref="AdmitAsync"/> does nothing.</summary>
    public bool HasRateLimit(Caller caller) => rules.Find(caller) is { Policy.MaxRequestsPerSecond: > 0 };

    /// <summary>Counts a request against its caller's rate. Returns null, or the error.</summary>
    /// <param name="caller">The caller.</param>
    /// <param name="over">What happens if it exceeds the rate.</param>
    /// <param name="bytes">The memory that the request holds.</param>
    /// <param name="timeLeft">The time until the client's deadline, if it has one.</param>
    public async ValueTask<Failure?> AdmitAsync(Caller caller, OverRate over, long bytes = 0, TimeSpan? timeLeft = null)
    {
        if (over == OverRate.Ignore || rules.Find(caller) is not { Policy.MaxRequestsPerSecond: > 0 } limit)
        {
            return null;
        }

        // Requests that are only delayed, such as deletes, have their own allowance, which puts cannot use up.
        var throttle = over == OverRate.Reject ? limit.Rejecting : limit.Delaying;
        if (throttle.TryTake(limit.Policy.MaxRequestsPerSecond))
        {
            return null;
        }

        // A rejection is delayed too, which slows down a client that retries at once.
        await DelayAsync(caller, throttle, bytes, timeLeft ?? TimeSpan.MaxValue);
        return over == OverRate.Reject ? rejections.Count(caller, limit.TooFast) : null;
    }

    /// <summary>
    /// Counts a new watcher toward the caller's limit until the returned slot is disposed. Returns an error if the
    /// caller is already at the limit.
    /// </summary>
    public Outcome<WatcherSlot> AddWatcher(Caller caller)
    {
        var limit = rules.Find(caller);
        return _watchers.TryAdd(UserRules.NameOf(caller), limit?.Policy.MaxWatchers ?? 0) is { } slot
            ? slot
            : rejections.Count(caller, limit!.TooManyWatchers);
    }

    /// <summary>
    /// Proposes a lease grant and counts the lease toward the caller's limit. Returns an error if the caller is already
    /// at the limit.
    /// </summary>
    public async ValueTask<Outcome<ApplyResult>> GrantAsync(KvCalls kv, LeaseGrantCommand grant, CallOptions options)
    {
        var name = UserRules.NameOf(options.Caller);
        var limit = rules.Find(options.Caller);
        // A maximum of 0 means no limit, so this fails only for a caller that has one.
        var isReserved = _leases.TryBegin(name, limit?.Policy.MaxLeases ?? 0);
        if (!isReserved)
        {
            var error = await ReserveAfterRecountAsync(name, limit!, options);
            if (error is not null)
            {
                return error;
            }
        }

        // This stays Unknown if the write throws, and becomes null if it succeeds.
        Effect? failureEffect = Effect.Unknown;
        try
        {
            var outcome = await kv.WriteAsync(grant, options);
            failureEffect = outcome.Rejected?.Effect;
            return outcome;
        }
        finally
        {
            // A grant with an unknown outcome may still be applied, so it counts toward the limit for a while.
            var possibleLease = failureEffect == Effect.NotDone ? LeaseCounts.NotGranted : grant.Id;
            var appearsWithin = failureEffect is null ? TimeSpan.Zero : UnknownGrantWait;
            var needsSweep = _leases.End(name, possibleLease, appearsWithin);
            // A sweep removes expired and revoked leases from the counts.
            if (needsSweep)
            {
                reads.Values.Scheduler.Queue(WorkKind.Read, _leases.SweepAll);
            }
        }
    }

    /// <summary>Counts the watchers and leases that a user or client address has on this member.</summary>
    public (long Watchers, long Leases) UsageOf(string user)
    {
        var name = UserRules.AddressIn(user) is { } address ? PeerAddress.HostOf(address) : user;
        _leases.Sweep(name);
        return (_watchers.Of(name), _leases.Of(name));
    }

    private static LeaseTable? ReadLeases(ReadPipeline reads)
    {
        try
        {
            using var view = reads.Open(Privilege.Root, Caller.Node).TryGet(out var opened, out _) ? opened : null;
            return view?.Leases;
        }
        catch (ObjectDisposedException)
        {
            // The node has stopped, so its leases can no longer be read.
            return null;
        }
    }

    // Recounts the leases of a caller that seems to be at its limit: expired and revoked leases stay counted until a
    // sweep. Returns null if the grant may proceed, and it then counts as in progress.
    private async ValueTask<Failure?> ReserveAfterRecountAsync(string name, UserLimit limit, CallOptions options)
    {
        if (await SweepAndTryReserveAsync(name, limit))
        {
            return null;
        }

        // Catch up with the leader and count again: the caller may have just revoked a lease through another member.
        await reads.RequestReadIndexAsync(options);
        if (await SweepAndTryReserveAsync(name, limit))
        {
            return null;
        }

        // A user's leases are recounted only at a limited rate, so the count may still include leases that have ended.
        // Wait, then check the limit once more.
        await DelayAsync(options.Caller, limit.Rejecting, bytes: 0, options.Deadline.Left);
        if (await SweepAndTryReserveAsync(name, limit))
        {
            return null;
        }

        return rejections.Count(options.Caller, limit.TooManyLeases);
    }

    private async ValueTask<bool> SweepAndTryReserveAsync(string name, UserLimit limit)
    {
        if (_leases.Of(name) > LeaseCounts.CheapLeasesMax)
        {
            await reads.Values.Scheduler.SwitchToAsync(WorkKind.Read);
        }

        _leases.Sweep(name);
        return _leases.TryBegin(name, limit.Policy.MaxLeases);
    }

    private async ValueTask DelayAsync(Caller caller, Throttle throttle, long bytes, TimeSpan timeLeft)
    {
        // A delayed request holds its memory, so skip the delay when memory is scarce.
        if (memory.IsTight)
        {
            return;
        }

        var delay = await throttle.DelayAsync(bytes, timeLeft);
        caller.Usage.Delay += delay;
    }
}
