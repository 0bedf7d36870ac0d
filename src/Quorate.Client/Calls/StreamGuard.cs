using Grpc.Core;

namespace Quorate.Client.Calls;

/// <summary>
/// Makes streams fail as unary calls do, with an <see cref="RpcException"/> that <see cref="CallFault"/> classifies.
/// When a connection breaks during a read or write, gRPC may throw the transport's own exception instead. And a write
/// that is waiting for flow control may never complete if the server ends the stream.
/// </summary>
/// <remarks>This is not an interceptor, because an interceptor would allocate for each unary call.</remarks>
internal sealed class StreamGuard(CallInvoker inner) : CallInvoker
{
    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) =>
        inner.AsyncUnaryCall(method, host, options, request);

    public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request)
    {
        var call = inner.AsyncServerStreamingCall(method, host, options, request);
        return call.With(new Reader<TResponse>(call.ResponseStream), call.Dispose);
    }

    public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options)
    {
        var call = inner.AsyncDuplexStreamingCall(method, host, options);
        var reader = new Reader<TResponse>(call.ResponseStream);
        return call.With(new Writer<TRequest>(call.RequestStream, reader.Ended), reader, () =>
        {
            call.Dispose();
            reader.End();
        });
    }

    public override TResponse BlockingUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) =>
        throw new NotSupportedException("the client makes no blocking calls");

    public override AsyncClientStreamingCall<TRequest, TResponse> AsyncClientStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options) =>
        throw new NotSupportedException("the protocol has no client streaming calls");

    private sealed class Reader<T>(IAsyncStreamReader<T> stream) : IAsyncStreamReader<T>
    {
        private readonly TaskCompletionSource<RpcException?> _ended =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public T Current => stream.Current;

        /// <summary>Completes when the stream has ended, with its error if it has one.</summary>
        public Task<RpcException?> Ended => _ended.Task;

        public void End(RpcException? error = null) => _ended.TrySetResult(error);

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            try
            {
                var hasNext = await stream.MoveNext(cancellationToken).ConfigureAwait(false);
                if (!hasNext)
                {
                    End();
                }

                return hasNext;
            }
            catch (Exception error) when (CallFault.IsBrokenStream(error))
            {
                var lost = CallFault.ConnectionLost(error);
                End(lost);
                throw lost;
            }
            catch (RpcException error)
            {
                End(error);
                throw;
            }
        }
    }

    private sealed class Writer<T>(IClientStreamWriter<T> stream, Task<RpcException?> ended) : IClientStreamWriter<T>
    {
        public WriteOptions? WriteOptions { get => stream.WriteOptions; set => stream.WriteOptions = value; }

        public Task CompleteAsync() => stream.CompleteAsync();

        public async Task WriteAsync(T message)
        {
            try
            {
                var writing = stream.WriteAsync(message);
                if (await Task.WhenAny(writing, ended).ConfigureAwait(false) != writing)
                {
                    _ = Outage.IgnoreErrorsAsync(writing);
                    throw await ended.ConfigureAwait(false)
                        ?? CallFault.ConnectionLost(new IOException("the stream has ended"));
                }

                await writing.ConfigureAwait(false);
            }
            catch (Exception error) when (CallFault.IsBrokenStream(error))
            {
                throw CallFault.ConnectionLost(error);
            }
        }
    }
}
