using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Shared;

namespace Quorate.Cli.S3;

/// <summary>A PEM file with the CAs to trust, and the setting that names it.</summary>
internal sealed record CaBundle(string Setting, string Path);

/// <summary>Verifies the certificate of S3 or a credential service, and explains a rejection.</summary>
/// <param name="server">The server's name in errors.</param>
/// <param name="bundle">The CAs to trust besides the system's. It is read for each connection.</param>
/// <param name="time">The clock for validity periods.</param>
internal sealed class CertificateCheck(string server, CaBundle? bundle, TimeProvider time)
{
    public void ApplyTo(SslClientAuthenticationOptions options)
    {
        options.RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
            Accept(certificate as X509Certificate2, chain, errors);

        // A resumed session may lack the intermediate certificates.
        options.AllowTlsResume &= bundle is null;
    }

    // Throws if it knows the reason for a rejection, because the error of a callback that returns false has none.
    private bool Accept(X509Certificate2? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (errors == SslPolicyErrors.None)
        {
            return true;
        }

        if (certificate is null || chain is null)
        {
            throw new AwsException($"{server} sent no certificate");
        }

        var presented = new PresentedCertificate(certificate, chain.ChainPolicy.ExtraStore);
        var verifier = new ChainVerifier(LoadBundle(), [CertificateRules.ServerAuth], time.GetUtcNow());
        if (verifier.Verify(presented) is { } error)
        {
            throw new AwsException($"{server}: its {error.Message}{AdviceFor(error.Problem)}");
        }

        if (errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch))
        {
            throw new AwsException(
                $"{server}: its certificate is not valid for that host: {presented.SansText}; check AWS_ENDPOINT_URL");
        }

        // Without a bundle, the system's rejection stands.
        return bundle is not null;
    }

    private string AdviceFor(CertificateProblem problem) => (problem, bundle) switch
    {
        (not CertificateProblem.UnknownAuthority, _) => "",
        (_, null) => "; for a private CA, set AWS_CA_BUNDLE to a PEM file with the CA's certificate",
        _ => $"; add that CA's certificate to {bundle.Path}, which {bundle.Setting} names",
    };

    private X509Certificate2Collection? LoadBundle()
    {
        try
        {
            return bundle is null ? null : CertificateFiles.LoadCertificates(TlsFile.Read(bundle.Setting, bundle.Path));
        }
        catch (IOException fault)
        {
            throw new AwsException(fault.Message.TrimEnd('.'));
        }
    }
}
