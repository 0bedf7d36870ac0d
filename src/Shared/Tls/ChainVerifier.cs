using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using static Shared.CertificateRules;

namespace Shared;

/// <summary>
/// Verifies a certificate as Go does: it is accepted if any path to any trusted certificate is valid.
/// <see cref="X509Chain"/> checks signatures and constraints, but builds only one path. If that path fails, this class
/// finds the other candidate paths and has <c>X509Chain</c> check each one. Nothing is downloaded.
/// </summary>
/// <param name="trusted">The trust anchors, which need not be roots; null for those of the system.</param>
/// <param name="usages">The extended key usages that the path must allow.</param>
/// <param name="now">The current time.</param>
internal sealed class ChainVerifier(X509Certificate2Collection? trusted, string[] usages, DateTimeOffset now)
{
    // Limits the combined length of all certificate paths tried. The remote side chooses the intermediate certificates,
    // and could otherwise make the search very expensive.
    private const int SearchStepsMax = 100;

    private const X509ChainStatusFlags NoRoot = X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot;

    /// <summary>Checks whether a certificate of a path is revoked.</summary>
    public Func<X509Certificate2, CertificateError?>? CheckRevocation { get; init; }

    /// <summary>Creates a chain policy that has no trusted roots yet and never uses the network.</summary>
    public static X509ChainPolicy OfflinePolicy()
    {
        UserStores.Prepare();
        return new()
        {
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
            TrustMode = X509ChainTrustMode.CustomRootTrust,
        };
    }

    /// <summary>
    /// Returns null if the certificate has a valid chain to a trusted certificate, and otherwise the error. After a
    /// success, reading the certificate's common name and alternative names cannot throw.
    /// </summary>
    public CertificateError? Verify(PresentedCertificate certificate)
    {
        try
        {
            // Read the names now, because .NET decodes them on demand and throws if they are malformed.
            _ = (certificate.CommonName, certificate.HasSans);
            return Build(certificate.Leaf, certificate.Intermediates, trusted) is { } error
                ? Search(certificate, error)
                : null;
        }
        catch (Exception fault) when (fault is CryptographicException or AsnContentException)
        {
            return new(CertificateProblem.Invalid, $"certificate is malformed ({TlsText.Quote(fault.Message)})");
        }
    }

    private static bool MayHaveIssued(X509Certificate2 issuer, X509Certificate2 issued) =>
        issuer.Subject == issued.Issuer
        && (KeyIdOf(issuer) is not { } own || IssuerKeyIdOf(issued) is not { } wanted || own == wanted);

    private static CertificateError UnknownAuthority(X509Certificate2 leaf) => new(
        CertificateProblem.UnknownAuthority, leaf, $"is signed by an unknown authority ({TlsText.Quote(leaf.Issuer)})");

    private static CertificateError? CheckStatus(X509Certificate2 leaf, X509ChainElement element, bool isAnchor)
    {
        // Ignore validity dates, which are checked separately. If this certificate is a trust anchor, also ignore
        // whether its own issuer is trusted.
        var flags = element.ChainElementStatus.Aggregate(
            X509ChainStatusFlags.NoError, static (all, one) => all | one.Status);
        flags &= ~(X509ChainStatusFlags.NotTimeValid | (isAnchor ? NoRoot : 0));
        return flags == 0 ? null
            : (flags & (NoRoot | X509ChainStatusFlags.NotSignatureValid)) != 0 ? UnknownAuthority(leaf)
            : new(CertificateProblem.Invalid, element.Certificate, $"is invalid: {flags}");
    }

    private bool IsAnchor(X509Certificate2 certificate) => trusted?.Any(ca => AreSame(ca, certificate)) == true;

    // Searches for a valid certificate chain, shortest first, and returns null if it finds one. Otherwise it returns an
    // error, preferring a specific one to "unknown authority".
    private CertificateError? Search(PresentedCertificate certificate, CertificateError error)
    {
        X509Certificate2[] issuers = [.. trusted ?? [], .. certificate.Intermediates.Where(one => !IsAnchor(one))];
        var (paths, steps) = (new Queue<X509Certificate2[]>([[certificate.Leaf]]), 0);
        while (paths.TryDequeue(out var path) && (steps += path.Length) <= SearchStepsMax)
        {
            if (trusted is null || IsAnchor(path[^1]))
            {
                if (BuildPath(path) is not { } found)
                {
                    return null;
                }

                error = error.Problem == CertificateProblem.UnknownAuthority ? found : error;
            }

            foreach (var next in issuers.Where(one => MayHaveIssued(one, path[^1]) && !path.Any(p => AreSame(p, one))))
            {
                paths.Enqueue([.. path, next]);
            }
        }

        return error.Problem == CertificateProblem.UnknownAuthority ? CheckNamesake(certificate.Leaf) ?? error : error;
    }

    // Returns an error if a leaf certificate has the same subject as its CA and no authority key identifier. OpenSSL
    // cannot verify such a certificate, because it mistakes it for a self-signed one.
    private CertificateError? CheckNamesake(X509Certificate2 leaf) =>
        leaf.Subject == leaf.Issuer && IssuerKeyIdOf(leaf) is null
        && trusted?.Any(ca => MayHaveIssued(ca, leaf)) == true
            ? new(CertificateProblem.Invalid, leaf, "has the subject of a trusted CA and no key identifiers, so it "
                + "cannot be verified; reissue it with a subject of its own")
            : null;

    private CertificateError? BuildPath(X509Certificate2[] path)
    {
        var error = Build(path[0], [.. path[1..]], trusted is null ? null : [path[^1]]);
        if (trusted is null || error?.Problem != CertificateProblem.UnknownAuthority)
        {
            return error;
        }

        for (var at = 1; at < path.Length; at++)
        {
            if (RenewedAuthority.FindOtherSerial(path[at - 1], path[at]) is not { } serial)
            {
                continue;
            }

            if (at < path.Length - 1)
            {
                return new(CertificateProblem.Invalid, path[at - 1], "names its issuer by a serial number that the "
                    + "intermediate CA does not have; if that CA was renewed, reissue the certificate");
            }

            var (copy, root) = RenewedAuthority.CrossSign(path[at], serial, now);
            using (copy)
            using (root)
            {
                return Build(path[0], [.. path[1..at], copy], [root], one => AreSame(one, copy) ? path[^1] : one);
            }
        }

        return error;
    }

    // If the chain contains a copy of a trusted certificate, toOriginal maps it back for the checks of this class.
    private CertificateError? Build(
        X509Certificate2 leaf, X509Certificate2Collection intermediates, X509Certificate2Collection? anchors,
        Func<X509Certificate2, X509Certificate2>? toOriginal = null)
    {
        var policy = OfflinePolicy();
        policy.CustomTrustStore.AddRange(anchors ?? []);
        policy.ExtraStore.AddRange(intermediates);
        (policy.VerificationTime, policy.VerificationTimeIgnored) = (now.LocalDateTime, false);
        if (anchors is null)
        {
            // Use the system's trust store. Specify the extended key usages, because the system may trust a root CA for
            // some usages only.
            policy.TrustMode = X509ChainTrustMode.System;
            Array.ForEach(usages, usage => policy.ApplicationPolicy.Add(new Oid(usage)));
        }

        using var chain = new X509Chain { ChainPolicy = policy };
        var isValid = chain.Build(leaf);
        var elements = chain.ChainElements.ToList();
        var path = elements.ConvertAll(element => toOriginal?.Invoke(element.Certificate) ?? element.Certificate);
        try
        {
            // Find the trust anchor in the chain. X509Chain trusts only self-signed anchors, but a configured one may
            // be an intermediate CA, so look for those ourselves. Rely on X509Chain only for the system's trust store.
            var anchor = anchors is not null ? path.FindIndex(IsAnchor)
                : chain.ChainStatus.Any(static status => (status.Status & NoRoot) != 0) ? -1
                : elements.Count - 1;
            return anchor < 0 ? UnknownAuthority(leaf)
                : CheckPath(leaf, path[..(anchor + 1)], elements[..(anchor + 1)])
                    ?? (anchors is null && !isValid ? UnknownAuthority(leaf) : null);
        }
        finally
        {
            elements.ForEach(static element => element.Certificate.Dispose());
        }
    }

    private CertificateError? CheckPath(
        X509Certificate2 leaf, List<X509Certificate2> path, List<X509ChainElement> elements)
    {
        var last = path.Count - 1;
        return path.Select(one => CheckDates(one, now))
            .Concat(path.Select((one, at) => CheckStrength(one, isAnchor: at == last)))
            .Concat(elements.Select((element, at) => CheckStatus(leaf, element, isAnchor: at == last)))
            .Concat(path.Select(one => CheckRevocation?.Invoke(one)))
            .Concat(path.SelectMany(one => usages.Select(usage => CheckUsage(one, usage))))
            .FirstOrDefault(static error => error is not null);
    }
}
