using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Shared;

namespace Quorate.Server.Tests.Tls;

/// <summary>
/// Tests which certificates a TLS handshake accepts, and the reason that it gives for each rejection.
/// </summary>
public sealed class VerificationTests : IDisposable
{
    private readonly TestCertificates _ca = new();

    public void Dispose() => _ca.Dispose();

    [Theory]
    [InlineData("expired", "expired at 20")]
    [InlineData("not_yet_valid", "is not yet valid")]
    [InlineData("unknown_ca", "is signed by an unknown CA")]
    [InlineData("revoked", "is revoked by --peer-crl-file")]
    [InlineData("key_usage", "has the wrong key usage")]
    [InlineData("name_mismatch", "127.0.0.1")]
    [InlineData("not_allowed", "(CN) \"stranger\" is not allowed by --peer-cert-allowed-cn")]
    public async Task Bad_client_or_server_certificate_is_rejected_with_the_reason(string reason, string expected)
    {
        // This CA has the same name as the trusted CA, but a different key.
        using var namesake = new TestCertificates();
        var now = DateTimeOffset.UtcNow;
        var certificate = reason switch
        {
            "expired" => _ca.Issue("node", [], ["127.0.0.1"], now.AddDays(-2), now.AddDays(-1)),
            "not_yet_valid" => _ca.Issue("node", [], ["127.0.0.1"], now.AddDays(1)),
            "unknown_ca" => namesake.Node(),
            "key_usage" => _ca.Issue("node", ["1.3.6.1.5.5.7.3.3"], ["127.0.0.1"]),
            "name_mismatch" => _ca.Node("node", "192.0.2.1"),
            "not_allowed" => _ca.Node("stranger"),
            _ => _ca.Node(),
        };
        var good = new TlsEnd(TlsEnd.Options(_ca.Node(), _ca) with
        {
            CrlFile = reason == "revoked" ? _ca.Revoke(certificate.Certificate) : _ca.Revoke(),
            AllowedCommonNames = ["other", "node"],
        });
        var bad = new TlsEnd(TlsEnd.Options(certificate, _ca));

        Assert.Equal(reason, (await good.AcceptAsync(bad)).Server?.Reason);
        Assert.Contains(expected, good.Log.Lines[0], StringComparison.Ordinal);
        Assert.Equal(reason, (await bad.AcceptAsync(good)).Client?.Reason);
        Assert.Equal(2, good.Context.Failures.Counts[reason]);
    }

    [Fact]
    public async Task Setting_a_trusted_CA_makes_client_certificates_required()
    {
        var anonymous = new TlsEnd(TlsEnd.Options(null, _ca));

        var (required, _) = await new TlsEnd(TlsEnd.Options(_ca.Node(), _ca)).AcceptAsync(anonymous);
        var (optional, _) = await new TlsEnd(TlsEnd.Options(_ca.Node())).AcceptAsync(anonymous);

        Assert.Equal((TlsFailure.NoCertificate, null), (required?.Reason, optional));
    }

    [Fact]
    public async Task Client_and_server_accept_a_certificate_chain_unless_an_intermediate_CA_is_revoked()
    {
        var intermediate = _ca.Intermediate();
        var options = TlsEnd.Options(intermediate.Intermediate("Second level").Node(), _ca);
        var der = Path.Join(_ca.Directory, "list.der");
        var pem = File.ReadAllText(_ca.Revoke(intermediate.Ca));
        File.WriteAllBytes(der, Convert.FromBase64String(pem[PemEncoding.Find(pem).Base64Data]));

        Assert.Equal((null, null), await new TlsEnd(options).AcceptAsync(new TlsEnd(options)));
        var (failure, _) = await new TlsEnd(options with { CrlFile = der }).AcceptAsync(new TlsEnd(options));
        Assert.Equal(TlsFailure.Revoked, failure?.Reason);
    }

    [Fact]
    public async Task Trusted_intermediate_does_not_extend_trust_to_its_siblings()
    {
        var (ours, sibling) = (_ca.Intermediate(), _ca.Intermediate("Sibling"));
        var server = new TlsEnd(TlsEnd.Options(ours.Node(), ours));

        Assert.Equal((null, null), await server.AcceptAsync(new TlsEnd(TlsEnd.Options(ours.Node(), ours))));
        var (failure, _) = await server.AcceptAsync(new TlsEnd(TlsEnd.Options(sibling.Node(), ours)));
        Assert.Equal(TlsFailure.UnknownCa, failure?.Reason);
    }

    [Theory]
    [InlineData("root")]
    [InlineData("intermediate")]
    [InlineData("leaf")]
    public async Task Certificate_not_signed_by_a_CA_is_rejected_whichever_issuer_it_names(string issuerKind)
    {
        // Forge a certificate by signing it with a client's key. Its issuer field names either that client ("leaf"),
        // which is not a CA, or a trusted CA, which did not sign it.
        var trusted = issuerKind == "intermediate" ? _ca.Intermediate() : _ca;
        var leaf = _ca.Client();
        using var signer = leaf.Certificate.GetECDsaPrivateKey()!;
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=root", key, HashAlgorithmName.SHA256).Create(
            (issuerKind == "leaf" ? leaf.Certificate : trusted.Ca).SubjectName,
            X509SignatureGenerator.CreateForECDsa(signer), DateTimeOffset.UtcNow.AddDays(-1),
            DateTimeOffset.UtcNow.AddDays(1), [1]);
        var verifier = new TlsEnd(TlsEnd.Options(null, trusted)).Context.Verifier;

        var failure = await verifier.CheckClientAsync(
            new PresentedCertificate(certificate, [leaf.Certificate]), null, [TestCertificates.ClientAuth], default);

        Assert.Contains(failure?.Reason, (string[])[TlsFailure.UnknownCa, TlsFailure.BadCertificate]);
    }

    [Fact]
    public async Task Self_signed_certificate_can_be_its_own_CA()
    {
        var stored = new SelfSignedCertificate(_ca.Directory, ["127.0.0.1"]);
        _ = new TlsEnd(new TlsOptions { AutoTls = true }, selfSigned: stored);
        var (certificate, key) = (Path.Join(_ca.Directory, "cert.pem"), Path.Join(_ca.Directory, "key.pem"));
        var end = new TlsEnd(new TlsOptions { CertFile = certificate, KeyFile = key, TrustedCaFile = certificate });

        Assert.Equal((null, null), await end.AcceptAsync(end));
    }

    [Theory]
    [InlineData("192.0.2.1", "192.0.2.1", false, true)]
    [InlineData("192.0.2.1", "::ffff:192.0.2.1", false, true)]
    [InlineData("localhost", "127.0.0.1", false, true)]
    [InlineData(null, "192.0.2.2", false, true)]
    [InlineData("192.0.2.1", "192.0.2.2", false, false)]
    [InlineData("192.0.2.1", "192.0.2.2", true, true)]
    public async Task Peer_must_connect_from_an_address_in_its_certificate(
        string? san, string from, bool skips, bool isAccepted)
    {
        var server = new TlsEnd(TlsEnd.Options(_ca.Node(), _ca) with { SkipClientSanVerification = skips });
        var client = new TlsEnd(TlsEnd.Options(san is null ? _ca.Client() : _ca.Node("node", san), _ca));

        var (failure, _) = await server.AcceptAsync(client, from: from);

        Assert.Equal(isAccepted ? null : TlsFailure.NameMismatch, failure?.Reason);
    }

    [Theory]
    [InlineData("*.example.test", null)]
    [InlineData("other.example.test", "not_allowed")]
    public async Task Allowed_hostname_matches_SANs_and_not_the_common_name(string san, string? reason)
    {
        var server = new TlsEnd(TlsEnd.Options(_ca.Node(), _ca) with { AllowedHostnames = ["a.example.test"] });
        var client = new TlsEnd(TlsEnd.Options(_ca.Node("a.example.test", san, "127.0.0.1"), _ca));

        Assert.Equal(reason, (await server.AcceptAsync(client)).Server?.Reason);
    }

    [Fact]
    public async Task Outgoing_connections_use_the_client_certificate_if_there_is_one()
    {
        var server = new TlsEnd(TlsEnd.Options(_ca.Node(), _ca) with { AllowedCommonNames = ["dialer"] });
        var dialer = _ca.Client("dialer");
        var client = new TlsEnd(
            TlsEnd.Options(_ca.Node(), _ca) with { ClientCertFile = dialer.CertFile, ClientKeyFile = dialer.KeyFile });

        Assert.Equal((null, null), await server.AcceptAsync(client));
    }

    [FactNeeding(Needs.Linux)]
    public async Task Versions_and_cipher_suites_must_overlap()
    {
        // Windows has no cipher suite policy, and macOS no TLS 1.3.
        var any = TlsEnd.Options(_ca.Node(), _ca);
        var old = any with { MaxVersion = SslProtocols.Tls12 };
        var aes = new TlsEnd(any with { CipherSuites = ["TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"] });
        string[] chacha = ["TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305"];

        var versions = await new TlsEnd(any with { MinVersion = SslProtocols.Tls13 }).AcceptAsync(new TlsEnd(old));
        var suites = await aes.AcceptAsync(new TlsEnd(old with { CipherSuites = chacha }));

        Assert.Equal((TlsFailure.Version, TlsFailure.Version), (versions.Server?.Reason, versions.Client?.Reason));
        Assert.Equal((TlsFailure.CipherSuite, TlsFailure.CipherSuite), (suites.Server?.Reason, suites.Client?.Reason));
        Assert.Equal((null, null), await aes.AcceptAsync(new TlsEnd(old)));
        Assert.Equal((null, null), await aes.AcceptAsync(new TlsEnd(any with { CipherSuites = chacha })));
    }

    [Fact]
    public async Task Handshake_failure_log_escapes_certificate_names_and_suppresses_repeats()
    {
        var server = new TlsEnd(TlsEnd.Options(_ca.Node(), _ca) with { AllowedCommonNames = ["node"] });
        var client = new TlsEnd(TlsEnd.Options(_ca.Client("a\n\u001b[2Jb"), _ca));
        var failures = new HandshakeFailures(TlsRole.Peer, server.Log.CreateLogger(), new FakeTimeProvider());

        var (failure, _) = await server.AcceptAsync(client);
        for (var i = 0; i < 100; i++)
        {
            failures.Add(failure!, $"host{i / 10}");
        }

        Assert.Contains("\"a\\u000a\\u001b[2Jb\"", server.Log.Lines[0], StringComparison.Ordinal);
        Assert.Equal(1 + 5, server.Log.Lines.Count);
        Assert.Equal(100, failures.Counts[TlsFailure.NotAllowed]);
    }
}
