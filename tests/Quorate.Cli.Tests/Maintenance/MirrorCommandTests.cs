using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Maintenance;

/// <summary>
/// Mirrors one prefix to another on the same node. Mirroring to and from etcd is tested in Compat.Tests.
/// </summary>
public sealed class MirrorCommandTests(RealNode node) : IClassFixture<RealNode>
{
    [Fact]
    public async Task Stopped_mirror_resumes_from_the_revision_that_it_printed()
    {
        string[] mirror = ["make-mirror", node.Endpoint, "--prefix=from/", "--no-dest-prefix"];
        await node.RunAsync("put", "from/a", "1");
        using var first = LongRun.Start(node, mirror);
        await first.AwaitAsync("Copied 1 keys as of revision 2");
        Assert.EndsWith("use --rev 3 to resume\n", (await first.StopAsync()).Out);

        await node.RunAsync("del", "from/a");
        await node.RunAsync("put", "from/", "has no name without its prefix");
        await node.RunAsync("put", "from/b", "2");
        using var second = LongRun.Start(node, [.. mirror, "--rev=3"]);
        using var watch = LongRun.Start(node, "watch", "a", "c", "--rev=1");

        await watch.AwaitAsync("PUT\na\n1\nDELETE\na\n\nPUT\nb\n2\n");
        Assert.Equal((0, 0), ((await second.StopAsync()).ExitCode, (await watch.StopAsync()).ExitCode));
    }

    [Fact]
    public async Task Waiting_revisions_share_a_transaction()
    {
        var own = new RealNode();
        await own.InitializeAsync();
        try
        {
            await Task.WhenAll(Enumerable.Range(0, 300).Select(i => own.Client.Kv.PutAsync($"a/{i}", "1")));
            var last = await own.Client.Kv.PutAsync("a/last", "1");

            using var mirror =
                LongRun.Start(own, "make-mirror", own.Endpoint, "--prefix=a/", "--dest-prefix=b/", "--rev=2");
            using var watch = LongRun.Start(own, "watch", "b/last", "--rev=1");
            await watch.AwaitAsync("PUT");

            var copies = await own.Client.Kv.GetAsync(Client.KeyRange.Prefix("b/"));
            Assert.Equal((301, last.Header.Revision + 1), (copies.Count, copies.Header.Revision));
        }
        finally
        {
            await own.DisposeAsync();
        }
    }

    [Theory]
    [InlineData("its own writes", "--dest-prefix=copy/")]
    [InlineData("cannot be combined", "--dest-prefix=a", "--no-dest-prefix")]
    [InlineData("cannot be combined", "--standby", "--rev=5")]
    [InlineData("at least 2", "--standby", "--max-txn-ops=1")]
    [InlineData("not an IP address and port", "--listen-metrics=9379")]
    [InlineData("is not a standby", "--promote")]
    public async Task Make_mirror_rejects_invalid_arguments(string words, params string[] flags) =>
        Assert.Contains(words, (await node.RunAsync(["make-mirror", node.Endpoint, .. flags])).Error);

    [Fact]
    public async Task Mirroring_a_cluster_to_itself_is_rejected_even_through_a_different_address()
    {
        using var mirror = LongRun.Start(node, "make-mirror", $"localhost:{node.Endpoint.Split(':')[1]}");

        Assert.Contains("its own writes", (await mirror.EndAsync()).Error);
    }
}
