using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Quorate.Protocol;
using Quorate.TestKit;

namespace Quorate.Compare;

/// <summary>One node of one contender, and the calls that <see cref="OperationRows"/> makes to it.</summary>
internal sealed class OperationNode : IAsyncDisposable
{
    private const int PutsPerTxn = 128, TxnsOutstanding = 4;

    private readonly Side _side;
    private readonly GrpcChannel _channel;

    private OperationNode(Side side)
    {
        _side = side;
        _channel = GrpcChannel.ForAddress(Node.Url, new GrpcChannelOptions
        {
            HttpHandler = new SocketsHttpHandler { UseProxy = false },
            DisposeHttpClient = true,
            MaxReceiveMessageSize = null,
        });
    }

    public ClusterNode Node => _side.Cluster.Nodes[0];

    public KV.KVClient Kv => new(_channel);

    public Lease.LeaseClient Leases => new(_channel);

    /// <summary>The revision that a row's preparation has noted.</summary>
    public long Revision { get; set; }

    /// <summary>The lease that a row's preparation has granted.</summary>
    public long LeaseId { get; set; }

    /// <summary>Starts a node. With certificates it uses TLS, and with <c>isMutual</c> it verifies clients.</summary>
    public static async Task<OperationNode> StartAsync(
        Settings settings, int number, Certificates? certificates, bool isMutual)
    {
        var side = new Side(settings, number, nodes: 1, certificates);
        if (certificates is not null && !isMutual)
        {
            // Later flags override those of the cluster.
            side.Cluster.Flags =
            [
                .. side.Cluster.Flags, "--trusted-ca-file=", "--client-cert-auth=false", "--peer-trusted-ca-file=",
                "--peer-client-cert-auth=false",
            ];
        }

        await side.StartAsync();
        return new OperationNode(side);
    }

    /// <summary>Waits until the node's background work has ended.</summary>
    public Task SettleAsync(bool afterWrites) => _side.SettleAsync(afterWrites);

    /// <summary>Puts keys in transactions, and returns the revision after them.</summary>
    public async Task<long> WriteAsync(IEnumerable<string> keys, int valueBytes, long lease = 0)
    {
        var value = new byte[valueBytes];
        new Random(valueBytes).NextBytes(value);
        await Parallel.ForEachAsync(
            keys.Chunk(PutsPerTxn), new ParallelOptions { MaxDegreeOfParallelism = TxnsOutstanding },
            async (chunk, stop) =>
                await Kv.TxnAsync(new TxnRequest { Success = { chunk.Select(Put) } }, cancellationToken: stop));
        return await _side.ReadRevisionAsync();

        RequestOp Put(string key) => new()
        {
            RequestPut = new PutRequest
            {
                Key = ByteString.CopyFromUtf8(key),
                Value = UnsafeByteOperations.UnsafeWrap(value),
                Lease = lease,
            },
        };
    }

    /// <summary>Opens a stream with one watcher, and waits until that is created.</summary>
    public async Task<AsyncDuplexStreamingCall<WatchRequest, WatchResponse>> WatchAsync(WatchCreateRequest create)
    {
        var stream = new Watch.WatchClient(_channel).Watch();
        await stream.RequestStream.WriteAsync(new WatchRequest { CreateRequest = create });
        await stream.ResponseStream.MoveNext();
        return stream;
    }

    /// <summary>Runs the contender's command line: <c>quorate</c>, or the <c>etcdctl</c> beside etcd.</summary>
    public Task RunCommandAsync(params string[] arguments)
    {
        var build = _side.Contender.Build;
        string[] line =
            _side.Contender.IsEtcd ? [build.Command[0] + "ctl", .. arguments] : build.CommandLine(arguments);
        return Checkout.RunAsync(
            "sh", ["-c", "exec \"$@\" >/dev/null", "sh", .. line, $"--endpoints={Node.Url}", "--command-timeout=120s"]);
    }

    /// <summary>Opens a TLS connection, waits for the server's first HTTP/2 frame, and closes it.</summary>
    public async Task ShakeHandsAsync()
    {
        var options = _side.Cluster.Certificates!.ClientOptions();
        options.TargetHost = "localhost";
        options.ApplicationProtocols = [SslApplicationProtocol.Http2];
        using var socket = new TcpClient { NoDelay = true };
        await socket.ConnectAsync(IPAddress.Loopback, Node.ClientPort);
        await using var tls = new SslStream(socket.GetStream());
        await tls.AuthenticateAsClientAsync(options);

        // The HTTP/2 preface, and an empty SETTINGS frame.
        await tls.WriteAsync("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0"u8.ToArray());
        await tls.ReadExactlyAsync(new byte[1]);
    }

    public ValueTask DisposeAsync()
    {
        _channel.Dispose();
        return _side.DisposeAsync();
    }
}
