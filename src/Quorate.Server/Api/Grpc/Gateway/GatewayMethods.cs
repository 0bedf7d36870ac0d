using System.Buffers;
using Google.Protobuf;
using Grpc.Core;
using Quorate.Server.Api.Grpc.InProcess;

namespace Quorate.Server.Api.Grpc.Gateway;

/// <summary>A gRPC method that the gateway can call without knowing its message types.</summary>
/// <param name="IsStream">Whether the response is a stream.</param>
/// <param name="ServeAsync">Reads the requests of a call and writes its responses.</param>
internal sealed record GatewayMethod(bool IsStream, Func<GatewayCall, Task> ServeAsync);

/// <summary>Dispatches JSON calls to the gRPC handlers. The gateway has no handlers of its own.</summary>
internal sealed class GatewayMethods(InProcessHandlers handlers) : ServiceBinderBase
{
    private readonly Dictionary<string, GatewayMethod> _all = new(StringComparer.Ordinal);

    /// <summary>Finds a method by its full name. Calling an unknown method fails with UNIMPLEMENTED.</summary>
    public GatewayMethod Find(string name) => _all.GetValueOrDefault(name)
        ?? new GatewayMethod(IsStream: false, _ => throw InProcessHandlers.Missing(name));

    /// <inheritdoc/>
    public override void AddMethod<TRequest, TResponse>(
        Method<TRequest, TResponse> method, UnaryServerMethod<TRequest, TResponse>? handler)
    {
        var serve = handlers.Find<UnaryServerMethod<TRequest, TResponse>>(method);
        Add(method, async (requests, call) =>
            await call.WriteAsync(await serve(await requests.FirstAsync(), call.Context)));
    }

    /// <inheritdoc/>
    public override void AddMethod<TRequest, TResponse>(
        Method<TRequest, TResponse> method, ServerStreamingServerMethod<TRequest, TResponse>? handler)
    {
        var serve = handlers.Find<ServerStreamingServerMethod<TRequest, TResponse>>(method);
        Add(method, async (requests, call) => await serve(await requests.FirstAsync(), call, call.Context));
    }

    /// <inheritdoc/>
    public override void AddMethod<TRequest, TResponse>(
        Method<TRequest, TResponse> method, DuplexStreamingServerMethod<TRequest, TResponse>? handler)
    {
        var serve = handlers.Find<DuplexStreamingServerMethod<TRequest, TResponse>>(method);
        Add(method, (requests, call) => serve(requests, call, call.Context));
    }

    private void Add<TRequest, TResponse>(
        Method<TRequest, TResponse> method, Func<Requests<TRequest>, GatewayCall, Task> serve)
        where TRequest : class => _all[method.FullName] = new GatewayMethod(
            method.Type != MethodType.Unary,
            call => serve(new Requests<TRequest>(call, method.RequestMarshaller), call));

    private sealed class Requests<T>(GatewayCall call, Marshaller<T> marshaller) : IAsyncStreamReader<T>
        where T : class
    {
        public T Current { get; private set; } = null!;

        public Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            Current = marshaller.ContextualDeserializer(NoBytes.Instance);
            return call.TryReadAsync((IMessage)Current, cancellationToken);
        }

        // An empty body is a request without fields.
        public async Task<T> FirstAsync()
        {
            await MoveNext(call.Context.CancellationToken);
            return Current;
        }
    }

    // An empty payload, which a marshaller deserializes to an empty message.
    private sealed class NoBytes : DeserializationContext
    {
        public static readonly NoBytes Instance = new();

        public override int PayloadLength => 0;

        public override ReadOnlySequence<byte> PayloadAsReadOnlySequence() => ReadOnlySequence<byte>.Empty;
    }
}
