namespace Quorate.Cli.Certs;

/// <summary>Builds the command-line flags for using the TLS certificates in a directory.</summary>
internal static class TlsFlags
{
    /// <summary>The flags of <c>serve</c> for mutual TLS with clients and peers, in groups that fit a line.</summary>
    public static IReadOnlyList<string[]> OfNode(CertificateDirectory directory, string name)
    {
        var stem = CertificateSubject.NodePrefix + name;
        var (certificate, key) = (directory.CertificateFile(stem), directory.KeyFile(stem));
        return
        [
            ["--cert-file", certificate, "--key-file", key],
            ["--trusted-ca-file", directory.AuthorityFile, "--client-cert-auth"],
            ["--peer-cert-file", certificate, "--peer-key-file", key],
            [
                "--peer-trusted-ca-file", directory.AuthorityFile, "--peer-client-cert-auth",
                "--peer-cert-allowed-cn", CertificateSubject.NodeCommonName,
            ],
        ];
    }

    /// <summary>The flags of a client command. etcdctl and curl accept them too.</summary>
    public static string[] OfClient(CertificateDirectory directory, string user)
    {
        var stem = CertificateSubject.ClientPrefix + user;
        return
        [
            "--cacert", directory.AuthorityFile,
            "--cert", directory.CertificateFile(stem),
            "--key", directory.KeyFile(stem),
        ];
    }
}
