using System.Net;
using System.Net.Sockets;
using System.Text;
using Grpc.Core;
using Grpc.Health.V1;
using Quorate.Server.Api.Grpc;
using Quorate.Server.Api.Grpc.InProcess;
using Quorate.Server.Tests.Http;
using Quorate.Server.Tests.Peer;

namespace Quorate.Server.Tests.OddRequests;

/// <summary>Regression tests for bugs that <see cref="OddRequestTests"/> found. They do not depend on a seed.</summary>
public sealed class OddRequestRegressionTests
{
    [Fact]
    public async Task Server_does_not_throw_if_a_gateway_client_disconnects_before_its_request_is_fully_read()
    {
        await using var cluster = new OddCluster(seed: 0, "n1");
        var node = cluster.Nodes[0];
        await node.StartAsync();
        await node.Running.PostAsync("/key?wait=1m", """{"a/1":"leader"}""");
        const string Body = "{\"name\":\"YQ==\"}\n";
        using var client = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await client.ConnectAsync(IPAddress.Loopback, new Uri(node.Running.ClientUrl).Port);

        await client.SendAsync(Encoding.ASCII.GetBytes(
            $"POST /v3/election/observe HTTP/1.1\r\nHost: localhost\r\nContent-Length: {Body.Length}\r\n\r\n{Body}"));
        Assert.NotEqual(0, await client.ReceiveAsync(new byte[4096]));
        client.Shutdown(SocketShutdown.Send);
        await TcpParts.WhenEndedAsync(client);

        // Restart the node before checking for faults. Shutdown waits for every connection to end, so any exception
        // from the abandoned call has occurred by then.
        await node.Running.PostAsync("/key?wait=1m", """{"b":"1"}""");
        await node.StartAsync();
        cluster.AssertNoFault();
    }

    // The call must end as cancelled, because Grpc.AspNetCore logs any other exception from a handler as an error.
    [Fact]
    public async Task Failed_stream_write_is_treated_as_a_cancellation_if_the_client_has_disconnected()
    {
        await using var api = await ApiUnderTest.StartAsync();
        using var metrics = new ServerMetrics(null);
        using var relay = new LeaderRelay(api.Services, TimeProvider.System);
        var edge = new GrpcEdge(api.Services, relay, TimeProvider.System, metrics, static _ => { });
        var method = api.Grpc.Methods.Single(static method => method.FullName == "/grpc.health.v1.Health/Watch");
        var handler = edge.Around<HealthCheckRequest, HealthCheckResponse>(
            method, static (HealthCheckRequest _, IServerStreamWriter<HealthCheckResponse> _, ServerCallContext _) =>
                throw new InvalidOperationException("Can't write the message because the request is complete."));

        await Assert.ThrowsAsync<OperationCanceledException>(() => CallAsync(hasLeft: true));
        await Assert.ThrowsAsync<InvalidOperationException>(() => CallAsync(hasLeft: false));

        Task CallAsync(bool hasLeft) => handler(
            new HealthCheckRequest(), null!,
            new InProcessContext(method.FullName, new CallOptions(cancellationToken: new(hasLeft)), isStream: false));
    }
}
