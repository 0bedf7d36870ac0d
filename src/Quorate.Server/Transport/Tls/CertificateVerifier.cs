using System.Net;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using static Shared.TlsText;

namespace Quorate.Server;

/// <summary>
/// Verifies the other side's certificate against the CAs, CRLs and allowed names that are configured for either client
/// or peer connections. Each check returns null if the certificate passes.
/// </summary>
internal sealed class CertificateVerifier
{
    private readonly TlsRole _role;
    private readonly TlsOptions _options;
    private readonly ILogger _logger;
    private readonly TimeProvider _time;
    private readonly Reloading<RevocationList[]>? _lists;
    private volatile VerifiedChains? _verified;

    /// <summary>Loads the CA bundle and the CRLs.</summary>
    /// <exception cref="IOException">A file is missing or invalid.</exception>
    public CertificateVerifier(TlsRole role, TlsOptions options, ILogger logger, TimeProvider time)
    {
        (_role, _options, _logger, _time) = (role, options, logger, time);
        Authorities = options.IsSelfSigned
            ? null
            : Load(role.CaFlag, options.TrustedCaFile, CertificateFiles.LoadCertificates);
        _lists = Load(role.CrlFlag, options.CrlFile, RevocationList.Load);
        LogForeignLists();
    }

    /// <summary>The trusted CAs; null for those of the system.</summary>
    public Reloading<X509Certificate2Collection>? Authorities { get; }

    /// <summary>Matches a peer's address with the DNS names in its certificate.</summary>
    public PeerNames Names { get; set; } = PeerNames.OfSystem;

    /// <summary>Reloads the files that have changed.</summary>
    public void Refresh()
    {
        Authorities?.Get();
        _lists?.Get();
    }

    /// <summary>Checks the certificate of an incoming connection, apart from its source address.</summary>
    /// <param name="certificate">The certificate; null if there is none.</param>
    /// <param name="usages">The extended key usages that it must allow.</param>
    public TlsFailure? CheckClient(PresentedCertificate? certificate, string[] usages)
    {
        if (certificate is null)
        {
            var flag = _options.ClientCertAuth ? _role.CertAuthFlag : _role.CaFlag;
            return new(TlsFailure.NoCertificate, $"no client certificate was presented, and {flag} requires one");
        }

        // "client certificate authentication failed" is etcd's error text. Keep it, because operators search for it.
        return CheckChain(certificate, usages) ?? (CheckAllowed(certificate) is { } failure
            ? failure with { Message = $"client certificate authentication failed: {failure.Message}" }
            : null);
    }

    /// <summary>Checks the certificate of an incoming connection, and for a peer also its source address.</summary>
    public async ValueTask<TlsFailure?> CheckClientAsync(
        PresentedCertificate? certificate, EndPoint? remote, string[] usages, CancellationToken cancellationToken) =>
        CheckClient(certificate, usages)
        ?? (FindUnlistedAddress(certificate!, remote) is { } from
            && await Names.CheckAsync(certificate!.DnsNames, from, cancellationToken) is (false, var error)
                ? new(
                    TlsFailure.NameMismatch,
                    $"{Name(certificate.Leaf)} has no SAN for the address {from} ({certificate.SansText}); add one, or "
                    + "use --peer-skip-client-san-verification" + (error is null ? "" : $", or repair DNS ({error})"))
                : null);

    /// <summary>
    /// Returns a peer's source address if its certificate does not list that address, so that a DNS check is needed;
    /// otherwise null. As in etcd, a peer whose certificate has no SANs may connect from anywhere.
    /// </summary>
    public IPAddress? FindUnlistedAddress(PresentedCertificate certificate, EndPoint? remote) =>
        _role == TlsRole.Peer && !_options.SkipClientSanVerification && certificate.HasSans
        && remote is IPEndPoint source && PresentedCertificate.Normalize(source.Address) is var address
        && !certificate.Addresses.Contains(address)
            ? address
            : null;

    /// <summary>Checks the certificate of a host that this node has connected to.</summary>
    public TlsFailure? CheckServer(PresentedCertificate certificate, string host, bool checkAllowed) =>
        CheckChain(certificate, [CertificateRules.ServerAuth])
        ?? (!certificate.IsFor(host)
            ? new(TlsFailure.NameMismatch, $"{Name(certificate.Leaf)} has no SAN for {Quote(host)} "
                + $"({certificate.SansText})")
            : checkAllowed ? CheckAllowed(certificate) : null);

    /// <summary>Checks all certificates that the other side has sent against the CRLs, and nothing else.</summary>
    public TlsFailure? CheckRevocation(PresentedCertificate certificate) =>
        certificate.Intermediates.Prepend(certificate.Leaf).Select(FindRevocation).OfType<CertificateError>()
            .Select(static error => new TlsFailure(TlsFailure.Revoked, error.Message)).FirstOrDefault();

    private Reloading<T>? Load<T>(string flag, string? path, Func<TlsFile, T> load) =>
        string.IsNullOrEmpty(path) ? null : new(files => load(files[0]), (flag, path))
        {
            OnFailed = _logger.TlsReloadFailed,
            OnReloaded = files =>
            {
                _logger.TlsFilesReloaded(files);
                LogForeignLists();
            },
        };

    private void LogForeignLists()
    {
        foreach (var list in (_lists?.Value ?? []).Where(list => Authorities?.Value.Any(list.IsFrom) == false))
        {
            _logger.ForeignRevocationList(_role.CrlFlag, Quote(list.Issuer), _role.CaFlag);
        }
    }

    private CertificateError? FindRevocation(X509Certificate2 one) =>
        _lists?.Value.Any(list => list.Revokes(one, Authorities?.Value ?? [])) == true
            ? new(CertificateProblem.Revoked, one, $"(serial {one.SerialNumber}) is revoked by {_role.CrlFlag}")
            : null;

    private TlsFailure? CheckChain(PresentedCertificate certificate, string[] usages)
    {
        var now = _time.GetUtcNow();

        // Results are not remembered for the system's CAs, which can change without notice.
        if (Authorities?.Value is not { } authorities)
        {
            return Verify(certificate, authorities: null, usages, now);
        }

        var (verified, lists) = (_verified, _lists?.Value);
        if (verified is null || !verified.IsFor(authorities, lists))
        {
            _verified = verified = new VerifiedChains(authorities, lists);
        }

        var key = VerifiedChains.KeyOf(certificate, usages);
        if (verified.TryGet(key, now, out var failure))
        {
            return failure;
        }

        // These failures are routine: every client's certificate is also checked for being a node's.
        failure = Verify(certificate, authorities, usages, now);
        if (failure is null or { Reason: TlsFailure.UnknownCa or TlsFailure.KeyUsage })
        {
            verified.Add(key, certificate, now, failure);
        }

        return failure;
    }

    private TlsFailure? Verify(
        PresentedCertificate certificate, X509Certificate2Collection? authorities, string[] usages, DateTimeOffset now)
    {
        var chains = new ChainVerifier(authorities, usages, now)
        {
            CheckRevocation = FindRevocation,
        };
        var error = chains.Verify(certificate);
        return error?.Problem switch
        {
            null => CheckRevocation(certificate),
            CertificateProblem.UnknownAuthority => UnknownAuthority(certificate),
            CertificateProblem.Expired => new(TlsFailure.Expired, error.Message),
            CertificateProblem.NotYetValid => new(TlsFailure.NotYetValid, error.Message),
            CertificateProblem.Revoked => new(TlsFailure.Revoked, error.Message),
            CertificateProblem.KeyUsage => new(TlsFailure.KeyUsage, error.Message),
            _ => new(TlsFailure.BadCertificate, error.Message),
        };
    }

    private TlsFailure UnknownAuthority(PresentedCertificate certificate) => new(
        TlsFailure.UnknownCa,
        $"{Name(certificate.Leaf)} is signed by an unknown CA: its issuer {Quote(certificate.Leaf.Issuer)} does not "
        + (Authorities is null ? $"chain to the system's CAs; set {_role.CaFlag}" : $"chain to {_role.CaFlag}"));

    private TlsFailure? CheckAllowed(PresentedCertificate certificate) =>
        _options.AllowedCommonNames is { Count: > 0 } names && !names.Contains(certificate.CommonName ?? "")
            ? new(TlsFailure.NotAllowed, $"the common name (CN) {Quote(certificate.CommonName ?? "")} is not allowed "
                + $"by {_role.CommonNameFlag}")
        : _options.AllowedHostnames is { Count: > 0 } hosts && !hosts.Any(certificate.IsFor)
            ? new(TlsFailure.NotAllowed, $"{Name(certificate.Leaf)} is not allowed by {_role.HostnameFlag} "
                + $"({certificate.SansText})")
        : null;
}
