using Grpc.Core;

namespace Quorate.Server.Api.Grpc.InProcess;

/// <summary>The service handlers by method name, each wrapped by <see cref="GrpcEdge"/>.</summary>
internal sealed class InProcessHandlers(GrpcEdge edge) : ServiceBinderBase
{
    private readonly Dictionary<string, Delegate> _all = new(StringComparer.Ordinal);

    /// <summary>The error for an unknown method.</summary>
    public static RpcException Missing(string method) =>
        new(new Status(StatusCode.Unimplemented, $"unknown method {method}"));

    /// <summary>The handler of a method.</summary>
    public T Find<T>(IMethod method)
        where T : Delegate => _all.GetValueOrDefault(method.FullName) as T ?? throw Missing(method.FullName);

    /// <inheritdoc/>
    public override void AddMethod<TRequest, TResponse>(
        Method<TRequest, TResponse> method, UnaryServerMethod<TRequest, TResponse>? handler) =>
        _all[method.FullName] = edge.Around(method, handler!);

    /// <inheritdoc/>
    public override void AddMethod<TRequest, TResponse>(
        Method<TRequest, TResponse> method, ServerStreamingServerMethod<TRequest, TResponse>? handler) =>
        _all[method.FullName] = edge.Around(method, handler!);

    /// <inheritdoc/>
    public override void AddMethod<TRequest, TResponse>(
        Method<TRequest, TResponse> method, DuplexStreamingServerMethod<TRequest, TResponse>? handler) =>
        _all[method.FullName] = edge.Around(method, handler!);
}
