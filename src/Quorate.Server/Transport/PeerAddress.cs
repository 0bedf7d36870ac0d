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
        var plain = address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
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
}
