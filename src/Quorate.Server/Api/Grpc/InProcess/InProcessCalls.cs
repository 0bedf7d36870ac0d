using Grpc.Core;

namespace Quorate.Server.Api.Grpc.InProcess;

/// <summary>
/// Lets the host application call the gRPC handlers without a socket or serialization. Messages are passed by
/// reference, so they must be the types from <c>Quorate.Protocol</c>.
/// </summary>
internal sealed class InProcessCalls(InProcessHandlers handlers) : CallInvoker
{
    /// <inheritdoc/>
    public override TResponse BlockingUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) =>
        AsyncUnaryCall(method, host, options, request).GetAwaiter().GetResult();

    /// <inheritdoc/>
    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request)
    {
        var handler = handlers.Find<UnaryServerMethod<TRequest, TResponse>>(method);
        var context = new InProcessContext(method.FullName, options, isStream: false);
        return new AsyncUnaryCall<TResponse>(
            RespondAsync(handler, request, context), HeadersOf, StatusOf, TrailersOf, End, context);
    }

    /// <inheritdoc/>
    public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request)
    {
        var handler = handlers.Find<ServerStreamingServerMethod<TRequest, TResponse>>(method);
        var context = new InProcessContext(method.FullName, options, isStream: true);
        var responses = new InProcessStream<TResponse>();
        _ = EndAsync(handler(request, responses, context), responses, context);
        return new AsyncServerStreamingCall<TResponse>(responses, HeadersOf, StatusOf, TrailersOf, End, context);
    }

    /// <inheritdoc/>
    public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options)
    {
        var handler = handlers.Find<DuplexStreamingServerMethod<TRequest, TResponse>>(method);
        var context = new InProcessContext(method.FullName, options, isStream: true);
        var (requests, responses) = (new InProcessStream<TRequest>(), new InProcessStream<TResponse>());
        _ = EndAsync(handler(requests, responses, context), responses, context);
        return new AsyncDuplexStreamingCall<TRequest, TResponse>(
            requests, responses, HeadersOf, StatusOf, TrailersOf, End, context);
    }

    /// <inheritdoc/>
    public override AsyncClientStreamingCall<TRequest, TResponse> AsyncClientStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options) =>
        throw InProcessHandlers.Missing(method.FullName);

    private static async Task<TResponse> RespondAsync<TRequest, TResponse>(
        UnaryServerMethod<TRequest, TResponse> handler, TRequest request, InProcessContext context)
        where TRequest : class
        where TResponse : class
    {
        try
        {
            return await handler(request, context).WaitAsync(context.Left, context.CancellationToken);
        }
        catch (Exception exception)
        {
            // As over the network, callers expect only RpcException.
            throw context.Fail(exception);
        }
    }

    private static async Task EndAsync<TResponse>(
        Task handling, InProcessStream<TResponse> responses, InProcessContext context)
        where TResponse : class
    {
        try
        {
            await handling;
            responses.End(fault: null);
        }
        catch (Exception exception)
        {
            responses.End(context.Fail(exception));
        }
    }

    private static Task<Metadata> HeadersOf(object call) => Task.FromResult(Metadata.Empty);

    private static Status StatusOf(object call) => ((InProcessContext)call).Status;

    private static Metadata TrailersOf(object call) => ((InProcessContext)call).ResponseTrailers;

    private static void End(object call) => ((InProcessContext)call).End();
}
