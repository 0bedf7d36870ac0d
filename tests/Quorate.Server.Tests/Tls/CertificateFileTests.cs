using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Quorate.Server.Tests.Tls;

/// <summary>Which files and options load, and what the errors say.</summary>
public sealed class CertificateFileTests : IDisposable
{
    private readonly TestCertificates _ca = new();

    public void Dispose() => _ca.Dispose();

    [Fact]
    public async Task Keys_load_in_every_common_format()
    {
        var (ec, rsa) = (_ca.Node(), _ca.Issue("rsa", [], ["127.0.0.1"], rsa: true));
        using var ecKey = ECDsa.Create();
        using var rsaKey = RSA.Create();
        ecKey.ImportFromPem(File.ReadAllText(ec.KeyFile));
        rsaKey.ImportFromPem(File.ReadAllText(rsa.KeyFile));
        const string parameters = "-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n";
        var client = new TlsEnd(TlsEnd.Options(null, _ca));
        (TestCertificate Certificate, string Key)[] formats =
        [
            (ec, ecKey.ExportPkcs8PrivateKeyPem()), (ec, parameters + ecKey.ExportECPrivateKeyPem()),
            (rsa, rsaKey.ExportPkcs8PrivateKeyPem()), (rsa, rsaKey.ExportRSAPrivateKeyPem()),
        ];

        foreach (var (certificate, key) in formats)
        {
            var server = new TlsEnd(TlsEnd.Options(certificate) with { KeyFile = _ca.Write("key", key) });
            Assert.Equal((null, null), await server.AcceptAsync(client));
        }
    }

    [Theory]
    [InlineData("crlf")]
    [InlineData("bom")]
    [InlineData("utf-16")]
    [InlineData("text between blocks")]
    [InlineData("indented")]
    [InlineData("no newline between blocks")]
    [InlineData("leaf last")]
    public async Task One_file_may_hold_the_key_and_the_chain(string style)
    {
        var node = _ca.Intermediate().Node();
        string[] blocks =
        [
            File.ReadAllText(node.KeyFile).Trim(), node.Certificate.ExportCertificatePem(),
            node.Intermediates[0].ExportCertificatePem(),
        ];
        var file = _ca.Write("pem", "");
        File.WriteAllText(
            file,
            style switch
            {
                "crlf" => string.Join('\n', blocks).ReplaceLineEndings("\r\n"),
                "bom" => string.Concat(blocks.Select(block => $"\uFEFF{block}\n")),
                "text between blocks" => string.Concat(blocks.Select(block => $"Bag Attributes\n  a-b: 1\n{block}\n")),
                "indented" => string.Join('\n', blocks).Replace("\n", " \n    ", StringComparison.Ordinal),
                "no newline between blocks" => string.Concat(blocks),
                _ => string.Join('\n', blocks.Reverse()),
            },
            style == "utf-16" ? Encoding.Unicode : new UTF8Encoding(encoderShouldEmitUTF8Identifier: false));
        var server = new TlsEnd(new TlsOptions { CertFile = file, KeyFile = file });

        Assert.Equal((null, null), await server.AcceptAsync(new TlsEnd(TlsEnd.Options(null, _ca))));
    }

    [Fact]
    public async Task Bundle_trusts_each_CA_except_one_that_is_commented_out()
    {
        using var second = new TestCertificates("Second CA");
        using var retired = new TestCertificates("Retired CA");
        var bundle = _ca.Write("crt", File.ReadAllText(_ca.CaFile) + File.ReadAllText(second.CaFile)
            + string.Concat(File.ReadLines(retired.CaFile).Select(line => $"# {line}\n")));
        var server = new TlsEnd(TlsEnd.Options(_ca.Node()) with { TrustedCaFile = bundle });

        Assert.Null((await server.AcceptAsync(new TlsEnd(TlsEnd.Options(_ca.Client(), _ca)))).Server);
        Assert.Null((await server.AcceptAsync(new TlsEnd(TlsEnd.Options(second.Client(), _ca)))).Server);
        var (failure, _) = await server.AcceptAsync(new TlsEnd(TlsEnd.Options(retired.Client(), _ca)));
        Assert.Equal(TlsFailure.UnknownCa, failure?.Reason);
    }

    [Theory]
    [InlineData("missing", "--peer-cert-file", "does not exist")]
    [InlineData("directory", "--peer-cert-file", "is a directory")]
    [InlineData("der", "--peer-cert-file", "not PEM; convert it")]
    [InlineData("empty", "--peer-cert-file", "is empty")]
    [InlineData("truncated", "--peer-cert-file", "incomplete PEM block")]
    [InlineData("damaged", "--peer-cert-file", "damaged CERTIFICATE block")]
    [InlineData("swapped", "--peer-cert-file", "has no CERTIFICATE block, only PRIVATE KEY")]
    [InlineData("encrypted", "--peer-key-file", "is encrypted")]
    [InlineData("legacy encrypted", "--peer-key-file", "is encrypted")]
    [InlineData("other key", "--peer-key-file", "does not match the certificate in --peer-cert-file")]
    [InlineData("text", "--peer-trusted-ca-file", "is not a PEM file")]
    [InlineData("der", "--peer-crl-file", "is not a valid certificate revocation list")]
    public void Unusable_file_is_an_error_that_names_its_flag(string kind, string flag, string expected)
    {
        var node = _ca.Node();
        var pem = File.ReadAllText(node.CertFile);
        using var key = ECDsa.Create();
        var encryption = new PbeParameters(PbeEncryptionAlgorithm.Aes128Cbc, HashAlgorithmName.SHA256, 1);
        var file = kind switch
        {
            "missing" => Path.Join(_ca.Directory, "missing.pem"),
            "directory" => _ca.Directory,
            "truncated" => _ca.Write("pem", pem + pem[..200]),
            "damaged" => _ca.Write("pem", pem.Remove(40, 4)),
            "swapped" => node.KeyFile,
            "encrypted" => _ca.Write("pem", key.ExportEncryptedPkcs8PrivateKeyPem("secret", encryption)),
            "legacy encrypted" => _ca.Write("pem", key.ExportECPrivateKeyPem().Replace(
                "KEY-----\n", "KEY-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-128-CBC,00\n\n",
                StringComparison.Ordinal)),
            "other key" => _ca.Node().KeyFile,
            _ => _ca.Write("pem", kind == "text" ? "hello\n" : ""),
        };
        if (kind == "der")
        {
            File.WriteAllBytes(file, node.Certificate.Export(X509ContentType.Cert));
        }

        var options = TlsEnd.Options(node, _ca);
        var error = Assert.Throws<IOException>(() => new TlsEnd(flag switch
        {
            "--peer-cert-file" => options with { CertFile = file },
            "--peer-key-file" => options with { KeyFile = file },
            "--peer-crl-file" => options with { CrlFile = file },
            _ => options with { TrustedCaFile = file },
        }));

        Assert.StartsWith($"{flag} {file} ", error.Message, StringComparison.Ordinal);
        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Contradictory_options_are_rejected()
    {
        Check(new() { CertFile = "a" }, "--cert-file and --key-file must be set together");
        Check(new() { ClientKeyFile = "a" }, "--client-cert-file and --client-key-file must be set together");
        Check(new(), "listening on https://127.0.0.1:1 requires --cert-file", "https://127.0.0.1:1");
        Check(new() { AllowedHostnames = ["a"], AllowedCommonNames = ["b"] }, "mutually exclusive");
        Check(new() { AutoTls = true, SelfSignedCertValidityYears = 0 }, "--self-signed-cert-validity");
        Check(new() { MinVersion = SslProtocols.Tls13, MaxVersion = SslProtocols.Tls12 }, "is greater than");
        Check(new() { MinVersion = SslProtocols.None }, "must be TLS1.2 or TLS1.3");
        Check(new() { CipherSuites = ["AES"] }, "--cipher-suites");

        static void Check(TlsOptions tls, string expected, string url = "http://127.0.0.1:1") => Assert.Contains(
            expected, Assert.Single(new ServerOptions { ClientTls = tls, ListenMetricsUrls = [url] }.Validate()),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Auto_TLS_reuses_its_stored_certificate_and_does_not_verify_peers()
    {
        var options = new TlsOptions { AutoTls = true, SelfSignedCertValidityYears = 3, TrustedCaFile = _ca.CaFile };
        var stored = new SelfSignedCertificate(Path.Join(_ca.Directory, "fixtures", "peer"), ["example.test"]);

        var (first, second) = (new TlsEnd(options, selfSigned: stored), new TlsEnd(options, selfSigned: stored));

        Assert.Equal(
            first.Context.ClientCertificate!.TargetCertificate.Thumbprint,
            second.Context.ClientCertificate!.TargetCertificate.Thumbprint);
        Assert.InRange((first.Context.Expiries.Single().NotAfter - DateTimeOffset.UtcNow).TotalDays, 1094, 1095);
        Assert.Equal((null, null), await first.AcceptAsync(new TlsEnd(options)));
        foreach (var path in (string[])["fixtures", "fixtures/peer/key.pem"])
        {
            var mode = OperatingSystem.IsWindows() ? default : File.GetUnixFileMode(Path.Join(_ca.Directory, path));
            Assert.Equal(UnixFileMode.None, mode & (UnixFileMode.GroupRead | UnixFileMode.OtherRead));
        }
    }
}
