using System.Net;
using System.Net.Sockets;
using Quorate.Node;

namespace Quorate.Server;

/// <summary>Peer addresses as users write them: <c>host:port</c> or a URL.</summary>
internal static class PeerAddress
{
    /// <summary>Converts an address to a peer URL. The membership change validates it later.</summary>
    public static string ToUrl(string text) => NodeUrl.FromAddress(text);

    /// <summary>Converts an address to a peer URL, with a default host for a bare port such as <c>:7151</c>.</summary>
    public static string ToUrl(string text, IPAddress? hostWhereNone) =>
        hostWhereNone is null ? ToUrl(text) : NodeUrl.FromAddress(text, HostOf(hostWhereNone));

    /// <summary>Formats an IP address as the host of a URL.</summary>
    public static string HostOf(IPAddress address)
    {
        var plain = Unmap(address);
        return plain.AddressFamily == AddressFamily.InterNetworkV6 ? $"[{plain}]" : plain.ToString();
    }

    /// <summary>Whether two URLs name one listener: same scheme and port, and hosts with a shared address.</summary>
    public static async ValueTask<bool> AreSameAsync(string left, string right, CancellationToken cancellationToken)
    {
        if (left == right)
        {
            return true;
        }

        if (!NodeUrl.TryParse(left, out var one) || !NodeUrl.TryParse(right, out var two)
            || (one.Port, one.IsTls, one.SocketPath) != (two.Port, two.IsTls, two.SocketPath))
        {
            return false;
        }

        var both = await Task.WhenAll(ResolveAsync(left, cancellationToken), ResolveAsync(right, cancellationToken));
        return one.IsUnix || both[0].Intersect(both[1]).Any();
    }

    /// <summary>Whether an address is that of an end point such as <c>10.0.0.2:41234</c>.</summary>
    public static bool IsOfEndPoint(IPAddress address, string endPoint) =>
        IPEndPoint.TryParse(endPoint, out var parsed) && Unmap(parsed.Address).Equals(Unmap(address));

    /// <summary>Whether an address belongs to the host of a peer URL, in either IP version.</summary>
    /// <remarks>
    /// A client URL may name a proxy, so it adds its addresses of one IP version only if those of the other version are
    /// the peer URL's.
    /// </remarks>
    public static async Task<bool> IsOfHostAsync(
        IPAddress address, string peerUrl, IEnumerable<string> clientUrls, CancellationToken cancellationToken)
    {
        var source = Unmap(address);
        var peer = Array.ConvertAll(await ResolveAsync(peerUrl, cancellationToken), Unmap);
        if (Array.Exists(peer, one => one.AddressFamily == source.AddressFamily))
        {
            return peer.Contains(source);
        }

        var hosts = await Task.WhenAll(clientUrls.Select(url => ResolveAsync(url, cancellationToken)));
        return hosts.Any(host => host.Contains(source)
            && host.Where(one => one.AddressFamily != source.AddressFamily).ToList() is [_, ..] others
            && others.TrueForAll(peer.Contains));
    }

    /// <summary>The addresses of a URL's host; none for an invalid URL, an unknown name or a socket file.</summary>
    public static async Task<IPAddress[]> ResolveAsync(string text, CancellationToken cancellationToken)
    {
        try
        {
            return !NodeUrl.TryParse(text, out var url) || url.IsUnix
                ? []
                : await NameLookups.Dialer.ResolveAsync(url.Host, cancellationToken);
        }
        catch (DialException)
        {
            return [];
        }
    }

    private static IPAddress Unmap(IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
}
