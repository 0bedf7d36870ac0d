using System.Net;
using System.Net.Sockets;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Cluster;

public sealed class SlowHandshakeTests
{
    [Fact]
    public async Task Error_names_the_option_that_limits_the_handshake()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();

        var run = await TestRun.OfAsync(
            ["get", "k", "--endpoints", $"https://{silent.LocalEndpoint}", "--dial-timeout", "1s", "--timeout", "1m"]);

        Assert.Contains("handshake timed out; if the member or the network is slow, raise --dial-timeout", run.Error);
    }
}
