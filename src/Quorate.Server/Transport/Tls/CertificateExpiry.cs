using System.Security.Cryptography.X509Certificates;

namespace Quorate.Server;

/// <summary>The validity period of a certificate file.</summary>
/// <param name="Flag">The flag that names the file.</param>
/// <param name="Subject">The subject of the certificate in the file that determines the period.</param>
/// <param name="NotBefore">The start of the period.</param>
/// <param name="NotAfter">The end of the period.</param>
internal sealed record CertificateExpiry(string Flag, string Subject, DateTimeOffset NotBefore, DateTimeOffset NotAfter)
{
    private static readonly TimeSpan NoticeMax = TimeSpan.FromDays(30);

    /// <summary>Describes a certificate.</summary>
    public static CertificateExpiry Of(string flag, X509Certificate2 certificate) =>
        new(flag, certificate.Subject, certificate.NotBefore, certificate.NotAfter);

    /// <summary>
    /// Returns a warning if the certificate is not yet valid, has expired or expires soon; otherwise null. "Soon" is 30
    /// days or a fifth of its lifetime, whichever is shorter, so that a short-lived certificate is normally renewed
    /// before it causes a warning.
    /// </summary>
    public string? Warning(DateTimeOffset now)
    {
        var notice = TimeSpan.FromTicks(Math.Min(NoticeMax.Ticks, (NotAfter - NotBefore).Ticks / 5));
        var name = $"The certificate {TlsText.Quote(Subject)} ({Flag})";
        var remedy = Flag.EndsWith("auto-tls", StringComparison.Ordinal)
            ? "Restart the node to generate a new one."
            : "Replace the file; no restart is needed.";
        return now < NotBefore ? $"{name} is not valid until {TlsText.Date(NotBefore)}. Check this machine's clock."
            : now > NotAfter ? $"{name} expired at {TlsText.Date(NotAfter)}. {remedy}"
            : NotAfter - now <= notice ? $"{name} expires at {TlsText.Date(NotAfter)}. {remedy}"
            : null;
    }
}
