using System.Security.Cryptography.X509Certificates;

namespace Shared;

/// <summary>The kinds of <see cref="CertificateError"/>.</summary>
internal enum CertificateProblem
{
    UnknownAuthority,
    Expired,
    NotYetValid,
    Revoked,
    KeyUsage,
    Invalid,
}

/// <summary>Why a certificate is rejected.</summary>
/// <param name="Problem">The kind of error.</param>
/// <param name="Message">A clause that starts with "certificate". Text from the other side is escaped.</param>
internal sealed record CertificateError(CertificateProblem Problem, string Message)
{
    /// <summary>Creates an error whose message is the certificate's name followed by <c>predicate</c>.</summary>
    public CertificateError(CertificateProblem problem, X509Certificate2 certificate, string predicate)
        : this(problem, $"{TlsText.Name(certificate)} {predicate}")
    {
    }
}
