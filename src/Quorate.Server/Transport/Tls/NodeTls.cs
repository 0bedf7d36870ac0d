using System.Net;
using System.Net.Security;
using Microsoft.Extensions.Logging;
using Quorate.Node;

namespace Quorate.Server;

/// <summary>
/// The client and peer TLS of a node. The client port needs both, because members use it too, to join a cluster and to
/// forward calls, and they identify themselves with their peer certificates.
/// </summary>
internal sealed class NodeTls : IDisposable
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromDays(1);
    private static readonly string[] ClientUsage = [CertificateRules.ClientAuth];
    private static readonly string[] NodeUsages = [CertificateRules.ClientAuth, CertificateRules.ServerAuth];

    private static readonly List<SslApplicationProtocol> HttpVersions =
        [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11];

    private static readonly List<SslApplicationProtocol> Http1First =
        [SslApplicationProtocol.Http11, SslApplicationProtocol.Http2];

    private readonly ILogger _logger;
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private readonly Lock _checking = new();
    private Dictionary<string, DateTimeOffset> _warnedAt = [];

    /// <summary>Starts checking the client and peer certificate files periodically for changes and expiry.</summary>
    public NodeTls(TlsContext client, TlsContext peer, ILogger logger, TimeProvider time)
    {
        (Client, Peer, _logger, _time) = (client, peer, logger, time);
        CheckFiles();
        _timer = time.CreateTimer(_ => CheckFiles(), null, CheckInterval, CheckInterval);
    }

    /// <summary>The context of the client and metrics listeners.</summary>
    public TlsContext Client { get; }

    /// <summary>The context of the peer transport, for both directions.</summary>
    public TlsContext Peer { get; }

    /// <summary>Whether the client port asks for a certificate, which may be optional.</summary>
    public bool RequestsCertificates => Client.Options.RequiresCertificate || Peer.Options.RequiresCertificate;

    /// <summary>
    /// Whether client certificates also work on the peer port: both ports trust the same CA, and no allowlist restricts
    /// the names of peers.
    /// </summary>
    public bool AcceptsClientsAsPeers => Peer.Options is { AllowedCommonNames.Count: 0, AllowedHostnames.Count: 0 }
        && Client.Verifier.Authorities?.Value is { } clients && Peer.Verifier.Authorities?.Value is { } peers
        && clients.Any(one => peers.Any(other => CertificateRules.AreSame(one, other)));

    /// <summary>When each certificate file expires.</summary>
    public IEnumerable<CertificateExpiry> Expiries => Client.Expiries.Concat(Peer.Expiries);

    /// <summary>A warning for each certificate that is not valid or expires soon.</summary>
    public IEnumerable<string> ExpiryWarnings =>
        Expiries.Select(expiry => expiry.Warning(_time.GetUtcNow())).OfType<string>();

    /// <summary>
    /// Loads the certificate files that the validated options name, and generates those for auto TLS.
    /// </summary>
    /// <exception cref="IOException">A file is missing or invalid. The message names it and its flag.</exception>
    public static NodeTls Open(ServerOptions options, MemberOptions settings, ILogger logger, TimeProvider time)
    {
        return new NodeTls(
            Load(TlsRole.Client, options.ClientTls, [.. options.ListenClientUrls, .. options.ListenMetricsUrls],
                settings.AdvertiseClientUrls),
            Load(TlsRole.Peer, options.PeerTls, options.ListenPeerUrls, settings.AdvertisePeerUrls),
            logger,
            time);

        TlsContext Load(TlsRole role, TlsOptions tls, IReadOnlyList<string> listen, IReadOnlyList<string> advertised)
        {
            LogIgnoredFlags(role, tls, listen, logger);
            var directory = settings.InMemory ? null : Path.Join(settings.DataDirectory, "fixtures", role.Name);
            var hosts = listen.Concat(advertised)
                .Select(static text => NodeUrl.TryParse(text, out var url) ? url.Host : null).OfType<string>();
            return new TlsContext(role, tls, logger, time, new SelfSignedCertificate(directory, [.. hosts]));
        }
    }

    /// <summary>
    /// Performs the TLS handshake on the client port. Returns the stream and the client's verified identity, if any.
    /// </summary>
    /// <exception cref="IOException">It failed, which has been logged. The caller disposes the stream.</exception>
    public Task<(SslStream Stream, VerifiedCertificate? Certificate)> AcceptClientAsync(
        Stream stream, EndPoint? remote, CancellationToken cancellationToken) =>
        AcceptClientAsync(stream, remote, prefersHttp1: false, cancellationToken);

    /// <summary>Performs the client port's handshake, optionally preferring HTTP/1.1 to HTTP/2.</summary>
    public async Task<(SslStream Stream, VerifiedCertificate? Certificate)> AcceptClientAsync(
        Stream stream, EndPoint? remote, bool prefersHttp1, CancellationToken cancellationToken)
    {
        VerifiedCertificate? verified = null;
        var tls = await Client.AcceptAsync(
            stream, remote, prefersHttp1 ? Http1First : HttpVersions, RequestsCertificates ? CheckAsync : null,
            cancellationToken);
        return (tls, verified);

        async ValueTask<TlsFailure?> CheckAsync(PresentedCertificate? certificate, CancellationToken token)
        {
            (verified, var failure) = await IdentifyAsync(certificate, remote, token);
            return failure;
        }
    }

    /// <summary>Applies the client port's rules to a certificate. A failure rejects the client.</summary>
    public async Task<(VerifiedCertificate? Verified, TlsFailure? Failure)> IdentifyAsync(
        PresentedCertificate? certificate, EndPoint? remote, CancellationToken cancellationToken)
    {
        var isRequired = Client.Options.RequiresCertificate;
        var failure = isRequired ? Client.Verifier.CheckClient(certificate, ClientUsage) : null;
        if (certificate is null)
        {
            return (null, failure);
        }

        var isClient = isRequired && failure is null;
        var user = isClient && Client.Options.ClientCertAuth ? certificate.CommonName : null;
        var asClient = new VerifiedCertificate(user, IsPeer: false);
        if (!IsNodeCertificate(certificate))
        {
            return (isClient ? asClient : null, failure);
        }

        var asPeer = asClient with
        {
            IsPeer = true,
            IsMember = IsMemberCertificate(certificate),
            PeerName = certificate.CommonName,
        };
        if (Peer.Verifier.FindUnlistedAddress(certificate, remote) is not { } address)
        {
            return (asPeer, null);
        }

        var (names, dns) = (certificate.DnsNames, Peer.Verifier.Names);
        if (failure is not null || names.Length == 0)
        {
            return await dns.MatchAsync(names, address, cancellationToken)
                ? (asPeer, null)
                : (isClient ? asClient : null, failure);
        }

        // The caller is already accepted as a client. Deciding whether it is also a peer needs a DNS lookup of the
        // names in its certificate. Defer that lookup until a request depends on the result.
        return (asClient with { PeerLookup = new(() => Task.Run(LookUpAsync, CancellationToken.None)) }, null);

        async Task<VerifiedCertificate> LookUpAsync() =>
            await dns.MatchAsync(names, address, CancellationToken.None) ? asPeer : asClient;
    }

    /// <summary>
    /// Performs a handshake with the client port of another member. The server's certificate may come from the client
    /// CA or from the peer CA. This node presents its peer certificate if peers verify each other, so that it is
    /// recognized as a member, and otherwise the certificate of its own client port.
    /// </summary>
    /// <exception cref="TlsException">It failed, which has been logged. The caller disposes the stream.</exception>
    public Task<SslStream> ConnectToClientPortAsync(
        Stream stream, string host, List<SslApplicationProtocol>? protocols, CancellationToken cancellationToken)
    {
        return Peer.ConnectAsync(stream, host, protocols, Certificate, Check, cancellationToken);

        SslStreamCertificateContext? Certificate()
        {
            Client.Refresh();
            var (first, second) = Peer.Options.RequiresCertificate ? (Peer, Client) : (Client, Peer);
            return first.ClientCertificate ?? second.ClientCertificate;
        }

        TlsFailure? Check(PresentedCertificate server)
        {
            if (Client.Options.IsSelfSigned)
            {
                return null;
            }

            // Trust the system's CAs only if neither client TLS nor peer TLS has its own CA file.
            CertificateVerifier[] both = [Client.Verifier, Peer.Verifier];
            var failures = both.Where(static verifier => verifier.Authorities is not null).DefaultIfEmpty(both[0])
                .Select(verifier => verifier.CheckServer(server, host, checkAllowed: false)).ToList();
            return failures.Contains(null)
                ? both.Select(verifier => verifier.CheckRevocation(server))
                    .FirstOrDefault(static revoked => revoked is not null)
                : failures.Find(static failure => failure!.Reason != TlsFailure.UnknownCa) ?? failures[0];
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _timer.Dispose();

    private static void LogIgnoredFlags(TlsRole role, TlsOptions tls, IReadOnlyList<string> listen, ILogger logger)
    {
        var noCertificates = tls.IsSelfSigned
            ? $"{role.AutoFlag} does not verify certificates"
            : $"client certificates are required only with {role.CaFlag} or {role.CertAuthFlag}";
        (string Flag, bool IsSet)[] checks =
        [
            (role.CaFlag, !string.IsNullOrEmpty(tls.TrustedCaFile)), (role.CertAuthFlag, tls.ClientCertAuth),
            (role.CrlFlag, !string.IsNullOrEmpty(tls.CrlFile)), (role.HostnameFlag, tls.AllowedHostnames.Count > 0),
            (role.CommonNameFlag, tls.AllowedCommonNames.Count > 0),
        ];
        foreach (var (flag, _) in checks.Where(check => check.IsSet && !tls.RequiresCertificate))
        {
            logger.TlsFlagIgnored(flag, noCertificates);
        }

        if (tls is { AutoTls: true, IsSelfSigned: false })
        {
            logger.TlsFlagIgnored(role.AutoFlag, $"{role.CertFlag} is set");
        }

        if (tls.HasCertificate && listen.Count > 0 && !listen.Any(NodeUrl.UsesTls))
        {
            logger.TlsFlagIgnored(
                $"For incoming connections, {(tls.IsSelfSigned ? role.AutoFlag : role.CertFlag)}",
                $"no URL in --listen-{role.Name}-urls starts with https:// or unixs://");
        }
    }

    // Whether a certificate belongs to a node rather than a client. Being signed by the peer CA is not enough, because
    // that CA may issue client certificates too. The certificate must also allow serverAuth, name a host, and not be
    // revoked by the client port's CRL.
    private bool IsNodeCertificate(PresentedCertificate certificate)
    {
        if (!Peer.Options.RequiresCertificate)
        {
            return false;
        }

        Peer.Verifier.Refresh();
        return Peer.Verifier.CheckClient(certificate, NodeUsages) is null && certificate.HasSans
            && Client.Verifier.CheckRevocation(certificate) is null;
    }

    // Whether a certificate belongs to a cluster member, which may act on behalf of users. IsNodeCertificate cannot
    // prove that, because many CAs also give client certificates serverAuth and a SAN. So the certificate must also
    // have passed an allowlist of peer names, or have the subject and SANs of a known member.
    private bool IsMemberCertificate(PresentedCertificate certificate) =>
        Peer.Options.AllowedCommonNames.Count + Peer.Options.AllowedHostnames.Count > 0
        || Peer.Members.Contains(certificate)
        || (Peer.ClientCertificate is { } own
            && MemberCertificates.HaveSameIdentity(certificate, new(own.TargetCertificate, [])));

    // Reloads changed certificate files and logs expiry warnings, on a timer. Handshakes also reload the files, but
    // without the timer, status and metrics would go stale on a node that gets no new connections.
    private void CheckFiles()
    {
        if (!_checking.TryEnter())
        {
            return;
        }

        try
        {
            foreach (var context in (TlsContext[])[Client, Peer])
            {
                context.Refresh();
                context.Failures.Flush();
            }

            var now = _time.GetUtcNow();
            _warnedAt = ExpiryWarnings.ToDictionary(static warning => warning, warning =>
            {
                if (_warnedAt.TryGetValue(warning, out var at) && now - at < WarningInterval)
                {
                    return at;
                }

                _logger.CertificateNeedsAttention(warning);
                return now;
            });
        }
        finally
        {
            _checking.Exit();
        }
    }
}
