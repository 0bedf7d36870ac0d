using System.Collections.Frozen;
using System.Net.Security;
using System.Security.Authentication;
using static System.Net.Security.TlsCipherSuite;

namespace Quorate.Server;

/// <summary>Validates protocol versions and cipher suites, and converts them for <see cref="SslStream"/>.</summary>
internal static class TlsProtocols
{
    private static readonly TlsCipherSuite[] Tls13Suites =
        [TLS_AES_128_GCM_SHA256, TLS_AES_256_GCM_SHA384, TLS_CHACHA20_POLY1305_SHA256];

    // The TLS 1.2 cipher suites that Go implements. etcd is written in Go, so its suite lists are valid here too.
    private static readonly TlsCipherSuite[] Tls12Suites =
    [
        TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,
        TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
        TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256, TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
        TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA, TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA,
        TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA, TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA,
        TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256, TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256,
        TLS_RSA_WITH_AES_128_GCM_SHA256, TLS_RSA_WITH_AES_256_GCM_SHA384,
        TLS_RSA_WITH_AES_128_CBC_SHA, TLS_RSA_WITH_AES_256_CBC_SHA, TLS_RSA_WITH_AES_128_CBC_SHA256,
        TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA, TLS_RSA_WITH_3DES_EDE_CBC_SHA,
        TLS_ECDHE_ECDSA_WITH_RC4_128_SHA, TLS_ECDHE_RSA_WITH_RC4_128_SHA, TLS_RSA_WITH_RC4_128_SHA,
    ];

    private static readonly FrozenDictionary<string, TlsCipherSuite> Suites =
        new Dictionary<string, TlsCipherSuite>(
            Tls12Suites.Concat(Tls13Suites).Select(static suite => KeyValuePair.Create(suite.ToString(), suite)))
        {
            ["TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305"] = TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
            ["TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305"] = TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,
        }.ToFrozenDictionary(StringComparer.OrdinalIgnoreCase);

    /// <summary>Returns a message for each invalid version or cipher suite.</summary>
    public static IEnumerable<string> Faults(TlsOptions options)
    {
        if (options is not
            {
                MinVersion: SslProtocols.Tls12 or SslProtocols.Tls13,
                MaxVersion: SslProtocols.Tls12 or SslProtocols.Tls13,
            })
        {
            yield return "--tls-min-version and --tls-max-version must be TLS1.2 or TLS1.3";
        }
        else if (options.MinVersion > options.MaxVersion)
        {
            yield return "--tls-min-version (TLS1.3) is greater than --tls-max-version (TLS1.2)";
        }
        else if (options.MinVersion == SslProtocols.Tls13 && OperatingSystem.IsMacOS())
        {
            yield return "--tls-min-version TLS1.3 is not supported on macOS, where .NET servers use TLS 1.2";
        }

        if (options.CipherSuites.Count == 0)
        {
            yield break;
        }

        if (OperatingSystem.IsWindows())
        {
            yield return "--cipher-suites is not supported on Windows; configure cipher suites in the system's policy";
        }
        else if (options.MinVersion == SslProtocols.Tls13)
        {
            yield return "--cipher-suites cannot be configured when only TLS1.3 is enabled";
        }
        else if (options.CipherSuites.FirstOrDefault(static name => !Suites.ContainsKey(name)) is { } unknown)
        {
            yield return $"--cipher-suites: unexpected TLS cipher suite {TlsText.Quote(unknown)} (example: "
                + $"{Tls12Suites[2]})";
        }
        else if (options.MaxVersion == SslProtocols.Tls12
            && options.CipherSuites.All(static name => Tls13Suites.Contains(Suites[name])))
        {
            yield return "--cipher-suites lists only TLS 1.3 suites, but --tls-max-version is TLS1.2";
        }
    }

    /// <summary>The enabled versions.</summary>
    public static SslProtocols Versions(TlsOptions options) =>
        OperatingSystem.IsMacOS() ? SslProtocols.Tls12 : options.MinVersion | options.MaxVersion;

    /// <summary>The enabled suites, or null for the defaults. As in etcd, the list does not restrict TLS 1.3.</summary>
    public static CipherSuitesPolicy? Policy(TlsOptions options)
    {
        if (options.CipherSuites.Count == 0 || OperatingSystem.IsWindows())
        {
            return null;
        }

        var always = Versions(options).HasFlag(SslProtocols.Tls13) ? Tls13Suites : [];
        return new CipherSuitesPolicy(always.Union(options.CipherSuites.Select(static name => Suites[name])));
    }
}
