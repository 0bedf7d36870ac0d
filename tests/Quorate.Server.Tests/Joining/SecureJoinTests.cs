using System.Net;
using Quorate.Protocol;
using Quorate.Server.Tests.Nodes;

namespace Quorate.Server.Tests.Joining;

/// <summary>Joining, and the other calls between nodes, over TLS and unix sockets and with authentication.</summary>
[Trait("Tier", "Extended")]
public sealed class SecureJoinTests : IAsyncLifetime
{
    private readonly TestCertificates _clientCa = new("Client CA");
    private readonly TestCertificates _peerCa = new("Peer CA");
    private readonly TlsMember _first = new("n1");
    private readonly TlsMember _second = new("n2");

    public SecureJoinTests()
    {
        foreach (var member in new[] { _first, _second })
        {
            (member.ClientTls, member.PeerTls) = (TlsMember.Mutual(_clientCa), TlsMember.Mutual(_peerCa));
            member.PeerUrls = [member.Url("https", 0)];
        }

        _first.ClientUrls =
            [_first.Url("https", 1), _first.Url("http", 2), _first.Url("unixs", 1), _first.Url("unix", 2)];
    }

    public Task InitializeAsync() => _first.StartAsync();

    [Fact]
    public async Task Node_can_make_http_and_grpc_calls_to_another_node_over_every_url_scheme()
    {
        await _second.StartAsync();
        var outgoing = _second.Server.Services.Outgoing;

        foreach (var url in _first.ClientUrls)
        {
            using var connection = outgoing.Open(url, TimeSpan.FromMinutes(1))!;
            using var request = new HttpRequestMessage(HttpMethod.Get, connection.UriOf("/status"));
            using var response = await connection.SendAsync(request, CancellationToken.None);
            using var channel = connection.CreateChannel();
            var status = await new Maintenance.MaintenanceClient(channel).StatusAsync(new StatusRequest());

            Assert.Equal(HttpStatusCode.OK, response.StatusCode);
            Assert.Equal(_first.Status.Raft.Self.Value, status.Header.MemberId);
        }

        Assert.Equal(_first.ClientUrls[0], outgoing.Choose(_first.ClientUrls.Reverse()));
    }

    [Fact]
    public async Task A_peer_certificate_is_enough_to_join_a_cluster_with_authentication()
    {
        await EnableAuthenticationAsync();

        await _second.JoinAsync(_first.Url("https", 1));

        await _second.Log.AwaitAsync("Joined");
        Assert.Equal(_second.PeerUrls, _first.Status.FindName("n2")!.PeerUrls);
    }

    [Fact]
    public async Task Joining_without_a_peer_certificate_requires_the_root_password_and_never_logs_it()
    {
        await EnableAuthenticationAsync();
        var target = _first.Url("http", 2);

        await _second.JoinAsync(target);
        await _second.Log.AwaitAsync("start this node with --join-user root");
        await _second.StopAsync();
        await _second.JoinAsync(target, new NetworkCredential("root", "wrong-secret"));
        await _second.Log.AwaitAsync("check the password of --join-user");
        await _second.StopAsync();
        await _second.JoinAsync(target, new NetworkCredential("root", "right-secret"));
        await _second.Log.AwaitAsync("Joined");

        Assert.DoesNotContain(
            _first.Log.Lines.Concat(_second.Log.Lines), line => line.Contains("-secret", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("http", "that port requires TLS")]
    [InlineData("https", "rejected this node's certificate")]
    public async Task A_failed_join_names_the_cause(string scheme, string expected)
    {
        using var foreign = new TestCertificates("Foreign CA");
        _second.PeerTls = TlsMember.Mutual(foreign);

        await _second.JoinAsync(_first.Url(scheme, 1));

        Assert.Contains("Cannot join", await _second.Log.AwaitAsync(expected), StringComparison.Ordinal);
    }

    public async Task DisposeAsync()
    {
        await _second.DisposeAsync();
        await _first.DisposeAsync();
        _clientCa.Dispose();
        _peerCa.Dispose();
    }

    private async Task EnableAuthenticationAsync()
    {
        var auth = new Protocol.Auth.AuthClient(_first.Server.CallInvoker);
        await auth.UserAddAsync(new AuthUserAddRequest { Name = "root", Password = "right-secret" });
        await auth.RoleAddAsync(new AuthRoleAddRequest { Name = "root" });
        await auth.UserGrantRoleAsync(new AuthUserGrantRoleRequest { User = "root", Role = "root" });
        await auth.AuthEnableAsync(new AuthEnableRequest());
    }
}
