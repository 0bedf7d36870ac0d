using Quorate.Mvcc;

namespace Quorate.Server.Services;

/// <summary>
/// Counts the leases that each caller was granted through this member. A lease can disappear in many ways, including
/// when a snapshot is installed, so removals are not tracked. Instead, a sweep compares the recorded ids with the lease
/// table.
/// </summary>
/// <param name="readTable">Returns the current leases, or null while the member cannot serve.</param>
/// <param name="time">The clock that shows whether a lease was granted before a sweep began.</param>
internal sealed class LeaseCounts(Func<LeaseTable?> readTable, TimeProvider time)
{
    /// <summary>The most leases that can be checked against the lease table cheaply enough for an I/O thread.</summary>
    public const int CheapLeasesMax = 256;

    /// <summary>The id to pass to <see cref="End"/> if the lease was definitely not granted.</summary>
    public const long NotGranted = 0;

    // The minimum pause between two searches for a user's expired or revoked leases, per lease that the user has.
    // Scaling the pause this way keeps the searches to a few percent of a CPU core.
    private static readonly TimeSpan PausePerLease = TimeSpan.FromMicroseconds(5);

    private readonly Lock _gate = new();
    private readonly long _startedAt = time.GetTimestamp();
    private readonly Dictionary<string, Owner> _owners = [];
    private readonly Dictionary<long, Grant> _grants = [];
    private int _fullSweepAt = CheapLeasesMax;
    private bool _isFullSweepPending;

    private TimeSpan Now => time.GetElapsedTime(_startedAt);

    /// <summary>
    /// The number of the caller's leases plus its grants in progress. An expired or revoked lease is included until a
    /// sweep finds it missing from the lease table.
    /// </summary>
    public long Of(string name)
    {
        lock (_gate)
        {
            return _owners.GetValueOrDefault(name)?.Count ?? 0;
        }
    }

    /// <summary>
    /// Counts a grant as in progress until <see cref="End"/> is called. Returns false if the caller has reached the
    /// maximum. A maximum of 0 means no limit.
    /// </summary>
    public bool TryBegin(string name, long max)
    {
        lock (_gate)
        {
            if (!_owners.TryGetValue(name, out var owner))
            {
                owner = new Owner(name);
                _owners[name] = owner;
            }

            var isLimited = max != 0;
            if (isLimited && owner.Count >= max)
            {
                return false;
            }

            owner.Pending++;
            return true;
        }
    }

    /// <summary>
    /// Records the outcome of a lease grant. Returns true if it is time to call <see cref="SweepAll"/>.
    /// </summary>
    /// <param name="name">The caller that requested the lease.</param>
    /// <param name="id">The lease, or <see cref="NotGranted"/>.</param>
    /// <param name="appearsWithin">
    /// For a grant with an unknown outcome, how long to wait for the lease to appear in the lease table. Meanwhile it
    /// counts toward the caller's lease limit. Zero means that the grant is confirmed.
    /// </param>
    public bool End(string name, long id, TimeSpan appearsWithin = default)
    {
        lock (_gate)
        {
            var owner = _owners[name];

            // An unconfirmed grant must not take over a recorded id: it may have failed because that lease exists.
            var isConfirmed = appearsWithin == TimeSpan.Zero;
            if (id != NotGranted && (isConfirmed || !_grants.ContainsKey(id)))
            {
                Forget(id);
                _grants[id] = new Grant(owner, Now + appearsWithin);
                owner.Ids.Add(id);
            }

            owner.Pending--;
            RemoveIfEmpty(owner);
            if (_isFullSweepPending || _grants.Count < _fullSweepAt)
            {
                return false;
            }

            _isFullSweepPending = true;
            return true;
        }
    }

    /// <summary>
    /// Stops counting a caller's leases that no longer exist. Does nothing if the caller has many leases and they were
    /// swept a moment ago.
    /// </summary>
    public void Sweep(string name)
    {
        long[] ids = [];
        lock (_gate)
        {
            if (_owners.TryGetValue(name, out var owner) && Now >= owner.NextSweepAt)
            {
                ids = [.. owner.Ids];
                owner.NextSweepAt = ids.Length > CheapLeasesMax ? Now + (PausePerLease * ids.Length) : TimeSpan.Zero;
            }
        }

        Sweep(ids);
    }

    /// <summary>
    /// Removes expired and revoked leases from every caller's count. Call it whenever the number of recorded leases has
    /// doubled, so that stale records cannot pile up.
    /// </summary>
    public void SweepAll()
    {
        long[] ids;
        lock (_gate)
        {
            ids = [.. _grants.Keys];
        }

        Sweep(ids);
        lock (_gate)
        {
            _fullSweepAt = (2 * _grants.Count) + CheapLeasesMax;
            _isFullSweepPending = false;
        }
    }

    private void Sweep(long[] ids)
    {
        // Read the time before the table. If a lease was granted before that time and is missing from the table, it
        // must have ended; a later grant may just not be in the table yet.
        var now = Now;
        if (ids.Length == 0 || readTable() is not { } table)
        {
            return;
        }

        foreach (var id in ids.Where(id => !table.TryGet(id, out _)))
        {
            lock (_gate)
            {
                if (_grants.TryGetValue(id, out var grant) && grant.AppliedBy < now)
                {
                    Forget(id);
                }
            }
        }
    }

    private void Forget(long id)
    {
        if (_grants.Remove(id, out var grant))
        {
            grant.Owner.Ids.Remove(id);
            RemoveIfEmpty(grant.Owner);
        }
    }

    private void RemoveIfEmpty(Owner owner)
    {
        if (owner.Count == 0)
        {
            _owners.Remove(owner.Name);
        }
    }

    private readonly record struct Grant(Owner Owner, TimeSpan AppliedBy);

    private sealed class Owner(string name)
    {
        public string Name => name;

        public HashSet<long> Ids { get; } = [];

        public int Pending { get; set; }

        public TimeSpan NextSweepAt { get; set; }

        public int Count => Ids.Count + Pending;
    }
}
