using System.Net.Sockets;
using System.Runtime.Versioning;
using System.Text;

namespace Quorate.Cli.Tests.Processes;

[UnsupportedOSPlatform("windows")]
[Trait("Tier", "System")]
public sealed class SystemdProcessTests : IDisposable
{
    private readonly TempFolder _directory = new();
    private readonly int _clients = Ports.Take();

    private string NotifySocket => Path.Combine(_directory, "notify");

    [FactNeeding(Needs.Linux)]
    public async Task The_first_member_of_a_cluster_reports_ready_without_a_quorum()
    {
        using var systemd = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        systemd.Bind(new UnixDomainSocketEndPoint(NotifySocket));
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        var message = new byte[256];

        using var node = ServeFirstMember();
        var length = await systemd.ReceiveAsync(message, limit.Token);

        Assert.Equal("READY=1", Encoding.UTF8.GetString(message, 0, length));
        using var http = new HttpClient();
        using var live = await http.GetAsync($"http://127.0.0.1:{_clients}/livez", limit.Token);
        Assert.True(live.IsSuccessStatusCode);
    }

    [FactNeeding(Needs.Linux)]
    public void A_warning_is_logged_if_the_systemd_notification_socket_is_missing()
    {
        using var node = ServeFirstMember();

        Assert.Contains($"warn  Failed to notify systemd at {NotifySocket}", node.AwaitLine("Failed to notify"));
    }

    public void Dispose() => _directory.Dispose();

    private QuorateProcess ServeFirstMember()
    {
        string[] peers = [.. Enumerable.Range(0, 3).Select(_ => $"http://127.0.0.1:{Ports.Take()}")];
        return QuorateProcess.StartWith(
            [("NOTIFY_SOCKET", NotifySocket)],
            "serve", "--name", "n1", "--data-dir", Path.Combine(_directory, "data"),
            "--listen-client-urls", $"http://127.0.0.1:{_clients}", "--listen-peer-urls", peers[0],
            "--initial-cluster", $"n1={peers[0]},n2={peers[1]},n3={peers[2]}");
    }
}
