using System.Net;
using System.Runtime.ExceptionServices;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Quorate.Protocol;
using Quorate.Server;
using Quorate.Server.Api.Grpc.Direct;
using Quorate.Server.Transport.Http2;

namespace Quorate.Fuzz.Http2;

/// <summary>
/// Runs the server side of an HTTP/2 connection over an in-memory stream. To make fuzzing nearly deterministic, the
/// thread pool has only one thread, and each read waits until the pool is idle.
/// </summary>
internal sealed class MemoryConnection
{
    /// <summary>The paths of two echo methods, which bypass the gRPC library.</summary>
    public const string UnaryPath = "/u", StreamPath = "/s";

    private const int LargeResponsesMax = 8;

    private static readonly byte[] LargeResponse = new byte[200 << 10];

    private static readonly Marshaller<PutRequest> PutMarshaller = new(
        static (put, context) =>
        {
            context.SetPayloadLength(put.CalculateSize());
            put.WriteTo(context.GetBufferWriter());
            context.Complete();
        },
        static _ => throw new NotSupportedException());

    private readonly FailingLogger _logger = new();
    private int _largeResponses;
    private Exception? _undocumented;

    /// <summary>The memory budget of the server.</summary>
    public long BudgetBytes { get; init; } = 1L << 30;

    /// <summary>Whether the server has reached its maximum number of connections.</summary>
    public bool IsServerFull { get; init; }

    /// <summary>Serves a client until it has sent everything, and returns what the server sent.</summary>
    /// <param name="client">Yields the bytes of each read that follows the preface.</param>
    public byte[] Serve(Func<Http2Connection, IEnumerable<byte[]>> client)
    {
        // Inspect every exception as it is thrown. Otherwise one in a task that is never awaited would go unnoticed.
        AppDomain.CurrentDomain.FirstChanceException += OnThrown;
        try
        {
            var sent = Task.Run(() => ServeAsync(client)).GetAwaiter().GetResult();
            _logger.ThrowIfFailed();
            return _undocumented is null ? sent : throw new FindingException("Undocumented exception.", _undocumented);
        }
        finally
        {
            AppDomain.CurrentDomain.FirstChanceException -= OnThrown;
        }
    }

    private static async Task WaitUntilIdleAsync()
    {
        while (ThreadPool.PendingWorkItemCount > 0)
        {
            await Task.Yield();
        }
    }

    private static async Task EchoAsync(
        IAsyncStreamReader<PutRequest> requests, IServerStreamWriter<PutRequest> responses, ServerCallContext call)
    {
        while (await requests.MoveNext(call.CancellationToken))
        {
            await responses.WriteAsync(requests.Current);
        }
    }

    private void OnThrown(object? sender, FirstChanceExceptionEventArgs thrown)
    {
        if (thrown.Exception is not (Http2Exception or RpcException or IOException or OperationCanceledException))
        {
            _undocumented ??= thrown.Exception;
        }
    }

    private async Task<byte[]> ServeAsync(Func<Http2Connection, IEnumerable<byte[]>> client)
    {
        using var admission = new ConnectionLimit(new MemoryBudget(BudgetBytes), max: IsServerFull ? 0 : 1).Admit();
        var limits = new ClientLimits { ConcurrentStreams = 8, KeepAliveInterval = TimeSpan.FromSeconds(200) };
        var socket = new ScriptedStream();
        var connection = new Http2Connection(
            socket, new IPEndPoint(IPAddress.Loopback, 1), new Http2Handlers(RespondAsync, FindDirect, _logger), limits,
            admission);
        using var reads = client(connection).Prepend(Http2Connection.Preface.ToArray()).GetEnumerator();
        socket.Reads = reads;

        await connection.RunAsync();
        await connection.Over;
        await WaitUntilIdleAsync();
        return socket.ToArray();
    }

    private IDirectMethod? FindDirect(RequestHead head) => head.Target switch
    {
        UnaryPath => new DirectMethod<PutRequest, PutRequest>(
            PutRequest.Parser, static put => !put.PrevKv, static (put, _) => Task.FromResult(put), PutMarshaller,
            _logger),
        StreamPath => new DirectStreamMethod<PutRequest, PutRequest>(PutRequest.Parser, EchoAsync, _logger),
        _ => null,
    };

    private async Task RespondAsync(HttpContext http)
    {
        try
        {
            switch (http.Request.Path.Value)
            {
                case "/echo":
                    await http.Request.BodyReader.CopyToAsync(http.Response.BodyWriter, http.RequestAborted);
                    http.Response.AppendTrailer("queries", $"{http.Request.Query.Count}");
                    break;
                case "/hold" or "/watch":
                    await new TaskCompletionSource().Task.WaitAsync(http.RequestAborted)
                        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    break;
                case "/large" when ++_largeResponses <= LargeResponsesMax:
                    await http.Response.Body.WriteAsync(LargeResponse, http.RequestAborted);
                    break;
                default:
                    http.Response.StatusCode = StatusCodes.Status404NotFound;
                    break;
            }
        }
        catch (OverBudgetException)
        {
            http.Abort();
        }
    }

    // Reads return the scripted client input. The base MemoryStream collects what the server writes.
    private sealed class ScriptedStream : MemoryStream
    {
        private ReadOnlyMemory<byte> _unread;

        public IEnumerator<byte[]> Reads { get; set; } = null!;

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken)
        {
            while (_unread.IsEmpty)
            {
                await WaitUntilIdleAsync();
                cancellationToken.ThrowIfCancellationRequested();
                if (!Reads.MoveNext())
                {
                    return 0;
                }

                _unread = Reads.Current;
            }

            var count = Math.Min(buffer.Length, _unread.Length);
            _unread[..count].CopyTo(buffer);
            _unread = _unread[count..];
            return count;
        }
    }
}
