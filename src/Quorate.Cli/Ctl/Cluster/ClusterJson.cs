using System.Globalization;
using System.Text.Json;
using Quorate.Cli.Ctl.Printing;
using Quorate.Client;
using Quorate.Client.Admin;
using Quorate.Server;

namespace Quorate.Cli.Ctl.Cluster;

/// <summary>
/// Formats the HTTP API's cluster responses like <c>etcdctl -w json</c>: with a header, numeric ids and no empty
/// fields.
/// </summary>
internal static class ClusterJson
{
    /// <summary>Formats the member list, and the changed member if there is one.</summary>
    public static async Task<string> MembersAsync(
        ClientCall call, MemberList list, MemberDetails? changed, CancellationToken cancellationToken)
    {
        var node = await call.IdentifyAsync(list.Header.Endpoint, cancellationToken);
        return Write(list.Header, node, json =>
        {
            if (changed is not null)
            {
                json.WritePropertyName("member");
                Write(json, changed);
            }

            json.WriteStartArray("members");
            foreach (var member in list.Members)
            {
                Write(json, member);
            }

            json.WriteEndArray();
        });
    }

    /// <summary>Formats the leader. etcdctl has no equivalent command.</summary>
    public static async Task<string> LeaderAsync(
        ClientCall call, LeaderInfo response, CancellationToken cancellationToken)
    {
        var node = await call.IdentifyAsync(response.Header.Endpoint, cancellationToken);
        return Write(response.Header, node, json =>
        {
            if (response.Leader is { } leader)
            {
                json.WritePropertyName("leader");
                Write(json, leader);
            }
        });
    }

    /// <summary>Formats one element per node like <c>etcdctl endpoint status</c>, plus the node's own status.</summary>
    public static string Status(IReadOnlyList<NodeReport> reports) => EtcdJson.Text(json =>
    {
        json.WriteStartArray();
        foreach (var report in reports)
        {
            Write(json, report);
        }

        json.WriteEndArray();
    });

    /// <summary>Formats alarms like <c>etcdctl alarm list</c>.</summary>
    public static string Alarms(AlarmList response, NodeStatus? node) => Write(response.Header, node, json =>
    {
        json.WriteStartArray("alarms");
        foreach (var alarm in response.Alarms)
        {
            json.WriteStartObject();
            json.WriteNumber("memberID", LowHalf(alarm.MemberId));
            _ = Enum.TryParse<AlarmCause>(alarm.Alarm, ignoreCase: true, out var cause);
            json.WriteNumber("alarm", (int)cause);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    });

    /// <summary>The low 64 bits of an id. Our cluster id has 128 bits, but etcd's fields hold only 64.</summary>
    public static ulong LowHalf(string? hexadecimal) =>
        UInt128.TryParse(hexadecimal, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var id) ? (ulong)id : 0;

    private static string Write(AdminHeader header, NodeStatus? node, Action<Utf8JsonWriter> rest) =>
        EtcdJson.Object(json =>
        {
            EtcdJson.WriteHeader(json, ToHeader(header, node));
            rest(json);
        });

    /// <summary>Builds an etcd response header.</summary>
    public static AnswerHeader ToHeader(AdminHeader header, NodeStatus? node) => new(
        header.Endpoint, LowHalf(node?.ClusterId), LowHalf(node?.MemberId), header.Revision, header.Term);

    private static void Write(Utf8JsonWriter json, NodeReport report)
    {
        json.WriteStartObject();
        json.WriteString("Endpoint", report.Endpoint);
        if (report.Status is { } status)
        {
            json.WriteStartObject("Status");
            EtcdJson.WriteHeader(
                json, ToHeader(new AdminHeader(report.Endpoint, status.Revision, status.Term), status));
            json.WriteString("version", status.Version);
            json.WriteNumber("dbSize", status.StateBytes);
            json.WriteNumber("dbSizeInUse", status.StateBytes);
            if (status.QuotaBytes is { } quota)
            {
                json.WriteNumber("dbSizeQuota", quota);
            }

            json.WriteNumber("raftIndex", status.Commit);
            json.WriteNumber("raftTerm", status.Term);
            json.WriteNumber("raftAppliedIndex", status.Applied);
            json.WriteEndObject();
            json.WritePropertyName("Node");
            json.WriteRawValue(status.Json);
        }
        else
        {
            json.WriteString("Error", report.Fault!.Message);
        }

        if (report is { Member: { } member, Quorum: { } quorum })
        {
            json.WritePropertyName("Member");
            Write(json, member);
            json.WritePropertyName("Quorum");
            Write(json, quorum);
        }

        json.WriteEndObject();
    }

    private static void Write(Utf8JsonWriter json, QuorumReport quorum)
    {
        json.WriteStartObject();
        json.WriteString("state", quorum.State);
        json.WriteString("leader", quorum.Leader);
        json.WriteNumber("voters", quorum.Voters);
        json.WriteNumber("needed", quorum.Needed);
        json.WriteNumber("up", quorum.Up);
        json.WriteStartArray("down");
        foreach (var name in quorum.Down)
        {
            json.WriteStringValue(name);
        }

        json.WriteEndArray();
        if (quorum.Stalled.Count > 0)
        {
            EtcdJson.WriteTexts(json, "stalled", [.. quorum.Stalled.Select(one => one.Name ?? "")]);
        }

        json.WriteEndObject();
    }

    private static void Write(Utf8JsonWriter json, MemberDetails member)
    {
        json.WriteStartObject();
        json.WriteNumber("ID", member.Number);
        if (member.Name.Length > 0)
        {
            json.WriteString("name", member.Name);
        }

        EtcdJson.WriteTexts(json, "peerURLs", member.PeerUrls);
        EtcdJson.WriteTexts(json, "clientURLs", member.ClientUrls);
        if (member.IsLearner)
        {
            json.WriteBoolean("isLearner", true);
        }

        json.WriteEndObject();
    }
}
