using Google.Protobuf;
using Grpc.Core;
using Quorate.Server.Grpc.Marshalling;

namespace Quorate.Server.Grpc;

/// <summary>Counts the messages of calls, and their bytes as protobuf.</summary>
internal static class CountedMessages
{
    /// <summary>The size of a request or an answer.</summary>
    public static int SizeOf(object message) => message switch
    {
        EncodedRange range => range.MessageLength,
        EncodedEvents events => events.MessageLength,
        _ => ((IMessage)message).CalculateSize(),
    };

    /// <summary>The requests of a stream.</summary>
    public sealed class Reader<T>(IAsyncStreamReader<T> inner, MethodTally tally) : IAsyncStreamReader<T>
        where T : class
    {
        /// <inheritdoc/>
        public T Current => inner.Current;

        /// <inheritdoc/>
        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            var hasNext = await inner.MoveNext(cancellationToken);
            if (hasNext)
            {
                tally.Receive(SizeOf(Current));
            }

            return hasNext;
        }
    }

    /// <summary>The answers of a stream.</summary>
    public sealed class Writer<T>(IServerStreamWriter<T> inner, MethodTally tally) : IServerStreamWriter<T>
        where T : class
    {
        /// <inheritdoc/>
        public WriteOptions? WriteOptions { get => inner.WriteOptions; set => inner.WriteOptions = value; }

        /// <inheritdoc/>
        public Task WriteAsync(T message) => inner.WriteAsync(Count(message));

        /// <inheritdoc/>
        public Task WriteAsync(T message, CancellationToken cancellationToken) =>
            inner.WriteAsync(Count(message), cancellationToken);

        private T Count(T message)
        {
            tally.Send(SizeOf(message));
            return message;
        }
    }
}
