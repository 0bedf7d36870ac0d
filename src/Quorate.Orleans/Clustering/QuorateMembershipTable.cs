using Quorate.Client;

namespace Quorate.Orleans;

/// <summary>The Orleans membership table. A silo's row and the table version are updated in one transaction.</summary>
/// <remarks>
/// Heartbeats have their own keys, because Orleans requires that they invalidate no ETag. A table without a version key
/// is at version 0, so initialization writes nothing and Orleans clients need only read permission.
/// </remarks>
internal sealed class QuorateMembershipTable(ProviderStore store, string ownClusterId) : IMembershipTable
{
    private string Prefix => PrefixOf(ownClusterId);

    private string VersionKey => $"{Prefix}version";

    private string Rows => $"{Prefix}silos/";

    private string Heartbeats => $"{Prefix}heartbeats/";

    public Task InitializeMembershipTableAsync(bool tryInitTableVersion, CancellationToken cancellationToken) =>
        store.WaitUntilAvailableAsync(cancellationToken);

    public async Task<MembershipTableData> ReadAllAsync(CancellationToken cancellationToken)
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
        TryWriteAsync(entry, [Compare.Missing(RowKey(entry))], tableVersion, cancellationToken);

    public Task<bool> UpdateRowAsync(
        MembershipEntry entry, string etag, TableVersion tableVersion, CancellationToken cancellationToken) =>
        TryWriteAsync(
            entry, [Compare.Exists(RowKey(entry)), ETag.Matches(RowKey(entry), etag)], tableVersion, cancellationToken);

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

    private async Task<bool> TryWriteAsync(
        MembershipEntry entry, Compare[] rowConditions, TableVersion next, CancellationToken cancellationToken) =>
        await store.TryWriteAsync(
            [.. rowConditions, ETag.Matches(VersionKey, next.VersionEtag)],
            [ProviderStore.PutJson(RowKey(entry), SiloRow.Of(entry)), ProviderStore.PutJson(VersionKey, next.Version)],
            cancellationToken).ConfigureAwait(false) is not null;

    private string PrefixOf(string clusterId) => $"{store.Prefix}clusters/{KeySegment.Escape(clusterId)}/";

    private string RowKey(MembershipEntry entry) => Rows + entry.SiloAddress.ToParsableString();

    private string HeartbeatKey(MembershipEntry entry) => Heartbeats + entry.SiloAddress.ToParsableString();
}
