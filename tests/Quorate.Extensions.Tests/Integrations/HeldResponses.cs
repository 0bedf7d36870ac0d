using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;
using Quorate.Client;

namespace Quorate.Extensions.Tests.Integrations;

/// <summary>
/// Provides a client whose next call to the given gRPC method is delayed. The server handles the request, but the
/// client gets the response only when the test releases it.
/// </summary>
internal sealed class HeldResponses : Interceptor, IAsyncDisposable
{
    private readonly GrpcChannel _channel;
    private readonly TaskCompletionSource _held = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly string _method;

    public HeldResponses(ClusterFixture node, string method)
    {
        _method = method;
        _channel = GrpcChannel.ForAddress(
            node.Cluster.Nodes[0].Url, new() { HttpHandler = new SocketsHttpHandler { UseProxy = false } });
        Client = new QuorateClient(_channel.Intercept(this), new() { CallTimeout = Wait.Limit });
    }

    public QuorateClient Client { get; }

    public Task Held => _held.Task.WaitAsync(Wait.Limit);

    public void Release() => _released.TrySetResult();

    public async ValueTask DisposeAsync()
    {
        Release();
        await Client.DisposeAsync();
        _channel.Dispose();
    }

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        TRequest request, ClientInterceptorContext<TRequest, TResponse> context,
        AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
    {
        var call = continuation(request, context);
        return new(HoldAsync(), call.ResponseHeadersAsync, call.GetStatus, call.GetTrailers, call.Dispose);

        async Task<TResponse> HoldAsync()
        {
            var response = await call;
            if (context.Method.Name == _method && _held.TrySetResult())
            {
                await _released.Task.WaitAsync(context.Options.CancellationToken);
            }

            return response;
        }
    }
}
