using System.Text.Json;
using Quorate.Node;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http;

/// <summary>The leader priorities and round-trip times in <c>GET /status</c>.</summary>
internal sealed class PeerStatusJson(MemberStatus status, MemberFigures? figures, MemberOptions settings)
{
    // Round trips per election timeout. An election takes two, and the first commit a third.
    private const int RoundTripsMin = 5, RoundTripsAdvised = 10;

    private IEnumerable<PeerFigures> Peers =>
        figures?.Peers.Where(peer => status.Connected.Contains(peer.Peer) && status.Find(peer.Peer) is not null) ?? [];

    /// <summary>Writes this member's priority, and the peers that it is connected to.</summary>
    public void Write(Utf8JsonWriter json)
    {
        json.WriteNumber("leaderPriority"u8, settings.LeaderPriority);
        json.WriteStartArray("peers"u8);
        foreach (var peer in Peers)
        {
            json.WriteStartObject();
            json.WriteString("id"u8, LeaderInfo.NameOf(status, peer.Peer));
            json.WriteNumber(
                "leaderPriority"u8, figures!.LeaderPriorities.FirstOrDefault(one => one.Member == peer.Peer).Priority);
            if (peer.RecentRoundTrip is { } roundTrip)
            {
                json.WriteNumber("roundTripMs"u8, Math.Round(roundTrip.TotalMilliseconds, 2));
            }

            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    /// <summary>Writes a warning if the election timeout is too short for the farthest peer.</summary>
    public void WriteWarning(Utf8JsonWriter json)
    {
        if (Peers.MaxBy(static peer => peer.RecentRoundTrip) is { RecentRoundTrip: { } roundTrip } farthest
            && RoundTripsMin * roundTrip > settings.ElectionTimeout)
        {
            var advisedMs = 100 * Math.Ceiling(RoundTripsAdvised * roundTrip.TotalMilliseconds / 100);
            json.WriteStringValue(
                $"The election timeout of {settings.ElectionTimeout.TotalMilliseconds:F0} ms is too short for the "
                + $"round trip of {roundTrip.TotalMilliseconds:F0} ms to "
                + $"\"{LeaderInfo.NameOf(status, farthest.Peer)}\". Set --election-timeout {advisedMs:F0} on every "
                + "member, restarting one at a time.");
        }
    }
}
