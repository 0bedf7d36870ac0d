using System.Security.Cryptography.X509Certificates;

namespace Quorate.Client.Tests.Security;

/// <summary>
/// Tests client TLS. The clients are set to retry transient errors for minutes, so a call that fails promptly proves
/// that its TLS error was not retried.
/// </summary>
public sealed class TlsTests(SecureNode node) : IClassFixture<SecureNode>
{
    private static readonly string[] ServerUsage = [TestCertificates.ServerAuth];

    [TheoryNeeding(Needs.Unix)]
    [InlineData("unix://{directory}/p")]
    [InlineData("unixs:{directory}/n1.test:1")]
    public Task Unix_sockets_serve_gRPC_and_admin_calls(string form) =>
        Every_kind_of_endpoint_serves_gRPC_and_admin_calls(form);

    [Theory]
    [InlineData("{secure}")]
    [InlineData("https://{secure}")]
    [InlineData("http://{plain}")]
    public async Task Every_kind_of_endpoint_serves_gRPC_and_admin_calls(string form)
    {
        var endpoint = form.Replace("{secure}", node.Secure).Replace("{plain}", node.Plain)
            .Replace("{directory}", node.Directory);
        await using var client = new QuorateClient(SecureNode.Patient(endpoint) with { Tls = node.TlsOf("ada") });

        Assert.NotNull((await client.Kv.GetAsync("first")).First);
        Assert.Equal("leader", (await client.Admin.GetStatusAsync()).Role);
    }

    [Theory]
    [InlineData("h,http://h:1,https://h,unix:s,unixs:///s", false, "h:2379 h:1 https://h:2379 unix://s unixs:///s")]
    [InlineData("h,http://h:1,https://h:443,unix:2379", true, "h:2379 http://h:1 https://h:443 unix:2379")]
    public void Parsing_endpoints_keeps_non_default_schemes(string text, bool defaultsToTls, string expected)
    {
        Assert.True(EndpointList.TryParse(text, defaultsToTls, out var endpoints, out _));
        Assert.Equal(expected, string.Join(' ', endpoints));
    }

    [Fact]
    public async Task Repeated_connection_resets_are_not_mistaken_for_a_rejected_certificate()
    {
        using var relay = new FaultyLink(node.Secure);
        await using var client = new QuorateClient(SecureNode.Patient(relay.Endpoint) with { Tls = node.TlsOf("ada") });
        await client.Kv.GetAsync("first");

        relay.ResetsAfterHandshake = 4;

        Assert.NotNull((await client.Kv.GetAsync("first")).First);
        Assert.True(relay.ResetsAfterHandshake <= 0);
    }

    [Fact]
    public async Task Reset_is_not_blamed_on_the_certificate_if_a_working_connection_breaks_during_the_probe()
    {
        using FaultyLink working = new(node.Secure), other = new(node.Secure) { ResetsAfterHandshake = 2 };
        await using var client = new QuorateClient(SecureNode.Patient(working.Endpoint, other.Endpoint) with
        {
            Tls = node.TlsOf("ada"),
            PreferLeader = false,
        });
        await client.Maintenance.GetStatusAsync(client.Endpoints[0]);
        var connections = 0;
        other.CreateStallRule = () =>
        {
            if (++connections == 2)
            {
                working.Reset();
                other.RoundTrip = TimeSpan.FromMilliseconds(500);
            }

            return static _ => false;
        };

        var error = await Record.ExceptionAsync(() => client.Maintenance.GetStatusAsync(client.Endpoints[1]));

        Assert.True(connections >= 2);
        Assert.NotEqual(QuorateErrorReason.TlsHandshakeFailed, (error as QuorateException)?.Reason);
    }

    [Fact]
    public async Task A_request_for_TLS_that_arrives_in_pieces_is_not_mistaken_for_a_plaintext_server()
    {
        using var relay = new FaultyLink(node.Secure)
        {
            ResetsAtFirstRequest = 2,
            PieceBytesMax = 64,
            BytesPerSecond = 4000,
        };
        await using var client = new QuorateClient(SecureNode.Patient(relay.Endpoint) with { Tls = node.TlsOf("ada") });

        Assert.NotNull((await client.Kv.GetAsync("first")).First);
    }

    [Fact]
    public async Task Certificate_objects_work_in_place_of_files_and_a_bad_endpoint_is_skipped()
    {
        var own = node.Certificates.Intermediate("Client CA").Client();
        await using var client = new QuorateClient(SecureNode.Patient(node.Plain, node.Secure) with
        {
            Tls = new()
            {
                CaCertificates = [node.Certificates.Ca],
                Certificate = own.Certificate,
                IntermediateCertificates = [.. own.Intermediates],
                ServerName = "n1.test",
            },
        });

        Assert.Equal(node.Secure, (await client.Kv.PutAsync("objects", "1")).Header.Endpoint);
    }

    [Theory]
    [InlineData("system trust", "signed by an unknown authority")]
    [InlineData("other name", "valid for n1.test, 127.0.0.1, not for n2.test")]
    [InlineData("no certificate", "requires a client certificate")]
    [InlineData("foreign certificate", "rejected the client certificate \"CN=eve\"")]
    [InlineData("expired certificate", "which expired at")]
    [InlineData("plaintext", "expects TLS on this port; connect to https://")]
    [InlineData("plaintext port", "does not use TLS on this port; connect to http://")]
    public async Task A_failed_handshake_names_its_cause_for_every_kind_of_call(string mistake, string expected)
    {
        using var foreign = new TestCertificates("Other CA");
        var good = node.TlsOf("ada");
        var tls = mistake switch
        {
            "system trust" => good with { CaFile = null },
            "other name" => good with { ServerName = "n2.test" },
            "no certificate" => good with { CertFile = null, KeyFile = null },
            "foreign certificate" => With(foreign.Client("eve")),
            "expired certificate" => With(node.Certificates.Issue(
                "old", [], [], DateTimeOffset.UtcNow.AddDays(-2), DateTimeOffset.UtcNow.AddDays(-1))),
            "plaintext" => null,
            _ => good,
        };
        var endpoint = mistake == "plaintext port" ? node.Plain : node.Secure;
        await using var client = new QuorateClient(SecureNode.Patient(endpoint) with { Tls = tls });
        Func<Task>[] calls =
        [
            () => client.Kv.PutAsync("never", "1"),
            () => client.Admin.GetStatusAsync(),
            () => client.Maintenance.GetStatusAsync(endpoint),
            () => client.Watch.WatchAsync("never").FirstAsync().AsTask(),
        ];

        foreach (var call in calls)
        {
            var error = await Assert.ThrowsAsync<QuorateException>(call);
            Assert.Contains(expected, error.Message);
            Assert.Equal(QuorateErrorReason.TlsHandshakeFailed, error.Reason);
        }

        ClientTlsOptions With(TestCertificate own) => good with { CertFile = own.CertFile, KeyFile = own.KeyFile };
    }

    [Theory]
    [InlineData("anchor", null)]
    [InlineData("skip", null)]
    [InlineData("expired", "expired at")]
    [InlineData("usage", "not valid for server authentication")]
    [InlineData("impostor", "unknown authority")]
    public async Task Trusting_an_intermediate_CA_still_rejects_invalid_certificates(string kind, string? expected)
    {
        using var other = new TestCertificates();
        var (issuer, now) = (node.Certificates.Intermediate(), DateTimeOffset.UtcNow);
        using var server = new ScriptedServer(kind switch
        {
            "anchor" => issuer.Node(),
            "expired" => issuer.Issue("n", ServerUsage, ["127.0.0.1"], now.AddDays(-2), now.AddDays(-1)),
            "usage" => issuer.Issue("n", [TestCertificates.ClientAuth], ["127.0.0.1"]),
            "impostor" => Forge(issuer.Node(), issuer.Ca),
            _ => other.Node("n", "elsewhere.test"),
        });
        await using var client = new QuorateClient(SecureNode.Patient(server.Url) with
        {
            Tls = new() { CaFile = issuer.CaFile, InsecureSkipVerify = kind == "skip" },
        });

        var error = await Record.ExceptionAsync(() => client.Admin.GetMembersAsync());

        Assert.Equal(expected is null, error is null);
        Assert.Contains(expected ?? "", error?.Message ?? "");
    }

    [Fact]
    public async Task A_rejected_client_connects_once_its_certificate_and_key_files_are_replaced()
    {
        using var foreign = new TestCertificates("Other CA");
        var (bad, good) = (foreign.Client(), node.TlsOf("ada"));
        await using var client = new QuorateClient(SecureNode.Patient(node.Secure) with
        {
            Tls = good with { CertFile = bad.CertFile, KeyFile = bad.KeyFile },
        });
        await Assert.ThrowsAsync<QuorateException>(() => client.Kv.GetAsync("first"));

        File.Copy(good.CertFile!, bad.CertFile, overwrite: true);
        File.Copy(good.KeyFile!, bad.KeyFile, overwrite: true);

        Assert.NotNull((await client.Kv.GetAsync("first")).First);
    }

    // The same certificate with one bit of its signature changed.
    private static TestCertificate Forge(TestCertificate real, X509Certificate2 issuer)
    {
        var bytes = real.Certificate.RawData;
        bytes[^1] ^= 1;
        var forged = X509CertificateLoader.LoadCertificate(bytes)
            .CopyWithPrivateKey(real.Certificate.GetECDsaPrivateKey()!);
        return real with { Certificate = forged, Intermediates = [issuer] };
    }
}
