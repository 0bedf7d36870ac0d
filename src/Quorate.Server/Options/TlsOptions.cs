using System.Security.Authentication;

namespace Quorate.Server;

/// <summary>
/// Configures TLS for clients or for peers. Each option means what the etcd flag of the same name means. Certificates,
/// keys and CA bundles are PEM files, and all files are reloaded when they change.
/// </summary>
public sealed record TlsOptions
{
    /// <summary>Gets the file with this node's certificate, followed by any intermediate certificates.</summary>
    public string? CertFile { get; init; }

    /// <summary>Gets the file with the unencrypted RSA or EC key of <see cref="CertFile"/>.</summary>
    public string? KeyFile { get; init; }

    /// <summary>Gets the certificate for outgoing connections. The default is <see cref="CertFile"/>.</summary>
    public string? ClientCertFile { get; init; }

    /// <summary>Gets the file with the key of <see cref="ClientCertFile"/>.</summary>
    public string? ClientKeyFile { get; init; }

    /// <summary>
    /// Gets the file with the trusted CA certificates. Setting it makes client certificates required. The default is
    /// the system's trust store.
    /// </summary>
    public string? TrustedCaFile { get; init; }

    /// <summary>
    /// Gets a value indicating whether client certificates are required. On the client port, the common name of the
    /// certificate then identifies the user.
    /// </summary>
    public bool ClientCertAuth { get; init; }

    /// <summary>Gets the file with certificate revocation lists, in PEM or DER format.</summary>
    public string? CrlFile { get; init; }

    /// <summary>
    /// Gets the allowed host names and IP addresses. The remote certificate must match one of them. An empty list
    /// allows all.
    /// </summary>
    public IReadOnlyList<string> AllowedHostnames { get; init; } = [];

    /// <summary>
    /// Gets the allowed common names. The remote certificate must have one of them. An empty list allows all.
    /// </summary>
    public IReadOnlyList<string> AllowedCommonNames { get; init; } = [];

    /// <summary>
    /// Gets a value indicating whether a self-signed certificate is generated if there is no <see cref="CertFile"/>.
    /// Connections are then encrypted, but the other side is not verified.
    /// </summary>
    public bool AutoTls { get; init; }

    /// <summary>Gets the lifetime in years of a certificate that <see cref="AutoTls"/> generates.</summary>
    public int SelfSignedCertValidityYears { get; init; } = 1;

    /// <summary>
    /// Gets a value indicating whether a peer may connect from an address that its certificate does not name.
    /// </summary>
    public bool SkipClientSanVerification { get; init; }

    /// <summary>
    /// Gets the allowed TLS 1.2 cipher suites by their IANA names, such as
    /// <c>TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256</c>. Empty selects the system's defaults. Not supported on Windows.
    /// </summary>
    public IReadOnlyList<string> CipherSuites { get; init; } = [];

    /// <summary>Gets the lowest protocol version: TLS 1.2, the default, or TLS 1.3.</summary>
    public SslProtocols MinVersion { get; init; } = SslProtocols.Tls12;

    /// <summary>Gets the highest protocol version: TLS 1.2, or TLS 1.3, the default.</summary>
    public SslProtocols MaxVersion { get; init; } = SslProtocols.Tls13;

    /// <summary>Whether a listener has a certificate to present.</summary>
    internal bool HasCertificate => !string.IsNullOrEmpty(CertFile) || AutoTls;

    /// <summary>Whether the certificate is generated. Certificate files override <see cref="AutoTls"/>.</summary>
    internal bool IsSelfSigned => AutoTls && string.IsNullOrEmpty(CertFile);

    /// <summary>Whether a listener rejects connections without a valid certificate.</summary>
    internal bool RequiresCertificate => !IsSelfSigned && (ClientCertAuth || !string.IsNullOrEmpty(TrustedCaFile));

    /// <summary>Parses etcd's names for protocol versions, <c>TLS1.2</c> and <c>TLS1.3</c>; null for others.</summary>
    internal static SslProtocols? ParseVersion(string text) => text.Trim().ToUpperInvariant() switch
    {
        "TLS1.2" => SslProtocols.Tls12,
        "TLS1.3" => SslProtocols.Tls13,
        _ => null,
    };

    /// <summary>Returns a message for each invalid option. It reads no files.</summary>
    internal IEnumerable<string> Faults(TlsRole role, IEnumerable<string> listenUrls)
    {
        if (string.IsNullOrEmpty(CertFile) != string.IsNullOrEmpty(KeyFile))
        {
            yield return $"{role.CertFlag} and {role.KeyFlag} must be set together";
        }

        if (string.IsNullOrEmpty(ClientCertFile) != string.IsNullOrEmpty(ClientKeyFile))
        {
            yield return $"{role.ClientCertFlag} and {role.ClientKeyFlag} must be set together";
        }

        if (!HasCertificate && listenUrls.FirstOrDefault(Node.NodeUrl.UsesTls) is { } url)
        {
            yield return $"listening on {url} requires {role.CertFlag} and {role.KeyFlag}, or {role.AutoFlag}";
        }

        if (AllowedHostnames.Count > 0 && AllowedCommonNames.Count > 0)
        {
            yield return $"{role.CommonNameFlag} and {role.HostnameFlag} are mutually exclusive";
        }

        foreach (var name in AllowedHostnames.Where(static name => Uri.CheckHostName(name) == UriHostNameType.Unknown))
        {
            yield return $"{role.HostnameFlag}: {TlsText.Quote(name)} is neither a host name nor an IP address";
        }

        if (IsSelfSigned && SelfSignedCertValidityYears is < 1 or > 1000)
        {
            yield return "--self-signed-cert-validity must be between 1 and 1000 years";
        }

        foreach (var fault in TlsProtocols.Faults(this))
        {
            yield return fault;
        }
    }
}
