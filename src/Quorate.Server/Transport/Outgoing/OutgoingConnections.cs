using Quorate.Node;

namespace Quorate.Server;

/// <summary>
/// Opens this node's HTTP and gRPC connections to the client URLs of other nodes (http, https, unix or unixs).
/// </summary>
/// <param name="tls">The node's certificates and trusted CAs; null if it can only use plaintext.</param>
/// <param name="prefersIPv4">Whether the peer transport does, so that all calls have the same source address.</param>
internal sealed class OutgoingConnections(NodeTls? tls, bool prefersIPv4 = false)
{
    private readonly Dialer _dialer = prefersIPv4 ? NameLookups.IPv4Dialer : NameLookups.Dialer;

    /// <summary>Whether <see cref="Open"/> accepts a client URL.</summary>
    public static bool IsValid(string url) => Parse(url) is not null;

    /// <summary>Creates a connection, which connects on first use. Returns null if the URL is invalid.</summary>
    /// <param name="url">A client URL. It may name a proxy, with a path and a default port.</param>
    /// <param name="timeout">The timeout of each HTTP request.</param>
    /// <param name="responseBytesMax">The maximum size of a buffered HTTP response.</param>
    public NodeConnection? Open(string url, TimeSpan timeout, int responseBytesMax = int.MaxValue) =>
        Parse(url) is var (target, root) && (tls is not null || !target.IsTls)
            ? new NodeConnection(target, root, tls, _dialer, timeout, responseBytesMax)
            : null;

    /// <summary>
    /// Picks one of a member's client URLs: one with TLS if this node has a certificate, and TCP before a socket file,
    /// which may be on another machine. Returns null if none is valid.
    /// </summary>
    public string? Choose(IEnumerable<string> urls)
    {
        var hasTls = tls is not null && (tls.Client.Options.HasCertificate || tls.Peer.Options.HasCertificate);
        return urls.Where(IsValid).MinBy(url => (!NodeUrl.UsesTcp(url), NodeUrl.UsesTls(url) != hasTls));
    }

    // Returns the address to connect to and the base URL for requests, or null if the URL is invalid.
    private static (NodeUrl Target, string Root)? Parse(string url)
    {
        if (NodeUrl.TryParse(url, out var parsed) && parsed.IsUnix)
        {
            return (parsed, $"{new NodeUrl("localhost", parsed.IsTls ? 443 : 80) { IsTls = parsed.IsTls }}");
        }

        return NodeUrl.ToRequestUrl(url.TrimEnd('/')) is { } root && new Uri(root) is var uri
            ? (new NodeUrl(uri.IdnHost, uri.Port) { IsTls = NodeUrl.UsesTls(root) }, root)
            : null;
    }
}
