using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Quorate.Client.Calls.Tls;

namespace Quorate.Client.Tests.Security;

public sealed class PemTests : IDisposable
{
    private readonly TestCertificates _ca = new();

    public void Dispose() => _ca.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void PKCS1_or_SEC1_private_key_loads_from_the_same_file_as_its_certificate(bool rsa)
    {
        var own = _ca.Issue("ada", [], [], rsa: rsa);
        var key = rsa
            ? own.Certificate.GetRSAPrivateKey()!.ExportRSAPrivateKeyPem()
            : "-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n"
                + own.Certificate.GetECDsaPrivateKey()!.ExportECPrivateKeyPem();

        var both = _ca.Write("pem", key + "\nBag Attributes\n" + File.ReadAllText(own.CertFile));

        Assert.True(TlsSettings.Of(new() { CertFile = both }).Identity.Get()!.TargetCertificate.HasPrivateKey);
    }

    [Theory]
    [InlineData("utf-8", "\r\n")]
    [InlineData("utf-8", "\uFEFF")]
    [InlineData("utf-8", "")]
    [InlineData("utf-16", "\r\n# a comment\r\n")]
    public void A_CA_bundle_loads_with_various_encodings_and_separators(string encoding, string between)
    {
        var text = _ca.Ca.ExportCertificatePem().ReplaceLineEndings("\r\n") + between
            + _ca.Intermediate().Ca.ExportCertificatePem();
        var path = _ca.Write("pem", "");
        File.WriteAllText(path, text, Encoding.GetEncoding(encoding));

        Assert.Equal(2, TlsSettings.Of(new() { CaFile = path }).Authorities.Get().Count);
    }

    [Fact]
    public void Errors_name_the_file_and_the_cause_but_never_the_key()
    {
        var (own, other) = (_ca.Client(), _ca.Client());
        var pem = File.ReadAllText(own.CertFile);
        var encrypted = own.Certificate.GetECDsaPrivateKey()!.ExportEncryptedPkcs8PrivateKeyPem(
            "x", new PbeParameters(PbeEncryptionAlgorithm.Aes128Cbc, HashAlgorithmName.SHA256, 1));
        (ClientTlsOptions Options, string Expected)[] cases =
        [
            (new() { CaFile = own.CertFile + ".gone" }, ".gone does not exist"),
            (new() { CaFile = _ca.Directory }, "is a directory"),
            (new() { CaFile = own.KeyFile }, "has no CERTIFICATE block, only PRIVATE KEY"),
            (new() { CaFile = _ca.Write("crt", "") }, ".crt is empty"),
            (new() { CaFile = _ca.Write("crt", pem + pem[..100]) }, "an incomplete PEM block"),
            (new() { CaCertificates = [] }, "CaCertificates is empty"),
            (new() { CertFile = own.CertFile }, "has no PRIVATE KEY block"),
            (new() { CertFile = own.CertFile, KeyFile = other.KeyFile }, "does not match the certificate"),
            (new() { CertFile = own.CertFile, KeyFile = _ca.Write("key", encrypted) }, "is encrypted"),
            (new() { CertFile = own.CertFile, KeyFile = File.ReadAllText(own.KeyFile) }, "as a path"),
            (new() { KeyFile = own.KeyFile }, "needs a certificate file"),
            (new() { Certificate = X509Certificate2.CreateFromPem(pem) }, "has no private key"),
        ];

        Assert.All(cases, one =>
        {
            var error = Assert.Throws<ArgumentException>(
                () => new QuorateClient(new QuorateClientOptions { Tls = one.Options }));
            Assert.Contains(one.Expected, error.Message);
            Assert.DoesNotContain("BEGIN", error.ToString());
        });
    }

    [Fact]
    public void A_replaced_certificate_is_used_once_its_key_has_been_replaced_too()
    {
        var (first, second) = (_ca.Client("first"), _ca.Client("second"));
        var identity = TlsSettings.Of(new() { CertFile = first.CertFile, KeyFile = first.KeyFile }).Identity;

        File.Copy(second.CertFile, first.CertFile, overwrite: true);
        var between = identity.Get()!.TargetCertificate.Subject;
        File.Copy(second.KeyFile, first.KeyFile, overwrite: true);

        Assert.Equal(("CN=first", "CN=second"), (between, identity.Get()!.TargetCertificate.Subject));
    }
}
