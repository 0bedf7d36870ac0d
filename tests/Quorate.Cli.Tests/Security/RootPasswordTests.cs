using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Cli.Tests.Fakes;
using Quorate.Protocol;
using Quorate.Server;

namespace Quorate.Cli.Tests.Security;

/// <summary>Members that are given a root password enable authentication before they serve.</summary>
public sealed class RootPasswordTests : IDisposable
{
    private readonly TempFolder _root = new();
    private readonly string[] _peers = [.. Enumerable.Range(0, 3).Select(_ => $"http://{Ports.TakeAddress()}")];

    [Fact]
    public async Task New_cluster_serves_no_anonymous_request()
    {
        await using var first = await StartAsync("secret", member: 0, members: 3);
        await using var second = await StartAsync("secret", member: 1, members: 3);
        await using var third = await StartAsync("secret", member: 2, members: 3);

        await Task.WhenAll(new[] { first, second, third }.Select(node => LogInAsync(node, "secret")));
    }

    [Fact]
    public async Task Password_is_set_only_if_authentication_is_off()
    {
        await using (var node = await StartAsync("first"))
        {
            await LogInAsync(node, "first");
        }

        await using (var node = await StartAsync("second"))
        {
            await new Auth.AuthClient(node.CallInvoker).AuthDisableAsync(new(), await LogInAsync(node, "first"));
        }

        await using var again = await StartAsync("third");
        await LogInAsync(again, "third");
    }

    public void Dispose() => _root.Dispose();

    // Anonymous requests must fail at all times. The login follows once they fail for the lack of a user.
    private static async Task<Metadata> LogInAsync(QuorateServer node, string password)
    {
        var (kv, key) = (new KV.KVClient(node.CallInvoker), ByteString.CopyFromUtf8("a"));
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        RpcException error;
        do
        {
            await Assert.ThrowsAsync<RpcException>(
                () => kv.RangeAsync(new() { Key = key, Serializable = true }).ResponseAsync);
            error = await Assert.ThrowsAsync<RpcException>(() => kv.PutAsync(new() { Key = key }).ResponseAsync);
            await Task.Delay(1, limit.Token);
        }
        while (error.Status.Detail != "etcdserver: user name is empty");

        var login = await new Auth.AuthClient(node.CallInvoker)
            .AuthenticateAsync(new() { Name = "root", Password = password });
        return new() { { "token", login.Token } };
    }

    private Task<QuorateServer> StartAsync(string password, int member = 0, int members = 1)
    {
        var list = string.Join(',', _peers.Take(members).Select((url, at) => $"n{at}={url}"));
        var settings = StartLineRun.Of(
            $"--name n{member} --listen-client-urls http://127.0.0.1:0 --listen-peer-urls {_peers[member]} "
            + $"--initial-cluster {list} --bcrypt-cost 4",
            ("ETCD_ROOT_PASSWORD", password), ("ETCD_DATA_DIR", Path.Join(_root, $"n{member}"))).Settings;
        return QuorateServer.StartAsync(
            settings.ToServerOptions(), settings.ToMemberOptions(), NullLoggerFactory.Instance, null, default);
    }
}
