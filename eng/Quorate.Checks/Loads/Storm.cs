using System.Collections.Concurrent;
using System.Net.Security;
using System.Net.Sockets;
using Grpc.Core;
using Grpc.Net.Client;
using Quorate.Protocol;

namespace Quorate.Checks;

/// <summary>A bounded storm of bad logins and stalled TLS handshakes against the nodes of a cluster.</summary>
internal sealed class Storm(Cluster cluster)
{
    private const int LoginsPerNode = 20, StalledPerKind = 32;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    private readonly ConcurrentDictionary<StatusCode, int> _logins = [];
    private int _opened, _closedByNode;

    /// <summary>
    /// The number of bad logins by status code. A wrong password gets <see cref="StatusCode.InvalidArgument"/>.
    /// </summary>
    public IReadOnlyDictionary<StatusCode, int> Logins => _logins;

    public int HandshakesOpened => _opened;

    public int HandshakesClosedByNodes => _closedByNode;

    /// <summary>Runs until it is canceled.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        // There are three kinds of stalled connection: they send nothing, half a ClientHello, or a complete one. The
        // third kind reconnects often, to make the node repeat the costly key exchange and signature.
        var hello = await CaptureClientHelloAsync();
        (byte[] Sent, TimeSpan Held)[] kinds =
        [
            ([], Timeout.InfiniteTimeSpan), (hello[..(hello.Length / 2)], Timeout.InfiniteTimeSpan),
            (hello, TimeSpan.FromSeconds(2)),
        ];
        var stalls =
            from node in cluster.Nodes
            from url in (string[])[node.Url, node.PeerUrl]
            from kind in kinds
            from number in Enumerable.Range(0, StalledPerKind)
            select RepeatAsync(() => StallAsync(new Uri(url), kind.Sent, kind.Held, stop), stop);
        await Task.WhenAll([.. stalls, .. cluster.Nodes.Select(node => GuessAsync(node, stop))]);
    }

    private async Task GuessAsync(ClusterNode node, CancellationToken stop)
    {
        using var channel = cluster.OpenChannel(node);
        await Task.WhenAll(Enumerable.Range(0, LoginsPerNode).Select(number =>
            RepeatAsync(() => LoginAsync(channel, number % 2 == 0 ? Accounts.Root : $"unknown{number}", stop), stop)));
    }

    // Uses a new password each time, so that the node must hash it and cannot use a cached result.
    private async Task LoginAsync(GrpcChannel channel, string name, CancellationToken stop)
    {
        var code = StatusCode.OK;
        try
        {
            var request = new AuthenticateRequest { Name = name, Password = Guid.NewGuid().ToString("N") };
            await new Auth.AuthClient(channel).AuthenticateAsync(request, cancellationToken: stop);
        }
        catch (RpcException e)
        {
            stop.ThrowIfCancellationRequested();
            code = e.StatusCode;
        }

        _logins.AddOrUpdate(code, 1, static (_, count) => count + 1);
    }

    private async Task StallAsync(Uri url, byte[] sent, TimeSpan held, CancellationToken stop)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(url.Host, url.Port, stop);
        Interlocked.Increment(ref _opened);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop);
        limit.CancelAfter(held);
        try
        {
            await socket.SendAsync(sent, limit.Token);
            var discarded = new byte[4096];
            while (await socket.ReceiveAsync(discarded, limit.Token) > 0)
            {
                // Discard the node's handshake messages without replying, so that the handshake stalls.
            }
        }
        catch (SocketException)
        {
            // A reset is one way for the node to close the connection.
        }

        Interlocked.Increment(ref _closedByNode);
    }

    private static async Task RepeatAsync(Func<Task> attempt, CancellationToken stop)
    {
        // Start after a random delay of up to two seconds, so that the storm's clients do not all start at once.
        for (var pause = Pause * 10 * Random.Shared.NextDouble(); !stop.IsCancellationRequested; pause = Pause)
        {
            try
            {
                await Task.Delay(pause, stop);
                await attempt();
            }
            catch (OperationCanceledException)
            {
                // The connection was held for long enough, or the storm is over.
            }
        }
    }

    private static async Task<byte[]> CaptureClientHelloAsync()
    {
        var sent = new MemoryStream();
        await using var tls = new SslStream(sent);

        // The handshake writes its ClientHello to the memory stream, and then fails because nothing responds.
        await tls.AuthenticateAsClientAsync("localhost").ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return sent.ToArray();
    }
}
