using Microsoft.Extensions.Logging;
using Quorate.Server;

namespace Quorate.Client.Tests.Security;

/// <summary>A client that is configured with TLS learns only the addresses that pass its usual verification.</summary>
public sealed class MemberSyncTlsTests
{
    [Fact]
    public async Task Plaintext_addresses_and_wrong_certificates_are_not_used()
    {
        using var certificates = new TestCertificates();
        await using var cluster = new TestCluster();
        string[] secure = [Ports.TakeAddress(), Ports.TakeAddress(), Ports.TakeAddress()];
        AddNode(0, "127.0.0.1");
        AddNode(1, "127.0.0.1");
        AddNode(2, "elsewhere.test");
        await cluster.StartNodesAsync();
        var log = new TestLog(LogLevel.Information);

        await using var client = new QuorateClient(SecureNode.Patient(secure[0]) with
        {
            Tls = new() { CaFile = certificates.CaFile },
            AutoSyncInterval = TimeSpan.FromMilliseconds(100),
            LoggerFactory = log,
        });

        await Wait.UntilAsync(() => client.EndpointsInUse.Count() > 1
            && log.Lines.Any(static line => line.Contains("is valid for elsewhere.test", StringComparison.Ordinal)));
        Assert.Equal([secure[0], $"https://{secure[1]}"], client.EndpointsInUse);

        void AddNode(int index, string host) => cluster.AddNode(node =>
        {
            var own = certificates.Node(node.Name!, host);
            node.ClientTls = new() { CertFile = own.CertFile, KeyFile = own.KeyFile };
            node.ListenClientUrls = node.AdvertiseClientUrls =
                [$"http://{cluster.Nodes[index].Endpoint}", $"https://{secure[index]}"];
        });
    }
}
