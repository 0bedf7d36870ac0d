using Grpc.Core;

namespace Quorate.Server.Grpc.InProcess;

/// <summary>The handlers of the services by the names of their methods, each with the edge around it.</summary>
internal sealed class InProcessHandlers(GrpcEdge edge) : ServiceBinderBase
{
    private readonly Dictionary<string, Delegate> _all = new(StringComparer.Ordinal);

    /// <summary>What a caller of a method that no service has is told.</summary>
    public static RpcException Missing(string method) =>
        new(new Status(StatusCode.Unimplemented, $"there is no method {method} here"));

    /// <summary>The handler of a method.</summary>
    public T Find<T>(IMethod method)
        where T : Delegate => _all.GetValueOrDefault(method.FullName) as T ?? throw Missing(method.FullName);

    /// <inheritdoc/>
    public override void AddMethod<TRequest, TResponse>(
        Method<TRequest, TResponse> method, UnaryServerMethod<TRequest, TResponse>? handler) =>
        Add(method, new UnaryServerMethod<TRequest, TResponse>(
            (request, context) => edge.UnaryServerHandler(request, context, handler!)));

    /// <inheritdoc/>
    public override void AddMethod<TRequest, TResponse>(
        Method<TRequest, TResponse> method, ServerStreamingServerMethod<TRequest, TResponse>? handler) =>
        Add(method, new ServerStreamingServerMethod<TRequest, TResponse>(
            (request, responses, context) =>
                edge.ServerStreamingServerHandler(request, responses, context, handler!)));

    /// <inheritdoc/>
    public override void AddMethod<TRequest, TResponse>(
        Method<TRequest, TResponse> method, DuplexStreamingServerMethod<TRequest, TResponse>? handler) =>
        Add(method, new DuplexStreamingServerMethod<TRequest, TResponse>(
            (requests, responses, context) =>
                edge.DuplexStreamingServerHandler(requests, responses, context, handler!)));

    private void Add(IMethod method, Delegate handler)
    {
        _all[method.FullName] = handler;
        edge.Expect(method);
    }
}
