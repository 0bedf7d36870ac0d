using System.Net;
using System.Text;
using Quorate.Node;
using Quorate.Server.Tests.Http;

namespace Quorate.Server.Tests.Nodes;

/// <summary>
/// A client that connects to the peer port, or a peer that connects to the client port, gets an error with the correct
/// address.
/// </summary>
public sealed class PortMixUpTests : IAsyncLifetime
{
    private readonly RunningNode _node = new();

    public Task InitializeAsync() => _node.StartAsync();

    public async Task DisposeAsync() => await _node.DisposeAsync();

    [Fact]
    public async Task Client_that_connects_to_the_peer_port_by_mistake_gets_an_error_with_the_client_url()
    {
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var answers = new List<Answer>();
        foreach (var body in new[] { null, "{}", new string('v', 300_000) })
        {
            using var request = new HttpRequestMessage(
                body is null ? HttpMethod.Get : HttpMethod.Put, $"http://{_node.PeerAddress}/key/a");
            request.Content = body is null ? null : new ByteArrayContent(Encoding.UTF8.GetBytes(body));
            using var response = await client.SendAsync(request);
            answers.Add(await Answer.ReadAsync(response));
        }

        Assert.All(answers, answer =>
        {
            Assert.Equal((HttpStatusCode.MisdirectedRequest, "misdirected"), (answer.Status, answer.Code));
            Assert.Equal("not_done", answer.Outcome);
            Assert.Contains("this is the Raft peer port of \"n1\"", answer.Message, StringComparison.Ordinal);
            Assert.Contains(_node.ClientUrl, answer.Message, StringComparison.Ordinal);
        });
        var line = Assert.Single(
            _node.Log.Lines, line => line.Contains("sent an HTTP request", StringComparison.Ordinal));
        Assert.StartsWith("127.0.0.1:", line, StringComparison.Ordinal);
        Assert.Contains(_node.ClientUrl, line, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Peer_that_connects_to_the_client_port_by_mistake_gets_an_error_with_the_peer_url()
    {
        await using var second = new RunningNode("n2");
        second.InitialCluster = [new StartMember("n1", [_node.ClientUrl]), new StartMember("n2", second.PeerUrls)];
        await second.StartAsync();

        var dialer = await second.Log.AwaitAsync("rejected this node (ClientPort)");
        var dialed = await _node.Log.AwaitAsync("connected to the client port");

        Assert.Contains("this is the client port of \"n1\"", dialer, StringComparison.Ordinal);
        Assert.Contains($"http://{_node.PeerAddress}", dialer, StringComparison.Ordinal);
        Assert.StartsWith("Member \"n2\" at 127.0.0.1:", dialed, StringComparison.Ordinal);
        Assert.Contains($"http://{_node.PeerAddress}", dialed, StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.OK, (await _node.PostAsync("/key?wait=1m", """{"a":"1"}""")).Status);
    }

    [Fact]
    public async Task Adding_a_member_by_its_client_address_fails_with_an_error_that_gives_its_peer_address()
    {
        await using var second = new RunningNode("n2");
        await second.StartAsync();
        var address = new Uri(second.ClientUrl).Authority;

        var answer = await _node.PostAsync("/members", $$"""{"name":"n2","address":"{{address}}"}""");

        Assert.Equal(HttpStatusCode.Conflict, answer.Status);
        Assert.Contains($"use its peer address, http://{second.PeerAddress}", answer.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Join_request_sent_to_the_peer_port_gets_an_error_that_explains_which_port_to_use()
    {
        await using var second = new RunningNode("n2");
        second.Join = new JoinOptions { Targets = [_node.PeerAddress], Addresses = [second.PeerAddress] };
        second.StartsUnconfigured = true;
        await second.StartAsync();

        var line = await second.Log.AwaitAsync("Cannot join the cluster");
        var put = await second.PostAsync("/key", """{"a":"1"}""");

        foreach (var words in new[] { line, put.Message })
        {
            Assert.Contains("this is the Raft peer port of \"n1\"", words, StringComparison.Ordinal);
            Assert.Contains($"clients must use {_node.ClientUrl}", words, StringComparison.Ordinal);
        }
    }
}
