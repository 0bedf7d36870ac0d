using System.Net;

namespace Quorate.Server;

/// <summary>What the log, status and metrics report about insecure listeners and certificates.</summary>
internal sealed class SecurityStatus(ServerOptions options, NodeTls tls, Func<bool> isAuthEnabled)
{
    private readonly ListenUrl[] _clientUrls = BeyondLoopback(options.ListenClientUrls);
    private readonly ListenUrl[] _peerUrls = BeyondLoopback(options.ListenPeerUrls);

    /// <summary>The node's certificates and handshake failures.</summary>
    public NodeTls Tls => tls;

    /// <summary>Whether other hosts can reach the client port.</summary>
    public bool HasRemoteClients => _clientUrls.Length > 0;

    /// <summary>
    /// A warning if other hosts can connect without TLS or without authentication; otherwise null. Metrics URLs do not
    /// count, because they serve no data.
    /// </summary>
    public string? Exposure
    {
        get
        {
            string[] gaps =
            [
                .. Gaps("clients", _clientUrls, options.ClientTls, isAuthEnabled()),
                .. Gaps("peers", _peerUrls, options.PeerTls, hasUsers: false),
            ];
            return gaps.Length == 0
                ? null
                : $"This node is reachable from other hosts and accepts {string.Join(", and ", gaps)}. To secure it, "
                    + "see docs/operations/secure.md.";
        }
    }

    /// <summary>A warning if a client certificate would be accepted on the peer port.</summary>
    public string? SharedCa => _peerUrls.Length > 0 && isAuthEnabled() && tls.AcceptsClientsAsPeers
        ? "Clients and peers share a CA, so a client certificate can bypass permissions on the peer port. Set "
            + "--peer-cert-allowed-cn to the common names of all members, or use a separate CA for peers."
        : null;

    private static ListenUrl[] BeyondLoopback(IEnumerable<string> urls) =>
    [
        .. urls.Select(static text => ListenUrl.Parse(text, out var url) is null ? url : (ListenUrl?)null)
            .OfType<ListenUrl>()
            .Where(static url => url.Resolve().Any(static endPoint => !IPAddress.IsLoopback(endPoint.Address))),
    ];

    private static IEnumerable<string> Gaps(string who, ListenUrl[] urls, TlsOptions tls, bool hasUsers) =>
        from url in urls
        let lacks = (url.IsTls, hasUsers || (url.IsTls && tls.RequiresCertificate)) switch
        {
            (false, false) => "TLS or authentication",
            (false, true) => "TLS",
            (true, false) => "authentication",
            _ => null,
        }
        where lacks is not null
        group url by lacks into same
        select $"{who} without {same.Key} ({string.Join(", ", same)})";
}
