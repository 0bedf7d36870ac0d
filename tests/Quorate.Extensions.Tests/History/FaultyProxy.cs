using System.Collections.Concurrent;
using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Quorate.Extensions.Tests.History;

/// <summary>
/// Passes each unary call to a random member. It delays some, drops some requests and responses, and holds some
/// requests back to deliver them after their callers have moved on, as a paused member does. Streams pass unchanged.
/// </summary>
internal sealed class FaultyProxy(CallInvoker[] members, int seed) : Interceptor
{
    private readonly Random _random = new(seed);
    private readonly ConcurrentQueue<Func<Task>> _held = new();
    private int _released;

    private enum Fault
    {
        Delay,
        DropRequest,
        DropResponse,
        Hold,
    }

    public int Released => _released;

    /// <summary>Delivers the requests that were held back, and waits until they have been handled.</summary>
    public async Task ReleaseAsync()
    {
        while (_held.TryDequeue(out var deliver))
        {
            Interlocked.Increment(ref _released);
            await deliver().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        TRequest request, ClientInterceptorContext<TRequest, TResponse> context,
        AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
    {
        var member = members[Next(members.Length)];
        return new(ForwardAsync(), Task.FromResult(Metadata.Empty), () => Status.DefaultSuccess, () => [], () => { });

        async Task<TResponse> ForwardAsync()
        {
            // Only 4 of the 14 possible numbers are Fault values, so most calls get no fault.
            switch ((Fault)Next(14))
            {
                case Fault.Delay:
                    await Task.Delay(Next(20));
                    return await SendAsync(context.Options);
                case Fault.DropRequest:
                    break;
                case Fault.DropResponse:
                    await SendAsync(context.Options);
                    break;
                case Fault.Hold:
                    _held.Enqueue(() => SendAsync(new CallOptions(context.Options.Headers)));
                    break;
                default:
                    return await SendAsync(context.Options);
            }

            throw new RpcException(new Status(StatusCode.Unavailable, "", new IOException("connection reset")));
        }

        Task<TResponse> SendAsync(CallOptions options) =>
            member.AsyncUnaryCall(context.Method, host: null, options, request).ResponseAsync;
    }

    private int Next(int limit)
    {
        lock (_random)
        {
            return _random.Next(limit);
        }
    }
}
