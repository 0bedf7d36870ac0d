using Google.Protobuf;
using Grpc.Core;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Protocol;
using Quorate.Server.Services;
using AlarmAction = Quorate.Protocol.AlarmRequest.Types.AlarmAction;
using DowngradeAction = Quorate.Protocol.DowngradeRequest.Types.DowngradeAction;
using NodeId = Quorate.Raft.NodeId;

namespace Quorate.Server.Api.Grpc;

/// <summary>etcd's Maintenance service.</summary>
internal sealed class MaintenanceService(ServiceLayer services, GrpcCalls calls) : Maintenance.MaintenanceBase
{
    // As in etcd. A client times out if one message takes too long, so larger ones would fail on a slow link.
    private const int SnapshotMessageBytes = 32 << 10;

    // The smallest database size that is reported. etcdctl divides by this size, which is never zero in etcd.
    private const long DbBytesMin = 4096;

    /// <inheritdoc/>
    public override Task<StatusResponse> Status(StatusRequest request, ServerCallContext context)
    {
        var status = services.Cluster.Status;
        var response = new StatusResponse
        {
            Header = calls.HeaderAt(status.Revision),
            Version = $"{MaintenanceCalls.ApiVersion}",
            StorageVersion = StorageVersionOf(status.IsDowngradeEnabled),
            DbSize = Math.Max(status.StateBytes, DbBytesMin),
            DbSizeInUse = Math.Max(status.StateBytes, DbBytesMin),
            DbSizeQuota = status.QuotaBytes ?? 0,
            Leader = status.Raft.Leader.Value,
            RaftIndex = status.Raft.Commit.Value,
            RaftTerm = status.Raft.HardState.Term.Value,
            RaftAppliedIndex = status.Raft.Applied.Value,
            IsLearner = ReconfigRules.IsLearner(status, status.Raft.Self),
            DowngradeInfo = status.IsDowngradeEnabled
                ? new DowngradeInfo { Enabled = true, TargetVersion = $"{MaintenanceCalls.DowngradeTarget}" }
                : new DowngradeInfo(),
        };
        if (status.Raft.Leader == NodeId.None)
        {
            response.Errors.Add("etcdserver: no leader");
        }

        response.Errors.Add(status.Alarms.Select(Describe));
        return Task.FromResult(response);
    }

    /// <inheritdoc/>
    public override async Task<HashKVResponse> HashKV(HashKVRequest request, ServerCallContext context)
    {
        var found = calls.Settle(await services.Kv.HashAsync(request.Revision, calls.OptionsOf(context)));
        return new HashKVResponse
        {
            Header = calls.HeaderAt(found.Current),
            Hash = found.Hash.Hash,
            CompactRevision = found.Hash.CompactRevision.Value,
            HashRevision = found.Hash.Revision.Value,
        };
    }

    /// <inheritdoc/>
    public override async Task<HashResponse> Hash(HashRequest request, ServerCallContext context)
    {
        var newest = await HashKV(new HashKVRequest(), context);
        return new HashResponse { Header = newest.Header, Hash = newest.Hash };
    }

    /// <inheritdoc/>
    public override async Task<AlarmResponse> Alarm(AlarmRequest request, ServerCallContext context)
    {
        var (options, isAny) = (calls.OptionsOf(context), request.Alarm == AlarmType.None);
        var named = new Alarm(request.MemberID, (AlarmKind)request.Alarm);
        var alarms = calls.Settle(request.Action switch
        {
            _ when !Enum.IsDefined(request.Alarm) => Failure.Invalid($"unknown alarm type {request.Alarm}"),
            AlarmAction.Get => await services.Alarms.ListAsync(options),
            AlarmAction.Activate or AlarmAction.Deactivate when isAny => Array.Empty<Alarm>(),
            AlarmAction.Activate => await services.Alarms.RaiseAsync(named, options),
            AlarmAction.Deactivate => await services.Alarms.DisarmAsync(options, only: named),
            _ => Failure.Invalid($"unknown alarm action {request.Action}"),
        });
        var reported = alarms.Where(alarm => isAny || alarm.Kind == named.Kind)
            .Select(static alarm => new AlarmMember { MemberID = alarm.MemberId, Alarm = (AlarmType)alarm.Kind });
        return new AlarmResponse { Header = calls.HeaderNow(), Alarms = { reported } };
    }

    /// <inheritdoc/>
    public override async Task<DefragmentResponse> Defragment(DefragmentRequest request, ServerCallContext context) =>
        Unless(await services.Maintenance.DefragmentAsync(calls.OptionsOf(context)), new DefragmentResponse());

    /// <inheritdoc/>
    public override async Task<MoveLeaderResponse> MoveLeader(MoveLeaderRequest request, ServerCallContext context)
    {
        calls.Settle(await services.Reconfig.MoveLeaderAsync(new NodeId(request.TargetID), calls.OptionsOf(context)));
        return new MoveLeaderResponse();
    }

    /// <inheritdoc/>
    public override async Task<DowngradeResponse> Downgrade(DowngradeRequest request, ServerCallContext context)
    {
        var options = calls.OptionsOf(context);
        var rejected = request.Action switch
        {
            DowngradeAction.Validate => await services.Maintenance.CheckDowngradeAsync(request.Version, options),
            DowngradeAction.Enable => await services.Maintenance.EnableDowngradeAsync(request.Version, options),
            DowngradeAction.Cancel => await services.Maintenance.CancelDowngradeAsync(options),
            _ => Failure.Invalid($"unknown downgrade action {request.Action}"),
        };
        var version = MaintenanceCalls.ApiVersion.ToString(2);
        return Unless(rejected, new DowngradeResponse { Header = calls.HeaderNow(), Version = version });
    }

    /// <inheritdoc/>
    public override Task Snapshot(
        SnapshotRequest request, IServerStreamWriter<SnapshotResponse> responseStream, ServerCallContext context) =>
        calls.StreamAsync(context, StreamNeeds.Leader, async ends =>
        {
            using var backup = calls.Settle(await services.Maintenance.OpenBackupAsync(calls.OptionsOf(context)));
            var version = StorageVersionOf(backup.IsDowngradeEnabled);
            using var pieces = backup.Read(ends).GetEnumerator();
            while (calls.Settle(await services.Kv.Values.ScanAsync(pieces.MoveNext, ends)))
            {
                var (bytes, remaining) = pieces.Current;
                for (var at = 0; at < bytes.Length; at += SnapshotMessageBytes)
                {
                    // The bytes are copied, because an in-process client reads the message later.
                    var count = Math.Min(SnapshotMessageBytes, bytes.Length - at);
                    var response = new SnapshotResponse
                    {
                        Blob = ByteString.CopyFrom(bytes, at, count),
                        RemainingBytes = (ulong)(remaining + bytes.Length - at - count),
                        Version = version,
                    };
                    await responseStream.WriteAsync(response, ends);
                }
            }
        });

    private static string StorageVersionOf(bool isDowngradeEnabled) =>
        $"{(isDowngradeEnabled ? MaintenanceCalls.DowngradeTarget : MaintenanceCalls.ApiVersion)}";

    // Formats an alarm in protobuf's text format, as etcd prints it.
    private static string Describe(Alarm alarm) =>
        $"{(alarm.MemberId == 0 ? "" : $"memberID:{alarm.MemberId} ")}alarm:{$"{alarm.Kind}".ToUpperInvariant()} ";

    private T Unless<T>(Failure? rejected, T response) => rejected is null ? response : calls.Settle<T>(rejected);
}
