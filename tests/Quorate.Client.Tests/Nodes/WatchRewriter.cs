using Grpc.Core;
using Grpc.Core.Interceptors;
using Quorate.Protocol;

namespace Quorate.Client.Tests.Nodes;

/// <summary>Changes each watch response before the client sees it.</summary>
internal sealed class WatchRewriter(Action<WatchResponse> rewrite) : Interceptor
{
    public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
        ClientInterceptorContext<TRequest, TResponse> context,
        AsyncDuplexStreamingCallContinuation<TRequest, TResponse> continuation)
    {
        var method = context.Method;
        var responses = Marshallers.Create(method.ResponseMarshaller.ContextualSerializer, bytes =>
        {
            var response = method.ResponseMarshaller.ContextualDeserializer(bytes);
            if (response is WatchResponse watch)
            {
                rewrite(watch);
            }

            return response;
        });
        var changed = new Method<TRequest, TResponse>(
            method.Type, method.ServiceName, method.Name, method.RequestMarshaller, responses);
        return continuation(new(changed, context.Host, context.Options));
    }
}
