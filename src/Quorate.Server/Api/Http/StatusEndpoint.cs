using System.Globalization;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Server.Services;
using Quorate.Storage;

namespace Quorate.Server.Api.Http;

/// <summary><c>GET /status</c>: this member, the leader and the other members. It works without a leader.</summary>
internal sealed class StatusEndpoint(
    ClusterCalls cluster,
    TransactionCalls transactions,
    ServerOptions options,
    MemberOptions settings,
    TimeSpan usualTimeout,
    Responder responder,
    SecurityStatus? security,
    BackupScheduler? backups)
{
    public Task GetAsync(HttpContext http, ReadOnlySpan<char> rest, ReadOnlySpan<char> query)
    {
        var status = cluster.Status;
        var buffer = responder.Rent();
        Write(buffer.Json, status);
        responder.StampMember(http.Response, status.Raft);
        responder.StampRevision(http.Response, status.Revision);
        return responder.SendAsync(http.Response, buffer);
    }

    /// <summary>Writes the status as an object.</summary>
    public void Write(Utf8JsonWriter json, MemberStatus status)
    {
        var figures = cluster.FindFigures();
        var peers = new PeerStatusJson(status, figures, settings);
        json.WriteStartObject();
        WriteMembers(json, status);
        WriteLog(json, status);
        WriteStore(json, status);
        TransactionJson.WriteStatus(json, transactions, status.Claims);
        WriteElection(json, status.Raft, LeaderInfo.NameOf(status, status.Raft.HardState.Vote));
        WriteNode(json, status);
        BackupStatusJson.Write(json, backups);
        WriteCertificates(json);
        peers.Write(json);
        WriteFeatureLevel(json, status, figures?.Upgrade);
        WriteWarnings(json, status.Memory, peers);
        json.WriteEndObject();
    }

    private static void WriteFeatureLevel(Utf8JsonWriter json, MemberStatus status, UpgradeStatus? upgrade)
    {
        // A node without members has not learned its cluster's level.
        if (upgrade is null || status.Members.Count == 0)
        {
            return;
        }

        json.WriteStartObject("featureLevel"u8);
        json.WriteNumber("current"u8, upgrade.Level);
        json.WriteNumber("supported"u8, upgrade.Supported);
        json.WriteString("state"u8, upgrade.State);
        json.WriteStartArray("heldBy"u8);
        foreach (var name in upgrade.HeldBy.Select(id => LeaderInfo.NameOf(status, id)).Order(StringComparer.Ordinal))
        {
            json.WriteStringValue(name);
        }

        json.WriteEndArray();
        json.WriteEndObject();
    }

    private void WriteMembers(Utf8JsonWriter json, MemberStatus status)
    {
        json.WriteStartObject("me"u8);
        json.WriteString("id"u8, status.Name);
        json.WriteString("address"u8, LeaderInfo.PeerAddressOf(status, status.Raft.Self));
        json.WriteEndObject();

        // Without a leader, write an empty id and address. This API imitates other stores, whose clients expect both
        // fields to be present.
        var leader = LeaderInfo.Of(status);
        json.WriteStartObject("leader"u8);
        json.WriteString("id"u8, leader?.Name ?? "");
        json.WriteString("address"u8, leader?.PeerAddress ?? "");
        json.WriteEndObject();

        json.WriteStartArray("followers"u8);
        foreach (var other in status.Members)
        {
            if (other.Id != status.Raft.Self && other.Id != status.Raft.Leader)
            {
                WriteFollower(json, status, other.Id);
            }
        }

        json.WriteEndArray();
        json.WriteStartArray("connected"u8);
        foreach (var id in status.Connected)
        {
            json.WriteStringValue(LeaderInfo.NameOf(status, id));
        }

        json.WriteEndArray();
    }

    private void WriteFollower(Utf8JsonWriter json, MemberStatus status, NodeId id)
    {
        json.WriteStartObject();
        json.WriteString("id"u8, LeaderInfo.NameOf(status, id));
        json.WriteString("address"u8, LeaderInfo.PeerAddressOf(status, id));
        if (status.Away.FirstOrDefault(away => away.Id == id).TlsError is { } error)
        {
            json.WriteString("tlsError"u8, error);
        }

        foreach (var follower in status.Raft.Followers)
        {
            if (follower.Id == id)
            {
                WriteProgress(json, status, follower);
            }
        }

        json.WriteEndObject();
    }

    private void WriteProgress(Utf8JsonWriter json, MemberStatus status, in FollowerStatus follower)
    {
        json.WriteNumber("match"u8, follower.Match.Value);
        json.WriteNumber("next"u8, follower.Next.Value);
        json.WriteString("state"u8, follower.State.ToString().ToLowerInvariant());
        if (follower.TicksSinceContact >= 0)
        {
            json.WriteNumber("lastContactMs"u8, Milliseconds(follower.TicksSinceContact));
        }
        else
        {
            json.WriteNull("lastContactMs"u8);
        }

        json.WriteNumber("lag"u8, status.Raft.Last.Index - follower.Match);
    }

    private static void WriteLog(Utf8JsonWriter json, MemberStatus status)
    {
        var raft = status.Raft;
        json.WriteString("role"u8, RoleOf(raft.Role));
        json.WriteNumber("term"u8, raft.HardState.Term.Value);
        json.WriteNumber("commit"u8, raft.Commit.Value);
        json.WriteNumber("applied"u8, raft.Applied.Value);
        json.WriteNumber("first"u8, raft.First.Value);
        json.WriteNumber("last"u8, raft.Last.Index.Value);
        json.WriteNumber("persisted"u8, raft.Persisted.Value);
        json.WriteNumber("revision"u8, status.Revision.Value);
        json.WriteString("hash"u8, Hex(status.State.Hash));
        json.WriteNumber("hashIndex"u8, status.State.At.Index);
        json.WriteNumber("hashTerm"u8, status.State.At.Term);
    }

    // Writes the store's size and the limits on its growth.
    private static void WriteStore(Utf8JsonWriter json, MemberStatus status)
    {
        json.WriteNumber("compactRevision"u8, status.CompactRevision.Value);
        json.WriteNumber("stateBytes"u8, status.StateBytes);
        WriteNumberOrNull(json, "quotaBytes"u8, status.QuotaBytes);
        WriteNumberOrNull(json, "storeMemoryBytes"u8, status.Memory?.UsedBytes);
        WriteNumberOrNull(json, "storeMemoryLimitBytes"u8, status.Memory?.AlarmBytes);
        WriteNumberOrNull(json, "diskSizeBytes"u8, status.Disk?.SizeBytes);
        WriteNumberOrNull(json, "diskHeadroomBytes"u8, status.Disk?.HeadroomBytes);
        WriteNumberOrNull(json, "historyMs"u8, (long?)status.History.Period?.TotalMilliseconds);
        WriteNumberOrNull(json, "historyRevisions"u8, status.History.Revisions is var kept and > 0 ? kept : null);
        json.WriteStartArray("alarms"u8);
        foreach (var alarm in status.Alarms)
        {
            json.WriteStringValue(AlarmsEndpoint.NameOf(alarm.Kind));
        }

        json.WriteEndArray();
    }

    private static void WriteNumberOrNull(Utf8JsonWriter json, ReadOnlySpan<byte> name, long? number)
    {
        if (number is { } known)
        {
            json.WriteNumber(name, known);
        }
        else
        {
            json.WriteNull(name);
        }
    }

    // Writes this member's election state, such as its vote and its election timer.
    private void WriteElection(Utf8JsonWriter json, RaftStatus raft, string votedFor)
    {
        json.WriteNumber("termMs"u8, Milliseconds(raft.TicksInTerm));
        json.WriteString("votedFor"u8, raft.HardState.Vote == NodeId.None ? null : votedFor);
        if (raft.TicksToElection is { } left)
        {
            json.WriteNumber("electionTimerMs"u8, Milliseconds(left));
        }
        else
        {
            json.WriteNull("electionTimerMs"u8);
        }

        json.WriteNumber("votesGranted"u8, raft.VotesGranted);
        json.WriteNumber("votesRequired"u8, raft.Config.Voters.IsEmpty ? 0 : (raft.Config.Voters.Length / 2) + 1);
    }

    private void WriteNode(Utf8JsonWriter json, MemberStatus status)
    {
        json.WriteString("nodeState"u8, NodeStateText.Of(status.NodeState));
        json.WriteBoolean("changing"u8, status.Raft.IsChanging);
        json.WriteString(
            "transferTo"u8,
            status.Raft.TransferTarget == NodeId.None ? null : LeaderInfo.NameOf(status, status.Raft.TransferTarget));
        json.WriteNumber("pid"u8, Environment.ProcessId);
        json.WriteString("version"u8, ProductVersion.Text);
        json.WriteString("clusterId"u8, status.ClusterId.ToString("x32", CultureInfo.InvariantCulture));
        json.WriteString("memberId"u8, Hex(status.Raft.Self.Value));
        json.WriteString("directoryId"u8, status.DirectoryId.ToString("x32", CultureInfo.InvariantCulture));
        json.WriteNumber("syncs"u8, status.Syncs);
        json.WriteNumber("unapplied"u8, status.UnappliedBytes);
        if (status.MsSinceLeader is { } age)
        {
            json.WriteNumber("leaderContactMs"u8, age);
        }
        else
        {
            json.WriteNull("leaderContactMs"u8);
        }

        json.WriteString("directory"u8, status.InMemory ? null : settings.DataDirectory);
        json.WriteNumber("heartbeatMs"u8, (long)settings.HeartbeatInterval.TotalMilliseconds);
        json.WriteNumber("electionMs"u8, (long)settings.ElectionTimeout.TotalMilliseconds);
        json.WriteNumber(
            "electionMaxMs"u8, (long)(settings.ElectionTimeoutMax ?? 2 * settings.ElectionTimeout).TotalMilliseconds);
        json.WriteNumber("requestTimeoutMs"u8, (long)usualTimeout.TotalMilliseconds);
        json.WriteBoolean("noSpace"u8, status.NoSpace);
        json.WriteBoolean("diskStalled"u8, cluster.IsDiskStalled);
        json.WriteBoolean("corrupt"u8, status.IsCorrupt);
        json.WriteBoolean("insecureAdmin"u8, options.InsecureAdmin);
        json.WriteBoolean("inMemory"u8, status.InMemory);
        WriteRecovery(json, status.Recovered);
        WriteDamage(json, status.Damage);
        json.WriteString("trouble"u8, cluster.PlightOf(status)?.Words);
        json.WriteStartArray("waitingFor"u8);
        foreach (var name in status.WaitingFor)
        {
            json.WriteStringValue(name);
        }

        json.WriteEndArray();
    }

    private void WriteCertificates(Utf8JsonWriter json)
    {
        json.WriteStartArray("certificates"u8);
        foreach (var expiry in security?.Tls.Expiries ?? [])
        {
            json.WriteStartObject();
            json.WriteString("flag"u8, expiry.Flag.TrimStart('-'));
            json.WriteString("subject"u8, expiry.Subject);
            json.WriteString("notAfter"u8, TlsText.Date(expiry.NotAfter));
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private void WriteWarnings(Utf8JsonWriter json, StoreMemory? memory, PeerStatusJson peers)
    {
        json.WriteStartArray("warnings"u8);
        if (memory is { IsHigh: true })
        {
            json.WriteStringValue(
                $"The store uses {memory.UsedBytes >> 20} MiB of memory, and puts are rejected at "
                + $"{memory.AlarmBytes >> 20} MiB to stay within the memory limit of {memory.LimitBytes >> 20} MiB: "
                + $"{StoreMemory.Remedy}.");
        }

        peers.WriteWarning(json);
        BackupStatusJson.WriteWarning(json, backups);
        foreach (var warning in security?.Warnings ?? [])
        {
            json.WriteStringValue(warning);
        }

        json.WriteEndArray();
    }

    private static void WriteRecovery(Utf8JsonWriter json, RecoveryNote? recovery)
    {
        if (recovery is null)
        {
            json.WriteNull("recovered"u8);
            return;
        }

        json.WriteStartObject("recovered"u8);
        json.WriteString("at"u8, recovery.At);
        json.WriteString("fromClusterId"u8, recovery.From.Cluster.ToString("x32", CultureInfo.InvariantCulture));
        json.WriteString("fromMemberId"u8, Hex(recovery.From.Member.Value));
        json.WriteNumber("lastIndex"u8, recovery.Last.Index.Value);
        json.WriteNumber("lastTerm"u8, recovery.Last.Term.Value);
        json.WriteNumber("knownCommitted"u8, recovery.KnownCommitted.Value);
        json.WriteStartArray("doubts"u8);
        foreach (var doubt in recovery.Doubts)
        {
            json.WriteStringValue(doubt);
        }

        json.WriteEndArray();
        json.WriteString("program"u8, recovery.Program);
        json.WriteEndObject();
    }

    private static void WriteDamage(Utf8JsonWriter json, DamageReport? damage)
    {
        if (damage is null)
        {
            json.WriteNull("damaged"u8);
            return;
        }

        json.WriteStartObject("damaged"u8);
        json.WriteNumber("files"u8, damage.Files);
        json.WriteString("latest"u8, damage.Latest);
        json.WriteEndObject();
    }

    private static string RoleOf(RaftRole role) =>
        role == RaftRole.PreCandidate ? "pre-candidate" : role.ToString().ToLowerInvariant();

    private long Milliseconds(long ticks) => (long)(ticks * settings.TickInterval.TotalMilliseconds);

    private static string Hex(ulong value) => value.ToString("x16", CultureInfo.InvariantCulture);
}
