using Quorate.Cli.Errors;
using Quorate.Cli.Network;
using Quorate.Cli.Serve.Settings;
using Quorate.Node;
using Quorate.Server;
using Quorate.Storage;

namespace Quorate.Cli.Serve;

/// <summary>
/// Reads the initial cluster from DNS SRV records. This happens only at bootstrap, because a restarted node already
/// knows the members.
/// </summary>
/// <remarks>
/// Ids are derived from the initial member list, including the names, so every node must use the same names. Each
/// member is therefore named after its SRV record, regardless of <c>--name</c>.
/// </remarks>
internal static class SrvStart
{
    /// <summary>
    /// Sets the node's name and initial cluster from DNS. If that overrides <c>--name</c>, the returned settings
    /// include a note for the user.
    /// </summary>
    /// <exception cref="CommandException">DNS lists no members, or does not list this node.</exception>
    public static ServeSettings Resolve(ServeSettings settings, SrvDomain domain)
    {
        var node = settings.Node;
        if (node.StartsUnconfigured || (!node.InMemory
            && DataDirectory.Exists(new RealFileSystem(), Path.GetFullPath(settings.DataDirectory))))
        {
            node.NameIsAssumed = true;
            return settings;
        }

        var urls = domain.Find(SrvDomain.Peers);
        var hasShortNames = urls.DistinctBy(FirstLabelOf).Count() == urls.Count;
        StartMember[] list =
        [
            .. urls.Select(url =>
                new StartMember(hasShortNames ? FirstLabelOf(url) : UrlList.Parsed(url).Authority, [url])),
        ];
        var own = Task.WhenAll(urls.Select(url => IsAmongAsync(url, node.AdvertisePeerUrls))).GetAwaiter().GetResult();
        if (list.Where((_, at) => own[at]).ToArray() is not [var self])
        {
            throw new CommandException(
                $"the SRV records of {domain.Domain} list {string.Join(", ", urls)}: --initial-advertise-peer-urls "
                + $"must be exactly one of them, but is {string.Join(',', node.AdvertisePeerUrls)}");
        }

        var keepsName = node.NameIsAssumed || node.Name == self.Name;
        (node.Name, node.InitialCluster, node.AdvertisePeerUrls) = (self.Name, list, self.PeerUrls);
        return settings with
        {
            Notes = keepsName
                ? settings.Notes
                : [.. settings.Notes, $"This member is named \"{self.Name}\" after its SRV record; --name is ignored."],
        };
    }

    private static string FirstLabelOf(string url) => UrlList.Parsed(url).Host.Split('.')[0];

    private static async Task<bool> IsAmongAsync(string url, IEnumerable<string> others)
    {
        var same = others.Select(other => PeerAddress.AreSameAsync($"{UrlList.Parsed(other)}", url, default).AsTask());
        return (await Task.WhenAll(same)).Contains(true);
    }
}
