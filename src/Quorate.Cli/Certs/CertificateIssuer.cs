using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Quorate.Cli.Errors;

namespace Quorate.Cli.Certs;

/// <summary>What <c>CertificateIssuer.Run</c> did with a certificate.</summary>
internal enum CertificateAction
{
    Kept,
    Created,
    Renewed,
}

/// <summary>A certificate in the directory after a run.</summary>
/// <param name="Subject">Its node or user; null for the CA.</param>
/// <param name="Action">What the run did with it.</param>
/// <param name="Expiry">When it expires.</param>
internal sealed record IssuedCertificate(CertificateSubject? Subject, CertificateAction Action, DateTimeOffset Expiry);

/// <summary>
/// Brings a directory up to date: creates what is missing and renews what is due. Everything is checked and signed
/// before the first file is written, and an existing key is never replaced.
/// </summary>
/// <remarks>
/// A renewal keeps the key, so it changes a single file and a running node never sees a mismatched pair.
/// </remarks>
internal sealed class CertificateIssuer(CertificateDirectory directory, DateTimeOffset now)
{
    private const string Authority = CertificateDirectory.AuthorityStem;
    private readonly List<PemFile> _files = [];

    public static TimeSpan DefaultLifetime { get; } = TimeSpan.FromDays(365);

    public TimeSpan Lifetime { get; init; } = DefaultLifetime;

    /// <summary>Existing certificates that expire before this time are renewed. By default none is.</summary>
    public DateTimeOffset RenewBefore { get; init; } = DateTimeOffset.MinValue;

    /// <summary>Returns the CA, followed by the certificates of the subjects.</summary>
    /// <exception cref="CommandException">
    /// The directory's contents prevent the certificates from being issued.
    /// </exception>
    public IReadOnlyList<IssuedCertificate> Run(IReadOnlyList<CertificateSubject> subjects)
    {
        using var existing = directory.ReadCertificate(Authority);
        using var key = directory.ReadKey(Authority) ?? (existing is null ? NewAuthorityKey() : null);
        using var authority = existing ?? Add(Authority, CertificateAuthority.SelfSign(key!, now), replaces: false);
        var action = existing is null ? CertificateAction.Created : CertificateAction.Kept;
        IssuedCertificate[] results =
        [
            new(Subject: null, action, authority.NotAfter),
            .. subjects.Select(subject => Update(subject, authority, () => Signer(authority, key))),
        ];
        directory.Write(_files);
        return results;
    }

    private IssuedCertificate Update(
        CertificateSubject subject, X509Certificate2 authority, Func<CertificateAuthority> signer)
    {
        using var existing = directory.ReadCertificate(subject.FileStem);
        using var key = directory.ReadKey(subject.FileStem) ?? (existing is null ? NewKey(subject.FileStem) : null);
        if (existing is not null && directory.ReadRevocations(authority) is { } revoked
            && revoked.Contains(existing.SerialNumberBytes.Span))
        {
            throw new CommandException(
                $"{directory.CertificateFile(subject.FileStem)} is revoked; move it and its key away for a new pair");
        }

        if (existing is not null && existing.NotAfter >= RenewBefore)
        {
            RequireMatch(subject, existing, key, authority);
            return new(subject with { Hosts = HostsOf(subject, existing) }, CertificateAction.Kept, existing.NotAfter);
        }

        // The private key file may have been moved to the node's machine. Renewal needs only the public key, which the
        // old certificate contains.
        var publicKey = key is null ? existing!.PublicKey : new PublicKey(key);
        subject = subject.Hosts.Count > 0 ? subject : subject with { Hosts = HostsOf(subject, existing) };
        var serial = existing is null ? SerialNumbers.New() : SerialNumbers.After(existing);
        using var issued = Add(
            subject.FileStem, signer().Issue(subject, publicKey, now, Lifetime, serial),
            replaces: existing is not null);
        return new(subject, existing is null ? CertificateAction.Created : CertificateAction.Renewed, issued.NotAfter);
    }

    private static IReadOnlyList<string> HostsOf(CertificateSubject subject, X509Certificate2? existing) =>
        !subject.IsNode ? []
        : existing is null ? [SubjectParser.ParseHost(subject.Name, subject.Name)]
        : CertificateAuthority.HostsOf(existing);

    private void RequireMatch(
        CertificateSubject subject, X509Certificate2 existing, AsymmetricAlgorithm? key, X509Certificate2 authority)
    {
        var missing = subject.Hosts.Except(CertificateAuthority.HostsOf(existing)).ToArray();
        var commonName = existing.GetNameInfo(X509NameType.SimpleName, forIssuer: false);
        var problem = !CertificateAuthority.IsIssuer(authority, existing)
                ? $"was not issued by {directory.AuthorityFile}"
            : key is not null && !IsPair(existing, key) ? $"does not match {directory.KeyFile(subject.FileStem)}"
            : commonName != subject.CommonName ? $"has the common name '{commonName}'"
            : missing.Length > 0 ? $"is not valid for {string.Join(", ", missing)}"
            : null;
        if (problem is not null)
        {
            throw new CommandException(
                $"{directory.CertificateFile(subject.FileStem)} exists but {problem}; to replace it, run "
                + "`quorate cert` with --renew");
        }
    }

    /// <exception cref="CommandException">The CA cannot sign.</exception>
    public CertificateAuthority Signer(X509Certificate2 authority, AsymmetricAlgorithm? key)
    {
        var (file, keyFile) = (directory.AuthorityFile, directory.KeyFile(Authority));
        var isAuthority = authority.Extensions.OfType<X509BasicConstraintsExtension>()
            .Any(constraints => constraints.CertificateAuthority);
        var problem = key is null ? $"{keyFile} is missing; restore it, or run this command where the CA's key is kept"
            : !IsPair(authority, key) ? $"{keyFile} is not the key of {file}; restore the matching pair"
            : !isAuthority ? $"{file} is not a CA certificate; restore it, or use another directory"
            : authority.NotAfter <= now
                ? $"{file} has expired; move it away and run this command again to renew it with the same key"
            : null;
        return problem is null
            ? new CertificateAuthority(authority, key!)
            : throw new CommandException($"cannot sign certificates: {problem}");
    }

    // Creates the key of a new CA. Fails if the directory still has certificates from an earlier CA, because nodes with
    // old and new certificates would not trust each other.
    private AsymmetricAlgorithm NewAuthorityKey() => directory.List() is [var first, ..]
        ? throw new CommandException(
            $"{directory.CertificateFile(first.FileStem)} exists but its CA does not; restore "
            + $"{directory.AuthorityFile} and {directory.KeyFile(Authority)}, or use another directory")
        : NewKey(Authority);

    private AsymmetricAlgorithm NewKey(string stem)
    {
        var key = CertificateAuthority.NewKey();
        _files.Add(new PemFile(directory.KeyFile(stem), key.ExportPkcs8PrivateKeyPem(), IsKey: true));
        return key;
    }

    private X509Certificate2 Add(string stem, X509Certificate2 certificate, bool replaces)
    {
        _files.Add(new PemFile(
            directory.CertificateFile(stem), certificate.ExportCertificatePem(), IsKey: false, replaces));
        return certificate;
    }

    private static bool IsPair(X509Certificate2 certificate, AsymmetricAlgorithm key) =>
        certificate.PublicKey.EncodedKeyValue.RawData.AsSpan()
            .SequenceEqual(new PublicKey(key).EncodedKeyValue.RawData);
}
