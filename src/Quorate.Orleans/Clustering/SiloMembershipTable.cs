using Microsoft.Extensions.DependencyInjection;

namespace Quorate.Orleans;

/// <summary>
/// The membership table as a silo uses it. While the silo is a member, its reads never go backwards: they first repair
/// a table that was deleted, reverted or restored. The silo's departure does not fail on other silos' writes.
/// </summary>
internal sealed class SiloMembershipTable(ProviderStore store, string clusterId, IServiceProvider services)
    : QuorateMembershipTable(store, clusterId)
{
    // An attempt fails only if another silo's write has succeeded, so this is far more than any cluster needs.
    private const int AttemptsMax = 1000;
    private const int RetryDelayMsMax = 50;

    // Leaves room for the version key within etcd's default of 128 operations in a transaction.
    private const int RepairRowsMax = 100;

    private readonly Lock _gate = new();
    private volatile KnownTable _known = KnownTable.Empty;

    private SiloAddress Self => field ??= services.GetRequiredService<ILocalSiloDetails>().SiloAddress;

    public override async Task<MembershipTableData> ReadAllAsync(CancellationToken cancellationToken)
    {
        for (var attempt = 0; ; attempt = await BackOffAsync(attempt, cancellationToken).ConfigureAwait(false))
        {
            // Reads are linearizable, so this one must include everything that was known before it started.
            var known = _known;
            var stored = await base.ReadAllAsync(cancellationToken).ConfigureAwait(false);
            if (!known.HasMember(Self) || known.FindRepairs(stored, Self) is not { } repairs)
            {
                Remember(current => current.HasMember(Self) && current.Version > stored.Version.Version
                    ? current
                    : KnownTable.Of(stored));
                return stored;
            }

            await TryRepairAsync(stored, repairs, known.Version, cancellationToken).ConfigureAwait(false);
        }
    }

    // Orleans waits 2 to 64 seconds after a conflict, longer than a stopping silo has. A departure is valid whatever
    // the other rows contain, so it is retried here.
    public override async Task<bool> UpdateRowAsync(
        MembershipEntry entry, string etag, TableVersion tableVersion, CancellationToken cancellationToken)
    {
        if (await base.UpdateRowAsync(entry, etag, tableVersion, cancellationToken).ConfigureAwait(false))
        {
            return true;
        }

        if (!entry.SiloAddress.Equals(Self) || !entry.Status.IsTerminating()
            || !await TryAdvanceAsync(Self, entry.Status, cancellationToken).ConfigureAwait(false))
        {
            return false;
        }

        // Orleans assumes that its write created tableVersion, and would gossip that table, which never existed. It
        // discards it if it already has a newer one.
        await RefreshSiloAsync(cancellationToken).ConfigureAwait(false);
        return true;
    }

    /// <summary>Raises a silo's status. Returns false if its row is missing or has already reached it.</summary>
    public async Task<bool> TryAdvanceAsync(SiloAddress silo, SiloStatus status, CancellationToken cancellationToken)
    {
        for (var attempt = 0; ; attempt = await BackOffAsync(attempt, cancellationToken).ConfigureAwait(false))
        {
            var table = await ReadAllAsync(cancellationToken).ConfigureAwait(false);
            if (table.TryGet(silo) is not var (row, etag) || row.Status >= status)
            {
                return false;
            }

            var advanced = SiloRow.Of(row).With(status, Self).ToEntry(default);
            if (await base.UpdateRowAsync(advanced, etag, table.Version.Next(), cancellationToken)
                .ConfigureAwait(false))
            {
                return true;
            }
        }
    }

    /// <summary>Reads the table, and returns when Orleans has that version or a later one.</summary>
    public async Task RefreshSiloAsync(CancellationToken cancellationToken)
    {
        var table = await ReadAllAsync(cancellationToken).ConfigureAwait(false);

        // This service depends on the table, so the constructor cannot take it.
        await services.GetRequiredService<IClusterMembershipService>()
            .Refresh(new MembershipVersion(table.Version.Version), cancellationToken).ConfigureAwait(false);
    }

    protected override void OnWritten(MembershipEntry entry, int version) =>
        Remember(known => known.Version == version - 1 ? known.With(entry) : known);

    private static async Task<int> BackOffAsync(int attempt, CancellationToken cancellationToken)
    {
        if (attempt == AttemptsMax)
        {
            throw new OrleansException("Too many concurrent updates of the membership table in Quorate.");
        }

        await Task.Delay(Random.Shared.Next(Math.Min(attempt * 10, RetryDelayMsMax)), cancellationToken)
            .ConfigureAwait(false);
        return attempt + 1;
    }

    // Only the last batch raises the version, because silos do not restore missing rows of a newer table.
    private async Task TryRepairAsync(
        MembershipTableData stored, List<MembershipEntry> repairs, int knownVersion,
        CancellationToken cancellationToken)
    {
        var isLast = repairs.Count <= RepairRowsMax;
        var found = stored.Version.Version;
        var next = new TableVersion(isLast ? Math.Max(found, knownVersion) + 1 : found, stored.Version.VersionEtag);
        (MembershipEntry, string?)[] rows =
            [.. repairs.Take(RepairRowsMax).Select(row => (row, stored.TryGet(row.SiloAddress)?.Item2))];
        if (await TryWriteAsync(rows, next, cancellationToken).ConfigureAwait(false) && isLast)
        {
            Store.Logger.MembershipRepaired(Prefix, found, knownVersion);
        }
    }

    private void Remember(Func<KnownTable, KnownTable> update)
    {
        lock (_gate)
        {
            _known = update(_known);
        }
    }
}
