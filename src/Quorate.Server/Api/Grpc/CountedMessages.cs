using Google.Protobuf;
using Grpc.Core;
using Quorate.Protocol;
using Quorate.Server.Api.Grpc.Marshalling;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Grpc;

/// <summary>Counts the messages of gRPC calls and their encoded size, for metrics.</summary>
internal static class CountedMessages
{
    /// <summary>The encoded size of a request or response.</summary>
    public static int SizeOf(object message) => message switch
    {
        RequestBytes request => request.Length,
        EncodedRange range => range.MessageLength,
        EncodedEvents events => events.MessageLength,
        _ => ((IMessage)message).CalculateSize(),
    };

    /// <summary>Counts the requests of a stream.</summary>
    public sealed class Reader<T>(IAsyncStreamReader<T> inner, MethodStats tally, Action<Cost> record)
        : IAsyncStreamReader<T>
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
                var bytes = SizeOf(Current);
                tally.Receive(bytes);
                record(new Cost(Requests: 1, bytes));
            }

            return hasNext;
        }
    }

    /// <summary>Counts the responses of a stream, and charges large ones to the memory budget.</summary>
    public sealed class Writer<T>(
        IServerStreamWriter<T> inner, MethodStats tally, MemoryReservation? memory, Action<Cost> record)
        : IServerStreamWriter<T>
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
            // Skip watch responses: a watch stream charges them to the memory budget itself, and waits for memory
            // instead of failing.
            var bytes = SizeOf(message);
            if (memory is not null && message is not (EncodedEvents or WatchResponse))
            {
                if (bytes >= SendBacklog.LargeBytes && !memory.TryReserve(bytes))
                {
                    throw GrpcErrors.Of(memory.Reject());
                }

                // An EncodedRange hands its buffers to the transport, so its memory can be released once it is sent.
                // Any other message stays counted against the memory budget, because the handler may hold on to it
                // until the next send.
                if (message is EncodedRange)
                {
                    memory.ReleaseWhenSent();
                }
                else
                {
                    memory.Resize(bytes);
                }
            }

            tally.Send(bytes);
            record(new Cost(Bytes: bytes));
            return message;
        }
    }
}
