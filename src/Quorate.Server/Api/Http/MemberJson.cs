using System.Text.Json.Serialization;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http;

/// <summary>A member in the responses of the admin routes.</summary>
internal sealed record MemberJson(
    string Name, string Id, IEnumerable<string> PeerUrls, IEnumerable<string> ClientUrls, string State,
    bool StaysLearner, string? Replaces, bool Leader)
{
    /// <summary>The fields about replication, which only the leader reports.</summary>
    [JsonExtensionData]
    public Dictionary<string, object?>? Progress { get; set; }

    public static MemberJson Of(MemberStatus status, MemberInfo member, TimeSpan tick)
    {
        var (raft, id, last) = (status.Raft, member.Id, status.Raft.Last.Index);
        var state = member.IsAnnounced ? "announced"
            : raft.Config.IsLearner(id) ? "learner"
            : raft.Config.Voters.Contains(id) ? "voter"
            : "leaving";
        var progress = id == raft.Self && id == raft.Leader
            ? new FollowerStatus { Id = id, Match = last }
            : raft.Followers.FirstOrDefault(follower => follower.Id == id);
        return new(
            member.Name, $"{id.Value:x16}", member.PeerUrls, status.ClientUrlsOf(id), state, member.StaysLearner,
            member.Replaces == NodeId.None ? null : LeaderInfo.NameOf(status, member.Replaces), id == raft.Leader)
        {
            Progress = progress.Id != id ? null : new()
            {
                ["match"] = progress.Match.Value,
                ["lagEntries"] = last - progress.Match,
                ["lagBytes"] = progress.LagBytes,
                ["percent"] = last.Value == 0 ? 100 : 100 * progress.Match.Value / last.Value,
                ["lastContactMs"] = LastContactMs(progress, tick),
            },
        };
    }

    public static long? LastContactMs(in FollowerStatus follower, TimeSpan tick) =>
        follower.TicksSinceContact < 0 ? null : (long)(follower.TicksSinceContact * tick.TotalMilliseconds);
}
