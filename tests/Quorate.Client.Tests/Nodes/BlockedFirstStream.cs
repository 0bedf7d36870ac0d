using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Quorate.Client.Tests.Nodes;

/// <summary>
/// Ends the first stream with an error during its first write, and never completes that write. gRPC does this to a
/// write that is waiting for flow control.
/// </summary>
internal sealed class BlockedFirstStream : Interceptor
{
    private bool _hasBlocked;

    public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
        ClientInterceptorContext<TRequest, TResponse> context,
        AsyncDuplexStreamingCallContinuation<TRequest, TResponse> continuation)
    {
        if (Interlocked.Exchange(ref _hasBlocked, true))
        {
            return continuation(context);
        }

        var ends = new BothEnds<TRequest, TResponse>();
        return new(ends, ends, Task.FromResult(Metadata.Empty), () => default, () => Metadata.Empty, () => { });
    }

    private sealed class BothEnds<TRequest, TResponse> : IClientStreamWriter<TRequest>, IAsyncStreamReader<TResponse>
    {
        private readonly TaskCompletionSource<bool> _read = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public WriteOptions? WriteOptions { get; set; }

        public TResponse Current => throw new InvalidOperationException("the stream has no responses");

        public Task<bool> MoveNext(CancellationToken cancellationToken) => _read.Task;

        public Task CompleteAsync() => Task.CompletedTask;

        public Task WriteAsync(TRequest message)
        {
            _read.SetException(new RpcException(new Status(StatusCode.Unavailable, "etcdserver: no leader")));
            return new TaskCompletionSource().Task;
        }
    }
}
