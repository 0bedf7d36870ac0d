namespace Quorate.Client.Tests.Security;

public sealed class ServerCertificateTests
{
    [Fact]
    public async Task The_common_name_is_not_a_host_name()
    {
        using var ca = new TestCertificates();
        using var server = new ScriptedServer(ca.Issue("n1.test", usages: [], hosts: []));
        await using var client = new QuorateClient(SecureNode.Patient(server.Url) with
        {
            Tls = new() { CaFile = ca.CaFile, ServerName = "n1.test" },
        });

        var error = await Assert.ThrowsAsync<QuorateException>(() => client.Admin.GetMembersAsync());

        Assert.Contains("it has no SANs", error.Message);
    }
}
