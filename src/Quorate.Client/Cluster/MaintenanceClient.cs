using Quorate.Client.Calls;
using Quorate.Protocol;
using AlarmAction = Quorate.Protocol.AlarmRequest.Types.AlarmAction;

namespace Quorate.Client;

/// <summary>Implements the maintenance operations with the Maintenance service.</summary>
internal sealed class MaintenanceClient(Caller caller, QuorateClientOptions options) : IMaintenanceClient
{
    /// <inheritdoc/>
    public async Task<StatusAnswer> GetStatusAsync(string endpoint, CancellationToken cancellationToken = default)
    {
        var (status, from) = await caller.AskOneAsync(
            endpoint,
            static (endpoint, request, limits) => endpoint.Maintenance.StatusAsync(request, limits).ResponseAsync,
            new StatusRequest(), cancellationToken).ConfigureAwait(false);
        return new StatusAnswer(caller.HeaderOf(from, status.Header))
        {
            Version = status.Version,
            StorageVersion = status.StorageVersion,
            Leader = status.Leader,
            IsLearner = status.IsLearner,
            RaftIndex = status.RaftIndex,
            RaftAppliedIndex = status.RaftAppliedIndex,
            DbSizeBytes = status.DbSize,
            DbSizeInUseBytes = status.DbSizeInUse,
            DbSizeQuotaBytes = status.DbSizeQuota,
            DowngradeTarget = status.DowngradeInfo is { Enabled: true } downgrade ? downgrade.TargetVersion : null,
            Errors = [.. status.Errors],
        };
    }

    /// <inheritdoc/>
    public async Task<HashAnswer> HashKvAsync(
        string endpoint, long revision = 0, CancellationToken cancellationToken = default)
    {
        var (hash, from) = await caller.AskOneAsync(
            endpoint,
            static (endpoint, request, limits) => endpoint.Maintenance.HashKVAsync(request, limits).ResponseAsync,
            new HashKVRequest { Revision = revision }, cancellationToken).ConfigureAwait(false);
        return new HashAnswer(
            caller.HeaderOf(from, hash.Header), hash.Hash, hash.HashRevision, hash.CompactRevision);
    }

    /// <inheritdoc/>
    public Task DefragmentAsync(string endpoint, CancellationToken cancellationToken = default) => caller.AskOneAsync(
        endpoint,
        static (endpoint, request, limits) => endpoint.Maintenance.DefragmentAsync(request, limits).ResponseAsync,
        new DefragmentRequest(), cancellationToken);

    /// <inheritdoc/>
    public async Task<SavedSnapshot> SaveSnapshotAsync(
        string endpoint, Stream destination, Action<long, long>? progress = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(destination);
        var (saved, _) = await caller.AskOneAsync(
            endpoint,
            static (endpoint, download, limits) => download.RunAsync(endpoint, limits.CancellationToken),
            new SnapshotDownload(destination, progress, options.CallTimeout), cancellationToken).ConfigureAwait(false);
        return saved;
    }

    /// <inheritdoc/>
    public async Task MoveLeaderAsync(ulong id, CancellationToken cancellationToken = default) =>
        await caller.AskAsync(
            static (endpoint, request, limits) => endpoint.Maintenance.MoveLeaderAsync(request, limits).ResponseAsync,
            new MoveLeaderRequest { TargetID = id }, isIdempotent: false, cancellationToken).ConfigureAwait(false);

    /// <inheritdoc/>
    public Task<AlarmListAnswer> GetAlarmsAsync(CancellationToken cancellationToken = default) =>
        AskAlarmsAsync(AlarmAction.Get, alarm: default, cancellationToken);

    /// <inheritdoc/>
    public Task<AlarmListAnswer> DisarmAsync(MemberAlarm alarm, CancellationToken cancellationToken = default) =>
        AskAlarmsAsync(AlarmAction.Deactivate, alarm, cancellationToken);

    /// <inheritdoc/>
    public async Task<DowngradeAnswer> DowngradeAsync(
        DowngradeStep step, string version = "", CancellationToken cancellationToken = default)
    {
        var (response, from) = await caller.AskAsync(
            static (endpoint, request, limits) => endpoint.Maintenance.DowngradeAsync(request, limits).ResponseAsync,
            new DowngradeRequest { Action = (DowngradeRequest.Types.DowngradeAction)step, Version = version },
            isIdempotent: step == DowngradeStep.Validate, cancellationToken).ConfigureAwait(false);
        return new DowngradeAnswer(caller.HeaderOf(from, response.Header), response.Version);
    }

    private async Task<AlarmListAnswer> AskAlarmsAsync(
        AlarmAction action, MemberAlarm alarm, CancellationToken cancellationToken)
    {
        var (response, from) = await caller.AskAsync(
            static (endpoint, request, limits) => endpoint.Maintenance.AlarmAsync(request, limits).ResponseAsync,
            new AlarmRequest { Action = action, MemberID = alarm.MemberId, Alarm = (AlarmType)alarm.Cause },
            isIdempotent: action == AlarmAction.Get, cancellationToken).ConfigureAwait(false);
        return new AlarmListAnswer(
            caller.HeaderOf(from, response.Header),
            [.. response.Alarms.Select(static alarm => new MemberAlarm(alarm.MemberID, (AlarmCause)alarm.Alarm))]);
    }
}
