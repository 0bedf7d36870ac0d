using Microsoft.AspNetCore.Http;
using Quorate.Cli.S3;
using Quorate.Cli.Tests.Fakes;
using Quorate.Cli.Tests.Processes;

namespace Quorate.Cli.Tests.Backups;

/// <summary>An S3 server whose response bodies arrive late and in pieces.</summary>
[Trait("Tier", "System")]
public sealed class SlowS3Tests
{
    [Fact]
    public async Task Node_serves_requests_while_a_response_body_is_incomplete()
    {
        var (port, served) = (Ports.Take(), new TaskCompletionSource<bool>());
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await using var s3 = await FakeNode.StartAsync(async (_, response) =>
        {
            for (var piece = 0; piece < 50; piece++)
            {
                await http.GetStringAsync($"http://127.0.0.1:{port}/version");
                await response.WriteAsync(piece == 0 ? "<Result>" : " ");
            }

            // A frozen node responds only after it has abandoned the request.
            served.TrySetResult(!response.HttpContext.RequestAborted.IsCancellationRequested);
        });

        using var node = QuorateProcess.StartWith(
            [.. VariablesFor(s3), ("DOTNET_SYSTEM_NET_SOCKETS_THREAD_COUNT", "1")],
            "serve", "--in-memory", $"--listen-peer-urls=http://{Ports.TakeAddress()}",
            $"--listen-client-urls=http://127.0.0.1:{port}", "--backup-dir=s3://bucket/p");

        Assert.True(await served.Task.WaitAsync(TimeSpan.FromMinutes(1)), node.Output);
    }

    [Fact]
    public async Task Request_times_out_only_when_it_makes_no_progress()
    {
        var (timeout, attempts) = (TimeSpan.FromSeconds(2), 0);
        await using var s3 = await FakeNode.StartAsync(async (_, response) =>
        {
            var pause = ++attempts == 1 ? Timeout.InfiniteTimeSpan : timeout / 20;
            for (var piece = 0; piece < 50; piece++)
            {
                await response.WriteAsync(piece == 0 ? "<Result>" : " ");
                await Task.Delay(pause, response.HttpContext.RequestAborted);
            }

            await response.WriteAsync("<KeyCount>7</KeyCount></Result>");
        });
        Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");
        using var connection = new S3Connection(S3Settings.Read(VariablesFor(s3).ToDictionary().GetValueOrDefault));

        var listing = Task.Run(() => connection.Call(
            "list", static (client, token) => client.ListObjectsV2Async(new() { BucketName = "bucket" }, token),
            timeout, CancellationToken.None));

        Assert.Equal(7, (await listing.WaitAsync(TimeSpan.FromMinutes(1))).KeyCount);
    }

    [Fact]
    public async Task Response_that_trickles_for_ever_is_abandoned()
    {
        var (clock, attempts) = (new RetryClock(), 0);
        await using var s3 = await FakeNode.StartAsync(async (_, response) =>
        {
            response.StatusCode = 503;
            for (var isEndless = ++attempts == 1; isEndless;)
            {
                await response.WriteAsync(" ");
                clock.Advance(TimeSpan.FromSeconds(2));
                await Task.Delay(10, response.HttpContext.RequestAborted);
            }
        });
        using var http = new AwsHttp("S3", clock, usesProxy: false);

        var call = Task.Run(() => http.Call(
            "list", token => http.Client.GetStringAsync($"http://{s3.Endpoint}", token),
            TimeSpan.FromSeconds(3), CancellationToken.None));

        await Assert.ThrowsAsync<AwsException>(() => call.WaitAsync(TimeSpan.FromMinutes(1)));
    }

    private static IEnumerable<(string, string)> VariablesFor(FakeNode s3) => S3Server
        .VariablesFor($"http://{s3.Endpoint}").Select(static pair => (pair.Split('=')[0], pair.Split('=')[1]));
}
