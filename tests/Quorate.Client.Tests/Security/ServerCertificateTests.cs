namespace Quorate.Client.Tests.Security;

public sealed class ServerCertificateTests
{
    [Fact]
    public async Task A_server_certificate_that_has_the_host_name_only_as_its_common_name_is_rejected()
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
