using System.Globalization;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http;

/// <summary><c>/alarms</c>: lists and disarms the alarms that block puts.</summary>
internal sealed class AlarmsEndpoint(AlarmCalls alarms, ClusterCalls cluster, Responder responder)
{
    /// <summary>Lists the alarms that are raised.</summary>
    public async Task ListAsync(ClusterRequest request) =>
        await AnswerAsync(request.Http, await alarms.ListAsync(request.Options));

    /// <summary>Disarms all alarms and returns them.</summary>
    public async Task DisarmAsync(ClusterRequest request) =>
        await AnswerAsync(request.Http, await alarms.DisarmAsync(request.Options));

    /// <summary>etcd's name for an alarm.</summary>
    public static string NameOf(AlarmKind kind) => kind.ToString().ToUpperInvariant();

    /// <summary>Writes the <c>alarms</c> property.</summary>
    public static void Write(Utf8JsonWriter json, MemberStatus status, IEnumerable<Alarm> raised)
    {
        json.WriteStartArray("alarms"u8);
        foreach (var alarm in raised)
        {
            json.WriteStartObject();
            json.WriteString("alarm"u8, NameOf(alarm.Kind));
            json.WriteString("memberId"u8, alarm.MemberId.ToString("x16", CultureInfo.InvariantCulture));
            json.WriteString("member"u8, LeaderInfo.NameOf(status, new NodeId(alarm.MemberId)));
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private Task AnswerAsync(HttpContext http, Outcome<Alarm[]> outcome)
    {
        if (!outcome.TryGet(out var found, out var refused))
        {
            return responder.SendErrorAsync(http, refused);
        }

        var status = cluster.Status;
        var buffer = responder.Rent();
        buffer.Json.WriteStartObject();
        Write(buffer.Json, status, found);
        buffer.Json.WriteEndObject();
        responder.StampMember(http.Response, status.Raft);
        return responder.SendAsync(http.Response, buffer);
    }
}
