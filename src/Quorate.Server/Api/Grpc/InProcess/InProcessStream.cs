using System.Threading.Channels;
using Grpc.Core;

namespace Quorate.Server.Api.Grpc.InProcess;

/// <summary>One direction of an in-process stream. The writer waits while too many messages are unread.</summary>
internal sealed class InProcessStream<T> : IAsyncStreamReader<T>, IServerStreamWriter<T>, IClientStreamWriter<T>
    where T : class
{
    private const int UnreadMax = 16;

    private readonly Channel<T> _messages = Channel.CreateBounded<T>(
        new BoundedChannelOptions(UnreadMax) { SingleReader = true, SingleWriter = true });

    /// <inheritdoc/>
    public T Current { get; private set; } = null!;

    /// <inheritdoc/>
    public WriteOptions? WriteOptions { get; set; }

    /// <summary>Completes the stream. Messages that were already written can still be read.</summary>
    public void End(RpcException? fault) => _messages.Writer.TryComplete(fault);

    /// <inheritdoc/>
    public async Task<bool> MoveNext(CancellationToken cancellationToken)
    {
        if (!await _messages.Reader.WaitToReadAsync(cancellationToken) || !_messages.Reader.TryRead(out var next))
        {
            return false;
        }

        Current = next;
        return true;
    }

    /// <inheritdoc/>
    public Task WriteAsync(T message) => WriteAsync(message, CancellationToken.None);

    /// <inheritdoc/>
    public Task WriteAsync(T message, CancellationToken cancellationToken) =>
        _messages.Writer.WriteAsync(message, cancellationToken).AsTask();

    /// <inheritdoc/>
    public Task CompleteAsync()
    {
        End(fault: null);
        return Task.CompletedTask;
    }
}
