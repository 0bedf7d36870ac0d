using System.Numerics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Quorate.Cli.Errors;
using Quorate.Server;
using Shared;

namespace Quorate.Cli.Certs;

/// <summary>Adds certificates to a directory's revocation list. An interrupted run can be repeated.</summary>
internal sealed class CertificateRevoker(CertificateDirectory directory, DateTimeOffset now)
{
    /// <summary>What is appended to the names of revoked files.</summary>
    public const string Suffix = ".revoked";

    /// <summary>
    /// Revokes the certificates in the given files. Returns the nodes and clients whose current certificate was
    /// revoked.
    /// </summary>
    /// <exception cref="CommandException">A certificate is not from this CA, or the CA cannot sign.</exception>
    /// <exception cref="IOException">A file is missing or invalid.</exception>
    public IReadOnlyList<CertificateSubject> Run(IReadOnlyList<string> files)
    {
        using var authority = directory.ReadCertificate(CertificateDirectory.AuthorityStem)
            ?? throw new CommandException($"{directory.AuthorityFile} does not exist; check --dir");
        using var key = directory.ReadKey(CertificateDirectory.AuthorityStem);
        var signer = new CertificateIssuer(directory, now).Signer(authority, key);
        var serials = files.SelectMany(file => SerialsOf(file, authority)).ToList();
        var affected = directory.List().Where(subject => HasSerial(subject, serials)).ToList();

        // Without the lock, two concurrent runs could overwrite each other's additions to the revocation list.
        using var exclusive = new FileStream(
            $"{directory.RevocationFile}.lock", FileMode.OpenOrCreate, FileAccess.Write, FileShare.None, bufferSize: 0,
            FileOptions.DeleteOnClose);
        var (existing, number) = (directory.ReadRevocations(authority), BigInteger.Zero);
        var list = existing is null ? new() : CertificateRevocationListBuilder.Load(existing.Der, out number);
        foreach (var serial in serials.DistinctBy(Convert.ToHexString).Where(one => existing?.Contains(one) != true))
        {
            list.AddEntry(serial, now);
        }

        var pem = PemEncoding.WriteString(RevocationList.Label, signer.Sign(list, number + 1, now));
        directory.Write([new PemFile(directory.RevocationFile, pem, IsKey: false, Replaces: existing is not null)]);
        affected.ForEach(Retire);
        return affected;
    }

    private List<byte[]> SerialsOf(string file, X509Certificate2 authority)
    {
        using var certificate = CertificateFiles.LoadCertificates(TlsFile.Read("the certificate", file))[0];
        return CertificateRules.AreSame(certificate, authority)
                ? throw new CommandException($"{file} is the CA itself; revoking it would reject every node and client")
            : !CertificateAuthority.IsIssuer(authority, certificate)
                ? throw new CommandException($"{file} was not issued by {directory.AuthorityFile}; check --dir")
            : [.. SerialNumbers.UpTo(certificate)];
    }

    private bool HasSerial(CertificateSubject subject, List<byte[]> serials)
    {
        using var certificate = directory.ReadCertificate(subject.FileStem);
        return certificate is not null && serials.Exists(one => certificate.SerialNumberBytes.Span.SequenceEqual(one));
    }

    // Renames a revoked certificate and its private key to *.revoked. The key goes first, so that an interruption
    // cannot leave only the key behind. Such a key would be reused for the next certificate that is issued.
    private void Retire(CertificateSubject subject)
    {
        string[] files = [directory.KeyFile(subject.FileStem), directory.CertificateFile(subject.FileStem)];
        foreach (var file in files.Where(File.Exists))
        {
            File.Move(file, file + Suffix, overwrite: true);
        }
    }
}
