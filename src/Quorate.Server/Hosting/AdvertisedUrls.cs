using System.Net;
using Quorate.Node;

namespace Quorate.Server;

/// <summary>Derives the URLs that a member publishes, and checks at startup that they can be dialed.</summary>
internal static class AdvertisedUrls
{
    /// <summary>Returns an error message for each URL that cannot be dialed.</summary>
    public static IEnumerable<string> FindFaults(MemberOptions settings) =>
    [
        .. PeerFaults("advertised peer URL", settings.AdvertisePeerUrls),
        .. PeerFaults("initial cluster URL", settings.InitialCluster.SelectMany(static member => member.PeerUrls)),

        // Only HTTP(S) client URLs are checked. Others are just listed for clients, and no member dials them.
        .. from url in settings.AdvertiseClientUrls
           where NodeUrl.UsesTcp(url) && NodeUrl.ToRequestUrl(url) is null
           select $"advertised client URL '{url}' has no valid host and port",
    ];

    /// <summary>Derives advertised URLs from listen URLs. A wildcard address is replaced by a host name.</summary>
    public static IEnumerable<string> ForListeners(IEnumerable<string> urls, MemberOptions settings)
    {
        foreach (var url in urls)
        {
            if (!NodeUrl.UsesTcp(url))
            {
                yield return url;
            }
            else if (Uri.TryCreate(url, UriKind.Absolute, out var uri))
            {
                var isWildcard = new NodeUrl(uri.IdnHost, uri.Port).IsWildcard;
                yield return (isWildcard ? $"{new UriBuilder(uri) { Host = HostName(settings) }}" : url).TrimEnd('/');
            }
        }
    }

    // Prefers the host of a peer URL, because other machines are known to reach this one by that name.
    private static string HostName(MemberOptions settings) =>
        settings.AdvertisePeerUrls.Where(NodeUrl.UsesTcp).Select(static url => new Uri(url))
            .FirstOrDefault(static uri => !uri.IsLoopback)?.Host ?? Dns.GetHostName();

    private static IEnumerable<string> PeerFaults(string what, IEnumerable<string> urls) =>
        from url in urls
        let fault = NodeUrl.Parse(url, out _)
        where fault is not null
        select $"{what} '{url}' {fault}";
}
