using System.Net;
using System.Net.Security;
using Microsoft.Extensions.Logging;

namespace Quorate.Server;

/// <summary>
/// The certificates and settings of one <see cref="TlsRole"/>, and the handshakes that use them. The methods may be
/// called on any thread: handshakes run on the <see cref="HandshakeThreads"/> and complete on the thread pool.
/// </summary>
/// <remarks>
/// A successful handshake takes ownership of the stream. After a failure, the caller still has to dispose it.
/// </remarks>
internal sealed class TlsContext
{
    private readonly TlsOptions _options;
    private readonly TimeProvider _time;
    private readonly CipherSuitesPolicy? _suites;
    private readonly Reloading<SslStreamCertificateContext>? _certificate;
    private readonly Reloading<SslStreamCertificateContext>? _clientCertificate;
    private readonly SslStreamCertificateContext? _selfSigned;
    private readonly EvictingLimit _accepted;
    private readonly EvictingLimit _started;

    /// <summary>
    /// Loads the certificate files that the validated options name. A context without files can still make outgoing
    /// connections.
    /// </summary>
    /// <exception cref="IOException">A file is missing or invalid. The message names it and its flag.</exception>
    public TlsContext(
        TlsRole role, TlsOptions options, ILogger logger, TimeProvider time, SelfSignedCertificate? selfSigned = null,
        HandshakeLimits? limits = null)
    {
        (Role, _options, _time, Limits) = (role, options, time, limits ?? new HandshakeLimits());
        (_accepted, _started) = (new(Limits.AcceptedMax), new(Limits.StartedMax));
        _suites = TlsProtocols.Policy(options);
        _certificate = Load(role.CertFlag, options.CertFile, role.KeyFlag, options.KeyFile, _suites);

        // Load the client certificate without checking it against the cipher suites. They restrict only the key type of
        // a server certificate.
        _clientCertificate =
            Load(role.ClientCertFlag, options.ClientCertFile, role.ClientKeyFlag, options.ClientKeyFile, suites: null);
        Verifier = new CertificateVerifier(role, options, logger, time);
        Failures = new HandshakeFailures(role, logger, time);
        _selfSigned = options.IsSelfSigned
            ? (selfSigned ?? new(null, [])).Open(role, options.SelfSignedCertValidityYears, time.GetUtcNow(), logger)
            : null;

        Reloading<SslStreamCertificateContext>? Load(
            string certFlag, string? cert, string keyFlag, string? key, CipherSuitesPolicy? suites)
        {
            if (string.IsNullOrEmpty(cert))
            {
                return null;
            }

            var pair = new Reloading<SslStreamCertificateContext>(
                static files => CertificateFiles.LoadKeyPair(files[0], files[1]), (certFlag, cert), (keyFlag, key!))
            {
                Test = loaded => HandshakeProbe.Run(loaded, TlsProtocols.Versions(options), suites),
                OnReloaded = logger.TlsFilesReloaded,
                OnFailed = logger.TlsReloadFailed,
            };

            // An unusable certificate is only logged and does not stop startup. The node's other ports still work, and
            // reloading a good certificate repairs this port.
            if (pair.Test(pair.Value) is { } problem)
            {
                logger.UnusableCertificate(certFlag, cert, problem);
            }

            return pair;
        }
    }

    /// <summary>Validates the other side's certificate, which may be null. Returns null to accept it.</summary>
    public delegate ValueTask<TlsFailure?> Check(
        PresentedCertificate? certificate, CancellationToken cancellationToken);

    public TlsRole Role { get; }

    public TlsOptions Options => _options;

    public HandshakeLimits Limits { get; }

    public CertificateVerifier Verifier { get; }

    public HandshakeFailures Failures { get; }

    /// <summary>The certificates that this node has seen at the peer URLs that it dials.</summary>
    public MemberCertificates Members { get; } = new();

    /// <summary>The number of incoming handshakes that have begun and not finished.</summary>
    public int StartedHandshakes => _started.Count;

    /// <summary>The certificate for outgoing connections; null if there is none.</summary>
    public SslStreamCertificateContext? ClientCertificate => _clientCertificate?.Value ?? ServerCertificate;

    /// <summary>
    /// When each certificate file expires. A chain expires with its first certificate to expire, and a CA bundle with
    /// its last.
    /// </summary>
    public IEnumerable<CertificateExpiry> Expiries
    {
        get
        {
            (string Flag, SslStreamCertificateContext? Chain)[] own =
            [
                (Role.AutoFlag, _selfSigned), (Role.CertFlag, _certificate?.Value),
                (Role.ClientCertFlag, _clientCertificate?.Value),
            ];
            foreach (var (flag, chain) in own.Where(static file => file.Chain is not null))
            {
                var all = chain!.IntermediateCertificates.Prepend(chain.TargetCertificate);
                yield return CertificateExpiry.Of(flag, all.MinBy(static one => one.NotAfter)!);
            }

            if (Verifier.Authorities?.Value.MaxBy(static one => one.NotAfter) is { } authority)
            {
                yield return CertificateExpiry.Of(Role.CaFlag, authority);
            }
        }
    }

    private SslStreamCertificateContext? ServerCertificate => _certificate?.Value ?? _selfSigned;

    /// <summary>Reloads the files that have changed. Each handshake does this first.</summary>
    public void Refresh()
    {
        _certificate?.Get();
        _clientCertificate?.Get();
        Verifier.Refresh();
    }

    /// <summary>Performs the server's side of a handshake, and verifies the client if the options require it.</summary>
    /// <exception cref="IOException">
    /// A <see cref="TlsException"/>, which has been logged, or the client left without sending anything.
    /// </exception>
    public Task<SslStream> AcceptAsync(Stream stream, EndPoint? remote, CancellationToken cancellationToken) =>
        AcceptAsync(
            stream, remote, protocols: null,
            _options.RequiresCertificate
                ? (client, token) => Verifier.CheckClientAsync(client, remote, [CertificateRules.ClientAuth], token)
                : null,
            cancellationToken);

    /// <summary>
    /// Performs the server's side of a handshake. Requests a client certificate if <paramref name="check"/> is not
    /// null.
    /// </summary>
    /// <exception cref="IOException">
    /// A <see cref="TlsException"/>, which has been logged, or the client left without sending anything.
    /// </exception>
    public async Task<SslStream> AcceptAsync(
        Stream stream, EndPoint? remote, List<SslApplicationProtocol>? protocols, Check? check,
        CancellationToken cancellationToken)
    {
        var address = (remote as IPEndPoint)?.Address ?? IPAddress.Loopback;
        using var handshake = new Handshake(stream, address, Role, Limits.Timeout, _time, cancellationToken);
        try
        {
            // Accepted connections and started handshakes have separate limits, because a connection costs little more
            // than its socket until its handshake starts.
            handshake.Join(_accepted);
            await handshake.WaitForHelloAsync();
            await handshake.StartAsync();
            handshake.ThrowIfAbandoned();
            handshake.Join(_started);
            Refresh();
            var options = new SslServerAuthenticationOptions
            {
                ServerCertificateContext = ServerCertificate,
                ClientCertificateRequired = check is not null,
                ApplicationProtocols = protocols,
                EnabledSslProtocols = TlsProtocols.Versions(_options),
                CipherSuitesPolicy = _suites,
                CertificateChainPolicy = ChainVerifier.OfflinePolicy(),
                RemoteCertificateValidationCallback = handshake.Capture,
                AllowRenegotiation = false,

                // Disable session resumption if clients are verified: a resumed session lacks the client's certificate
                // chain, which verification needs.
                AllowTlsResume = check is null,
            };
            return await handshake.RunAsync((tls, token) => tls.AuthenticateAsServerAsync(options, token), check);
        }
        catch (Exception fault) when (handshake.Diagnose(fault) is { } failure)
        {
            await Handshake.LeaveThreadAsync();
            if (!handshake.HasReceived)
            {
                throw new EndOfStreamException("The client sent nothing.");
            }

            Failures.Add(failure, remote);
            throw new TlsException(failure);
        }
    }

    /// <summary>Performs the client's side of a handshake, and verifies the server unless auto TLS is on.</summary>
    /// <param name="stream">The connection.</param>
    /// <param name="host">The name or address that the server's certificate must have.</param>
    /// <param name="cancellationToken">Cancels the handshake.</param>
    /// <exception cref="TlsException">The handshake failed, which has been logged.</exception>
    public Task<SslStream> ConnectAsync(Stream stream, string host, CancellationToken cancellationToken)
    {
        return ConnectAsync(
            stream, host, protocols: null, () => ClientCertificate,
            server => _options.IsSelfSigned ? null : CheckMember(server), cancellationToken);

        TlsFailure? CheckMember(PresentedCertificate server)
        {
            var failure = Verifier.CheckServer(server, host, checkAllowed: true);
            if (failure is null)
            {
                Members.Add(server);
            }

            return failure;
        }
    }

    /// <summary>
    /// Performs the client's side of a handshake. Presents <paramref name="certificate"/>, and validates the server's
    /// certificate with <paramref name="check"/>.
    /// </summary>
    /// <exception cref="TlsException">The handshake failed, which has been logged.</exception>
    public async Task<SslStream> ConnectAsync(
        Stream stream, string host, List<SslApplicationProtocol>? protocols,
        Func<SslStreamCertificateContext?> certificate, Func<PresentedCertificate, TlsFailure?> check,
        CancellationToken cancellationToken)
    {
        // Handshakes are scheduled round-robin by remote address. Outgoing handshakes all use the placeholder
        // IPAddress.None, which keeps them separate from every incoming connection.
        using var handshake = new Handshake(stream, IPAddress.None, Role, Limits.Timeout, _time, cancellationToken);
        try
        {
            await handshake.StartAsync();
            Refresh();
            var options = new SslClientAuthenticationOptions
            {
                TargetHost = host,
                ClientCertificateContext = certificate(),
                ApplicationProtocols = protocols,
                EnabledSslProtocols = TlsProtocols.Versions(_options),
                CipherSuitesPolicy = _suites,
                CertificateChainPolicy = ChainVerifier.OfflinePolicy(),
                RemoteCertificateValidationCallback = handshake.Capture,
                AllowRenegotiation = false,
                AllowTlsResume = false,
            };
            return await handshake.RunAsync(
                (tls, token) => tls.AuthenticateAsClientAsync(options, token),
                (server, _) => new(
                    server is null ? new(TlsFailure.NoCertificate, "the server has no certificate") : check(server)));
        }
        catch (Exception fault) when (handshake.Diagnose(fault) is { } failure)
        {
            await Handshake.LeaveThreadAsync();
            Failures.Add(failure, host);
            throw new TlsException(failure);
        }
    }
}

/// <summary>The limits on the handshakes of one <see cref="TlsContext"/>.</summary>
internal sealed record HandshakeLimits
{
    /// <summary>How long a handshake may take, including the wait for its first byte.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The maximum number of incoming connections whose handshake is in progress or has not begun.</summary>
    public int AcceptedMax { get; init; } = 8192;

    /// <summary>
    /// The limit on incoming handshakes in progress. It is separate from the limit on accepted connections, because a
    /// handshake's TLS state takes far more memory than a socket.
    /// </summary>
    public int StartedMax { get; init; } = 512;
}
