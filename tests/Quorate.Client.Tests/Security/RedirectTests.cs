namespace Quorate.Client.Tests.Security;

/// <summary>Tests which redirect targets and endpoints receive the client's credentials.</summary>
public sealed class RedirectTests : IDisposable
{
    private const string Bearer = "Authorization: Bearer t0ken";

    private readonly TestCertificates _ca = new();

    public void Dispose() => _ca.Dispose();

    [Fact]
    public async Task A_redirect_to_a_member_is_followed_with_the_token()
    {
        using var leader = new ScriptedServer(_ca.Node());
        using var follower = new ScriptedServer(_ca.Node()) { RedirectsTo = leader.Url, Member = leader.Url };
        await using var client = NewClient(follower.Url);

        await client.Admin.StepDownAsync();

        Assert.Contains(Bearer, Assert.Single(leader.Requests));
    }

    [Theory]
    [InlineData(true, "is not the URL of any member")]
    [InlineData(false, "does not use TLS")]
    public async Task A_redirect_to_a_non_member_or_to_plaintext_is_not_followed(bool isStranger, string expected)
    {
        using var target = new ScriptedServer(isStranger ? _ca.Node() : null);
        using var follower = new ScriptedServer(_ca.Node())
        {
            RedirectsTo = target.Url,
            Member = isStranger ? "" : target.Url,
        };
        await using var client = NewClient(follower.Url);

        var error = await Assert.ThrowsAsync<QuorateException>(() => client.Admin.StepDownAsync());

        Assert.Contains(expected, error.Message);
        Assert.Empty(target.Requests);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task TLS_client_sends_its_token_in_plaintext_only_to_a_configured_endpoint(bool isConfigured)
    {
        using var secure = new ScriptedServer(_ca.Node());
        using var plain = new ScriptedServer();
        await using var client = NewClient(isConfigured ? [secure.Url, plain.Url] : [secure.Url]);

        await client.Admin.GetMembersAsync(plain.Url + "/");

        Assert.Equal(isConfigured, Assert.Single(plain.Requests).Contains(Bearer, StringComparison.Ordinal));
    }

    private QuorateClient NewClient(params string[] endpoints) => new(SecureNode.Patient(endpoints) with
    {
        Tls = new() { CaFile = _ca.CaFile },
        Credentials = ClientCredentials.FromToken("t0ken\n"),
    });
}
