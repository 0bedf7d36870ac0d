using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Quorate.Protocol;
using static Quorate.Server.Tests.Grpc.Http2Wire;

namespace Quorate.Checks;

/// <summary>
/// Clients that try to exhaust one node's memory. Their connections stay open until this object is disposed.
/// </summary>
internal sealed class GreedyLoad(string url) : IDisposable
{
    public static readonly ByteString Value = ByteString.CopyFromUtf8(new string('x', 1 << 20));

    private readonly ConcurrentQueue<IDisposable> _open = [];
    private readonly ConcurrentDictionary<StatusCode, int> _outcomes = [];

    public string Outcomes => string.Join(", ", _outcomes.Select(static one => $"{one.Value} {one.Key}"));

    public async Task FillAsync(int values)
    {
        using var channel = GrpcChannel.ForAddress(url);
        for (var i = 0; i < values; i++)
        {
            await new KV.KVClient(channel).PutAsync(
                new PutRequest { Key = ByteString.CopyFromUtf8($"large/{i:000}"), Value = Value });
        }
    }

    /// <summary>Opens streams with a window of 0, so that no response is ever read.</summary>
    public async Task Http2Async(
        int connections, int streams, byte[] headers, byte[] body, int frames = 1, bool ends = true)
    {
        for (var i = 0; i < connections; i++)
        {
            var wire = await ConnectAsync(url, window: 0);
            _open.Enqueue(wire);
            _ = wire.ReadToEndAsync();
            for (var stream = 1; stream < 2 * streams; stream += 2)
            {
                var data = Enumerable.Repeat(Frame(Data, ends ? EndStream : default, stream, body), frames);
                await wire.SendAsync([Frame(Headers, EndHeaders, stream, headers), .. data]);
            }
        }
    }

    public async Task Http1Async(int connections, string head, int bodyBytes)
    {
        byte[] request = [.. Encoding.ASCII.GetBytes(head), .. new byte[bodyBytes]];
        for (var i = 0; i < connections; i++)
        {
            var socket = new TcpClient { ReceiveBufferSize = 4096 };
            _open.Enqueue(socket);
            await socket.ConnectAsync("127.0.0.1", new Uri(url).Port);
            _ = socket.GetStream().WriteAsync(request).AsTask();
        }
    }

    /// <summary>Makes calls all at once on one connection, and reads their responses.</summary>
    public Task CallAsync(int calls, Func<KV.KVClient, Task> call)
    {
        var channel = GrpcChannel.ForAddress(url, new GrpcChannelOptions { MaxReceiveMessageSize = null });
        _open.Enqueue(channel);
        return Task.WhenAll(Enumerable.Range(0, calls).Select(_ => call(new KV.KVClient(channel)).ContinueWith(
            done => _outcomes.AddOrUpdate(
                done.Exception is null ? StatusCode.OK : ((RpcException)done.Exception.InnerException!).StatusCode,
                1, static (_, count) => count + 1),
            TaskScheduler.Default)));
    }

    public void Dispose()
    {
        while (_open.TryDequeue(out var connection))
        {
            connection.Dispose();
        }
    }
}
