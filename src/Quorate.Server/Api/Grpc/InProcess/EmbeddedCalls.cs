using Grpc.Core;
using Quorate.Server.Services;
using CallOptions = Grpc.Core.CallOptions;

namespace Quorate.Server.Api.Grpc.InProcess;

/// <summary>
/// Sends gRPC calls to an embedded node. They fail with "no leader" until the application has started the node.
/// </summary>
internal sealed class EmbeddedCalls(Func<CallInvoker?> find) : CallInvoker
{
    public const string NotStarted = "the embedded node is not running, because its host has not started yet";

    private CallInvoker Node => find() ?? throw GrpcErrors.Of(new Failure(FailureCode.NoLeader, NotStarted));

    /// <summary>The error of a call to a node that has stopped.</summary>
    public static RpcException Stopped(string cause) => GrpcErrors.Of(new Failure(FailureCode.ShuttingDown, cause));

    /// <inheritdoc/>
    public override TResponse BlockingUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) =>
        Node.BlockingUnaryCall(method, host, options, request);

    /// <inheritdoc/>
    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) =>
        Node.AsyncUnaryCall(method, host, options, request);

    /// <inheritdoc/>
    public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) =>
        Node.AsyncServerStreamingCall(method, host, options, request);

    /// <inheritdoc/>
    public override AsyncClientStreamingCall<TRequest, TResponse> AsyncClientStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options) =>
        Node.AsyncClientStreamingCall(method, host, options);

    /// <inheritdoc/>
    public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options) =>
        Node.AsyncDuplexStreamingCall(method, host, options);
}
