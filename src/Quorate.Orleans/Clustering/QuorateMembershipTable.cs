using Quorate.Client;

namespace Quorate.Orleans;

/// <summary>The Orleans membership table. A silo's row and the table version are updated in one transaction.</summary>
/// <remarks>
/// Heartbeats have their own keys, because Orleans requires that they invalidate no ETag. A table without a version key
/// is at version 0, so initialization writes nothing and Orleans clients need only read permission.
/// </remarks>
internal class QuorateMembershipTable(ProviderStore store, string ownClusterId) : IMembershipTable
{
    public ProviderStore Store => store;

    /// <summary>The table's keys without the heartbeats, which sort before the rows.</summary>
    public KeyRange RowsAndVersion => KeyRange.Between(Rows, KeyRange.Prefix(Prefix).End);

    protected string Prefix => PrefixOf(ownClusterId);

    private string VersionKey => $"{Prefix}version";

    private string Rows => $"{Prefix}silos/";

    private string Heartbeats => $"{Prefix}heartbeats/";

    public Task InitializeMembershipTableAsync(bool tryInitTableVersion, CancellationToken cancellationToken) =>
        store.WaitUntilAvailableAsync(cancellationToken);

    public virtual async Task<MembershipTableData> ReadAllAsync(CancellationToken cancellationToken)
    {
        var response = await store.GetAsync(KeyRange.Prefix(Prefix), cancellationToken).ConfigureAwait(false);
        var keys = response.KeyValues.ToDictionary(static stored => stored.Key.ToString());
        var members =
            from stored in keys
            where stored.Key.StartsWith(Rows, StringComparison.Ordinal)
            let row = ProviderStore.ReadJson<SiloRow>(stored.Value)
            let heartbeat = keys.GetValueOrDefault(Heartbeats + row.Address)
            select Tuple.Create(
                row.ToEntry(heartbeat is null ? default : ProviderStore.ReadJson<DateTime>(heartbeat)),
                ETag.Of(stored.Value.ModRevision));
        return new MembershipTableData(members.ToList(), keys.TryGetValue(VersionKey, out var version)
            ? new TableVersion(ProviderStore.ReadJson<int>(version), ETag.Of(version.ModRevision))
            : new TableVersion(0, ETag.Of(0)));
    }

    public async Task<MembershipTableData> ReadRowAsync(SiloAddress key, CancellationToken cancellationToken)
    {
        var table = await ReadAllAsync(cancellationToken).ConfigureAwait(false);
        return table.TryGet(key) is { } row ? new(row, table.Version) : new(table.Version);
    }

    public Task<bool> InsertRowAsync(
        MembershipEntry entry, TableVersion tableVersion, CancellationToken cancellationToken) =>
        TryWriteRowAsync(entry, etag: null, tableVersion, cancellationToken);

    public virtual Task<bool> UpdateRowAsync(
        MembershipEntry entry, string etag, TableVersion tableVersion, CancellationToken cancellationToken) =>
        etag is null or "" or "0" // These would match a missing row.
            ? Task.FromResult(false)
            : TryWriteRowAsync(entry, etag, tableVersion, cancellationToken);

    // Write the heartbeat only if the silo's row exists. Otherwise, a late heartbeat from a removed silo would leave a
    // key that is never cleaned up.
    public Task UpdateIAmAliveAsync(MembershipEntry entry, CancellationToken cancellationToken) => store.TryWriteAsync(
        [Compare.Exists(RowKey(entry))], [ProviderStore.PutJson(HeartbeatKey(entry), entry.IAmAliveTime)],
        cancellationToken);

    public async Task CleanupDefunctSiloEntriesAsync(DateTimeOffset beforeDate, CancellationToken cancellationToken)
    {
        var cutoff = beforeDate.UtcDateTime;
        foreach (var (entry, etag) in (await ReadAllAsync(cancellationToken).ConfigureAwait(false)).Members)
        {
            if (entry.Status == SiloStatus.Dead && entry.StartTime < cutoff && entry.IAmAliveTime < cutoff
                && entry.SuspectTimes!.All(vote => vote.Item2 < cutoff))
            {
                Op[] deletes = [new Op.Delete(RowKey(entry)), new Op.Delete(HeartbeatKey(entry))];
                await store.TryWriteAsync([ETag.Matches(RowKey(entry), etag)], deletes, cancellationToken)
                    .ConfigureAwait(false);
            }
        }
    }

    public Task DeleteMembershipTableEntriesAsync(string clusterId, CancellationToken cancellationToken) =>
        store.DeletePrefixAsync(PrefixOf(clusterId), cancellationToken);

    public Task InitializeMembershipTable(bool tryInitTableVersion) =>
        InitializeMembershipTableAsync(tryInitTableVersion, default);

    public Task<MembershipTableData> ReadAll() => ReadAllAsync(default);

    public Task<MembershipTableData> ReadRow(SiloAddress key) => ReadRowAsync(key, default);

    public Task<bool> InsertRow(MembershipEntry entry, TableVersion tableVersion) =>
        InsertRowAsync(entry, tableVersion, default);

    public Task<bool> UpdateRow(MembershipEntry entry, string etag, TableVersion tableVersion) =>
        UpdateRowAsync(entry, etag, tableVersion, default);

    public Task UpdateIAmAlive(MembershipEntry entry) => UpdateIAmAliveAsync(entry, default);

    public Task CleanupDefunctSiloEntries(DateTimeOffset beforeDate) =>
        CleanupDefunctSiloEntriesAsync(beforeDate, default);

    public Task DeleteMembershipTableEntries(string clusterId) => DeleteMembershipTableEntriesAsync(clusterId, default);

    /// <summary>Writes rows and the version if all their ETags are current. A new row has no ETag.</summary>
    protected async Task<bool> TryWriteAsync(
        (MembershipEntry Entry, string? ETag)[] rows, TableVersion next, CancellationToken cancellationToken) =>
        await store.TryWriteAsync(
            [
                .. rows.Select(row => ETag.Matches(RowKey(row.Entry), row.ETag)),
                ETag.Matches(VersionKey, next.VersionEtag),
            ],
            [
                .. rows.Select(row => ProviderStore.PutJson(RowKey(row.Entry), SiloRow.Of(row.Entry))),
                ProviderStore.PutJson(VersionKey, next.Version),
            ],
            cancellationToken).ConfigureAwait(false) is not null;

    /// <summary>Called after a row was inserted or updated, with the version that this created.</summary>
    protected virtual void OnWritten(MembershipEntry entry, int version)
    {
    }

    private async Task<bool> TryWriteRowAsync(
        MembershipEntry entry, string? etag, TableVersion next, CancellationToken cancellationToken)
    {
        var isWritten = await TryWriteAsync([(entry, etag)], next, cancellationToken).ConfigureAwait(false);
        if (isWritten)
        {
            OnWritten(entry, next.Version);
        }

        return isWritten;
    }

    private string PrefixOf(string clusterId) => store.Prefix + ProviderKeys.Cluster(clusterId);

    private string RowKey(MembershipEntry entry) => Rows + entry.SiloAddress.ToParsableString();

    private string HeartbeatKey(MembershipEntry entry) => Heartbeats + entry.SiloAddress.ToParsableString();
}
