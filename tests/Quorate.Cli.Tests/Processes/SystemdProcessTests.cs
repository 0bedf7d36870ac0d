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
    private readonly string[] _peers = [.. Enumerable.Range(0, 3).Select(_ => $"http://127.0.0.1:{Ports.Take()}")];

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

    [TheoryNeeding(Needs.Linux)]
    [InlineData("quorate", "serve", "--notify-ready=quorum")]
    [InlineData("etcd")]
    public async Task Member_reports_ready_only_with_a_quorum_if_it_is_set_to_or_named_etcd(
        string name, params string[] arguments)
    {
        using var systemd = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        systemd.Bind(new UnixDomainSocketEndPoint(NotifySocket));
        var link = Path.Combine(_directory, name);
        File.CreateSymbolicLink(link, Path.ChangeExtension(Build.UnderTest.Executable, null));

        using var first = new ChildProcess(
            [link, .. arguments, .. FlagsOf(0, _clients)], [("NOTIFY_SOCKET", NotifySocket)]);
        first.AwaitLine("Serving clients");
        using var second = QuorateProcess.Start(["serve", .. FlagsOf(1, Ports.Take())]);
        second.AwaitLine("Serving clients");
        Assert.Equal(0, systemd.Available);
        using var third = QuorateProcess.Start(["serve", .. FlagsOf(2, Ports.Take())]);

        await Wait.UntilAsync(() => systemd.Available > 0);
    }

    [FactNeeding(Needs.Linux)]
    public void A_warning_is_logged_if_the_systemd_notification_socket_is_missing()
    {
        using var node = ServeFirstMember();

        Assert.Contains($"warn  Failed to notify systemd at {NotifySocket}", node.AwaitLine("Failed to notify"));
    }

    public void Dispose() => _directory.Dispose();

    private QuorateProcess ServeFirstMember() =>
        QuorateProcess.StartWith([("NOTIFY_SOCKET", NotifySocket)], ["serve", .. FlagsOf(0, _clients)]);

    private string[] FlagsOf(int member, int clients) =>
    [
        "--name", $"n{member}", "--data-dir", Path.Combine(_directory, $"n{member}"),
        "--listen-client-urls", $"http://127.0.0.1:{clients}", "--listen-peer-urls", _peers[member],
        "--initial-cluster", $"n0={_peers[0]},n1={_peers[1]},n2={_peers[2]}",
    ];
}
