using System.Security.Authentication;
using System.Text.Json.Nodes;
using Quorate.Testing;

namespace Quorate.Load.Tests;

/// <summary>Tests the load generator against a real node with mutual TLS and authentication.</summary>
public sealed class TlsTests
{
    [Fact]
    public async Task Load_generator_sends_the_client_certificate_and_the_auth_token_over_both_grpc_and_http()
    {
        using TestCertificates ca = new(), otherCa = new("Other CA");
        var (server, client) = (ca.Node(), ca.Client("not-a-user"));
        string plain = $"http://{Ports.TakeAddress()}", secure = $"https://{Ports.TakeAddress()}";
        using var fatalErrors = new FatalErrorCheck();
        await using var cluster = new TestCluster(fatalErrors.Options);
        cluster.AddNode(node =>
        {
            (node.ListenClientUrls, node.AdvertiseClientUrls) = ([plain, secure], [secure]);
            node.ClientTls = new()
            {
                CertFile = server.CertFile,
                KeyFile = server.KeyFile,
                TrustedCaFile = ca.CaFile,
                ClientCertAuth = true,
            };

            // Use JWTs to test long header values: their length takes more than one byte in HPACK.
            node.Auth = new()
            {
                BcryptCost = 4,
                Jwt = new() { SignMethod = "HS512", PrivateKeyFile = ca.Write("key", new('s', 64)) },
            };
        });
        await cluster.StartNodesAsync();
        var options = new LoadOptions
        {
            Endpoints = [secure],
            CaFile = ca.CaFile,
            CertFile = client.CertFile,
            KeyFile = client.KeyFile,
            Token = await EnableAuthAsync(plain),
            Outstanding = 8,
            Connections = 2,
            Count = 40,
            Mix = Mix.TryParse("put=50,get=50", out var mix) ? mix : throw new InvalidOperationException(),
        };

        foreach (var isGrpc in (bool[])[true, false])
        {
            var withToken = await MeasureAsync(options with { IsGrpc = isGrpc });
            var withoutToken = await MeasureAsync(options with { IsGrpc = isGrpc, Token = null, Count = 2 });

            Assert.True(withToken.IsClean, withToken.ToText());
            Assert.False(withoutToken.IsClean);
        }

        var distrustful = new LoadRun(options with { CaFile = otherCa.CaFile }, TextWriter.Null);
        await Assert.ThrowsAsync<AuthenticationException>(() => distrustful.CheckTlsAsync(CancellationToken.None));
    }

    // Creates the root user, enables authentication, and returns an auth token for that user.
    private static async Task<string> EnableAuthAsync(string url)
    {
        const string root = """{"name":"root","password":"secret"}""";
        using var http = new HttpClient();
        await CallAsync("role/add", """{"name":"root"}""");
        await CallAsync("user/add", root);
        await CallAsync("user/grant", """{"user":"root","role":"root"}""");
        await CallAsync("enable", "{}");
        return (string)JsonNode.Parse(await CallAsync("authenticate", root))!["token"]!;

        async Task<string> CallAsync(string method, string request)
        {
            using var body = new StringContent(request);
            using var response = await http.PostAsync($"{url}/v3/auth/{method}", body);
            var text = await response.Content.ReadAsStringAsync();
            Assert.True(response.IsSuccessStatusCode, text);
            return text;
        }
    }

    private static Task<LoadResult> MeasureAsync(LoadOptions options) =>
        new LoadRun(options, TextWriter.Null).MeasureAsync(CancellationToken.None);
}
