using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Shared;
using static Quorate.Server.Tests.Tls.CustomCertificate;

namespace Quorate.Server.Tests.Tls;

/// <summary>
/// Certificate paths, signature algorithms and revocation lists, which must be accepted or rejected as in Go.
/// </summary>
public sealed class ChainTests : IDisposable
{
    private readonly TestCertificates _files = new();

    // Each test gives its intermediate CA a unique name, because some platforms cache intermediate certificates by name
    // for the whole process.
    private readonly string _middle = $"CN={Guid.NewGuid():N}";
    private readonly CustomCertificate _root = Create("CN=root, E=ops@example.test", null, Ca, serial: [1]);

    public void Dispose() => _files.Dispose();

    [Fact]
    public void Certificate_is_accepted_from_either_of_two_trusted_CAs_with_the_same_name()
    {
        var name = _root.Certificate.Subject;
        var (second, third) = (Create(name, null, Ca), Create(name, null, Ca));

        Assert.Null(Check([_root, second], Create("CN=a", _root)));
        Assert.Null(Check([_root, second], Create("CN=a", second)));
        Assert.Equal(TlsFailure.UnknownCa, Check([_root, second], Create("CN=a", third))?.Reason);
    }

    [Theory]
    [InlineData("expired")]
    [InlineData("unknown_ca")]
    [InlineData("bad_certificate")]
    public void Unusable_copy_of_an_intermediate_does_not_hide_a_valid_one(string reason)
    {
        var middle = Create(_middle, _root, Ca);
        var issuer = reason == "unknown_ca" ? Create("CN=other", null, Ca) : _root;
        var copy = Create(_middle, issuer, Ca, middle.Key, reason == "expired" ? -1 : 30, reason == "bad_certificate");
        var leaf = Create("CN=a", middle);

        Assert.Equal(reason, Check([_root], leaf, copy)?.Reason);
        Assert.Null(Check([_root], leaf, copy, middle));
        Assert.Null(Check([copy, _root], leaf, middle));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Certificate_that_names_the_old_serial_of_a_renewed_CA_is_verified_against_that_CA(bool isIntermediate)
    {
        var parent = isIntermediate ? _root : null;
        var old = Create(_middle, parent, Ca);
        var bySerial = X509AuthorityKeyIdentifierExtension.CreateFromCertificate(old.Certificate, false, true);
        var (leaf, renewed) = (Create("CN=a", old, bySerial), Create(_middle, parent, Ca, old.Key));

        Assert.Null(Check([renewed], leaf));
        Assert.Equal(TlsFailure.UnknownCa, Check([Create(_middle, parent, Ca)], leaf)?.Reason);
        Assert.Equal("expired", Check([Create(_middle, parent, Ca, old.Key, days: -1)], leaf)?.Reason);
        Assert.NotNull(Check([Create(_middle, parent, extension: null, old.Key)], leaf));
    }

    [FactNeeding(Needs.Linux)]
    public void Old_serial_of_a_renewed_intermediate_outside_the_bundle_is_named_as_the_cause()
    {
        var old = Create(_middle, _root, Ca);
        var bySerial = X509AuthorityKeyIdentifierExtension.CreateFromCertificate(old.Certificate, false, true);

        var failure = Check([_root], Create("CN=a", old, bySerial), Create(_middle, _root, Ca, old.Key));

        Assert.Contains("if that CA was renewed, reissue", $"{failure}");
    }

    [Fact]
    public void Chain_that_exceeds_the_path_length_constraint_is_rejected()
    {
        var root = Create("CN=short", null, X509BasicConstraintsExtension.CreateForCertificateAuthority(0));
        var middle = Create(_middle, root, Ca);

        Assert.Equal(TlsFailure.BadCertificate, Check([root], Create("CN=a", middle), middle)?.Reason);
    }

    [Fact]
    public void Chain_search_terminates_with_many_intermediates_of_the_same_name()
    {
        var loop = Enumerable.Range(0, 20).Select(_ => Create(_middle, null, Ca)).ToArray();

        Assert.Equal(TlsFailure.UnknownCa, Check([_root], [Create("CN=a", loop[0]), .. loop])?.Reason);
    }

    [Fact]
    public void Self_signed_certificate_with_the_name_of_a_CA_is_rejected() =>
        Assert.NotNull(Check([_root], Create(_root.Certificate.Subject, null)));

    [Fact]
    public void SHA1_signature_is_accepted_only_on_a_trusted_root_certificate()
    {
        var old = Create("CN=old", null, Ca, sha1: true);

        Assert.Null(Check([old], Create("CN=a", old)));
        Assert.Contains("insecure signature", Check([old], Create("CN=a", old, sha1: true))?.Message);
    }

    [Fact]
    public void RSA_PSS_with_SHA256_passes_the_signature_strength_check()
    {
        using var key = RSA.Create(1024);
        using var certificate = new CertificateRequest("CN=a", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pss)
            .CreateSelfSigned(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(1));

        Assert.Null(CertificateRules.CheckStrength(certificate, isAnchor: false));
    }

    [FactNeeding(Needs.Linux)]
    public async Task Client_and_server_send_every_certificate_in_their_chain_file()
    {
        var (other, middle) = (Create("CN=other", null, Ca), Create(_middle, _root, Ca));
        var options = Options(Create("CN=a", middle), Create(_middle, other, Ca, middle.Key), middle);

        foreach (var root in (CustomCertificate[])[_root, other])
        {
            var end = new TlsEnd(options with { TrustedCaFile = Save(root) });
            Assert.Equal((null, null), await end.AcceptAsync(end));
        }
    }

    [Fact]
    public async Task Reload_skips_a_certificate_with_a_weak_signature()
    {
        var leaf = Create("CN=a", _root);
        var options = Options(leaf) with { TrustedCaFile = Save(_root) };
        var end = new TlsEnd(options);

        File.WriteAllText(options.CertFile!, Create("CN=a", _root, key: leaf.Key, sha1: true).Pem);

        Assert.Equal((null, null), await end.AcceptAsync(end));
        Assert.Contains("the previous version stays in use", Assert.Single(end.Log.Lines));
        Assert.Contains("cannot be used for TLS", Assert.Single(new TlsEnd(options).Log.Lines));
    }

    [FactNeeding(Needs.Linux)]
    public async Task Reload_skips_a_key_that_no_cipher_suite_can_use()
    {
        var (node, rsa) = (_files.Node(), _files.Issue("rsa", [], ["127.0.0.1"], rsa: true));
        var end = new TlsEnd(TlsEnd.Options(node, _files) with
        {
            MaxVersion = System.Security.Authentication.SslProtocols.Tls12,
            CipherSuites = ["TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"],
        });

        File.Copy(rsa.CertFile, node.CertFile, overwrite: true);
        File.Copy(rsa.KeyFile, node.KeyFile, overwrite: true);

        Assert.Equal((null, null), await end.AcceptAsync(end));
        Assert.Contains("a test handshake failed", Assert.Single(end.Log.Lines));
    }

    [Theory]
    [InlineData("CN=root", "revoked", 1)]
    [InlineData("CN=other", null, 0)]
    public void Revocation_list_of_one_trusted_CA_does_not_revoke_certificates_of_another(
        string issuer, string? reason, int warnings)
    {
        var list = new CertificateRevocationListBuilder();
        list.AddEntry([1]);
        var der = list.Build(
            new X500DistinguishedName(issuer), X509SignatureGenerator.CreateForECDsa(_root.Key), crlNumber: 1,
            DateTimeOffset.UtcNow.AddDays(1), HashAlgorithmName.SHA256,
            X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier([7]));
        var end = new TlsEnd(new TlsOptions
        {
            TrustedCaFile = Save(_root, Create("CN=other", null, Ca)),
            CrlFile = _files.Write("crl", PemEncoding.WriteString("X509 CRL", der)),
        });

        Assert.Equal(reason, Verify(end, Create("CN=a", _root, serial: [1]))?.Reason);
        Assert.Null(Verify(end, Create("CN=a", _root, serial: [2])));
        Assert.Equal(warnings, end.Log.Lines.Count(static line => line.Contains("--peer-crl-file")));
    }

    private static TlsFailure? Verify(TlsEnd end, params CustomCertificate[] sent) => end.Context.Verifier.CheckClient(
        new(sent[0].Certificate, [.. sent.Skip(1).Select(static one => one.Certificate)]),
        [TestCertificates.ClientAuth]);

    private TlsFailure? Check(CustomCertificate[] bundle, params CustomCertificate[] sent) =>
        Verify(new TlsEnd(new TlsOptions { TrustedCaFile = Save(bundle) }), sent);

    private TlsOptions Options(params CustomCertificate[] chain) =>
        new() { CertFile = Save(chain), KeyFile = _files.Write("key", chain[0].Key.ExportPkcs8PrivateKeyPem()) };

    private string Save(params CustomCertificate[] all) =>
        _files.Write("crt", string.Concat(all.Select(static one => one.Pem)));
}
