using Microsoft.AspNetCore.Http;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Server.Services;
using AlarmInfo = Quorate.Client.Admin.AlarmInfo;

namespace Quorate.Server.Api.Http;

/// <summary><c>/alarms</c>: lists and disarms the alarms that block puts.</summary>
internal sealed class AlarmsEndpoint(AlarmCalls alarms, ClusterCalls cluster, Responder responder)
{
    /// <summary>Lists the alarms that are raised.</summary>
    public async Task ListAsync(ClusterRequest request) =>
        await RespondAsync(request.Http, await alarms.ListAsync(request.Options));

    /// <summary>Disarms all alarms and returns them.</summary>
    public async Task DisarmAsync(ClusterRequest request) =>
        await RespondAsync(request.Http, await alarms.DisarmAsync(request.Options));

    /// <summary>etcd's name for an alarm.</summary>
    public static string NameOf(AlarmKind kind) => kind.ToString().ToUpperInvariant();

    public static IEnumerable<AlarmInfo> Describe(MemberStatus status, IEnumerable<Alarm> raised) =>
        raised.Select(alarm => new AlarmInfo(
            NameOf(alarm.Kind), $"{alarm.MemberId:x16}", LeaderInfo.NameOf(status, new NodeId(alarm.MemberId))));

    private Task RespondAsync(HttpContext http, Outcome<Alarm[]> outcome) => outcome.TryGet(out var all, out var error)
        ? responder.SendJsonAsync(http, new(Describe(cluster.Status, all)), AdminJson.Default.AlarmsBody, cluster.Raft)
        : responder.SendErrorAsync(http, error);
}
