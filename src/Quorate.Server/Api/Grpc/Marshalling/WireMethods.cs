using Grpc.AspNetCore.Server.Model;
using Grpc.Core;
using Quorate.Protocol;

namespace Quorate.Server.Api.Grpc.Marshalling;

/// <summary>
/// Registers all services with Grpc.AspNetCore. It uses the generated methods, except for ranges and watches, whose
/// responses are already encoded.
/// </summary>
/// <remarks>
/// Each method is wrapped by <see cref="GrpcEdge"/> once, here. An interceptor would be looked up on every call.
/// </remarks>
internal sealed class WireMethods(GrpcServices services, GrpcEdge edge) : IServiceMethodProvider<WireMethods>
{
    /// <inheritdoc/>
    public void OnServiceMethodDiscovery(ServiceMethodProviderContext<WireMethods> context) =>
        services.BindAll(new Binder(context, services, edge));

    /// <summary>The Range method with a marshaller for already encoded responses.</summary>
    public static Method<RangeRequest, EncodedRange> Encoded(Method<RangeRequest, RangeResponse> range) =>
        Encoded(range, EncodedRange.Serialize, EncodedRange.Deserialize);

    private static Method<TRequest, TEncoded> Encoded<TRequest, TResponse, TEncoded>(
        Method<TRequest, TResponse> method, Action<TEncoded, SerializationContext> serialize,
        Func<DeserializationContext, TEncoded>? deserialize = null) => new(
            method.Type, method.ServiceName, method.Name, method.RequestMarshaller,
            new Marshaller<TEncoded>(
                serialize, deserialize ?? (static _ => throw new NotSupportedException("This message type cannot be "
                    + "deserialized."))));

    private sealed class Binder(ServiceMethodProviderContext<WireMethods> context, GrpcServices services, GrpcEdge edge)
        : ServiceBinderBase
    {
        public override void AddMethod<TRequest, TResponse>(
            Method<TRequest, TResponse> method, UnaryServerMethod<TRequest, TResponse>? handler)
        {
            if (method is Method<RangeRequest, RangeResponse> range)
            {
                AddMethod(Encoded(range), services.Kv.RangeEncodedAsync);
                return;
            }

            var serve = edge.Around(method, handler!);
            context.AddUnaryMethod(method, [], (_, request, call) => serve(request, call));
        }

        public override void AddMethod<TRequest, TResponse>(
            Method<TRequest, TResponse> method, ServerStreamingServerMethod<TRequest, TResponse>? handler)
        {
            if (method is Method<RangeRequest, RangeStreamResponse> range)
            {
                AddMethod(
                    Encoded<RangeRequest, RangeStreamResponse, EncodedRange>(range, EncodedRange.SerializeStreamed),
                    (request, pieces, call) => services.Kv.StreamEncodedAsync(
                        request, piece => pieces.WriteAsync(piece, call.CancellationToken), call));
                return;
            }

            var serve = edge.Around(method, handler!);
            context.AddServerStreamingMethod(method, [], (_, request, responses, call) =>
                serve(request, responses, call));
        }

        public override void AddMethod<TRequest, TResponse>(
            Method<TRequest, TResponse> method, DuplexStreamingServerMethod<TRequest, TResponse>? handler)
        {
            if (method is Method<WatchRequest, WatchResponse> watch)
            {
                AddMethod(
                    Encoded<WatchRequest, WatchResponse, EncodedEvents>(watch, EncodedEvents.Serialize),
                    (requests, responses, call) =>
                        services.Watch.ServeAsync(requests, responses, static response => response, call));
                return;
            }

            var serve = edge.Around(method, handler!);
            context.AddDuplexStreamingMethod(method, [], (_, requests, responses, call) =>
                serve(requests, responses, call));
        }
    }
}
