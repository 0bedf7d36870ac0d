using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server.Services;

/// <summary>The leader according to the cluster membership. It is never read from user data.</summary>
/// <param name="Name">Its name.</param>
/// <param name="PeerAddress">Its peer URL, without the scheme if that is HTTP; empty when not known.</param>
/// <param name="ClientUrls">Its client URLs; may be empty.</param>
internal sealed record LeaderInfo(string Name, string PeerAddress, IReadOnlyList<string> ClientUrls)
{
    /// <summary>The leader, or null while none is known.</summary>
    public static LeaderInfo? Of(MemberStatus status) => status.Raft.Leader == NodeId.None
        ? null
        : new LeaderInfo(
            NameOf(status, status.Raft.Leader),
            PeerAddressOf(status, status.Raft.Leader),
            status.ClientUrlsOf(status.Raft.Leader));

    /// <summary>The client URL that best matches a request; null if no usable one was published.</summary>
    public string? ClientUrl(string scheme, string pathBase = "") => ChooseUrl(ClientUrls, scheme, pathBase);

    /// <summary>Of a member's client URLs, the one that best matches a request; null if none is usable.</summary>
    /// <param name="clientUrls">The URLs that the member has published.</param>
    /// <param name="scheme">The scheme of the request.</param>
    /// <param name="pathBase">The prefix under which a host maps the API. A URL with the same one is preferred.</param>
    public static string? ChooseUrl(IEnumerable<string> clientUrls, string scheme, string pathBase) => clientUrls
        .Select(NodeUrl.ToRequestUrl).OfType<string>()
        .MinBy(url => (
            !url.TrimEnd('/').EndsWith(pathBase, StringComparison.OrdinalIgnoreCase),
            NodeUrl.UsesTls(url) != NodeUrl.UsesTls($"{scheme}://")));

    /// <summary>A member's name; its id while the configuration does not name it.</summary>
    public static string NameOf(MemberStatus status, NodeId id) => status.Find(id)?.Name ?? $"{id.Value:x16}";

    /// <summary>A member's peer URL, without the scheme if that is HTTP; empty when not known.</summary>
    public static string PeerAddressOf(MemberStatus status, NodeId id) =>
        status.Find(id)?.PeerUrls is [var url, ..] ? NodeUrl.ToAddress(url) : "";
}
