using Microsoft.Extensions.Logging;

namespace Quorate.Server;

/// <summary>Log messages about TLS and insecure listeners. Event ids 2200 to 2219, never reused.</summary>
internal static partial class TlsLog
{
    [LoggerMessage(2200, LogLevel.Warning, "TLS handshake with {Role} {Remote} failed: {Cause}.")]
    public static partial void HandshakeFailed(this ILogger logger, string role, string remote, string cause);

    [LoggerMessage(2201, LogLevel.Warning, "{Count} more {Role} TLS handshakes failed and were not logged.")]
    public static partial void HandshakeFailuresOmitted(this ILogger logger, long count, string role);

    [LoggerMessage(2202, LogLevel.Information, "Reloaded {Files}.")]
    public static partial void TlsFilesReloaded(this ILogger logger, string files);

    [LoggerMessage(2203, LogLevel.Warning, "Cannot reload TLS files; the previous version stays in use. {Cause}")]
    public static partial void TlsReloadFailed(this ILogger logger, string cause);

    [LoggerMessage(2204, LogLevel.Warning, "{Warning}")]
    public static partial void CertificateNeedsAttention(this ILogger logger, string warning);

    [LoggerMessage(2205, LogLevel.Information, "Generated a self-signed {Role} certificate, valid until {NotAfter}.")]
    public static partial void CertificateGenerated(this ILogger logger, string role, string notAfter);

    [LoggerMessage(2206, LogLevel.Warning, "{Flag} is ignored because {Reason}.")]
    public static partial void TlsFlagIgnored(this ILogger logger, string flag, string reason);

    [LoggerMessage(2207, LogLevel.Warning, "{Warning}")]
    public static partial void InsecureListener(this ILogger logger, string warning);

    [LoggerMessage(2208, LogLevel.Warning, "{Flag} has a revocation list from {Issuer}, which is not a CA in {CaFlag}. "
        + "Unless that is an intermediate CA or another spelling of a trusted one, this may be the wrong file.")]
    public static partial void ForeignRevocationList(this ILogger logger, string flag, string issuer, string caFlag);

    [LoggerMessage(2209, LogLevel.Error, "{Flag} {Path} cannot be used for TLS: {Cause}. Replace the file.")]
    public static partial void UnusableCertificate(this ILogger logger, string flag, string path, string cause);
}
