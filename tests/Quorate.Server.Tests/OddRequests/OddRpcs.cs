using System.Net;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Grpc.Health.V1;
using Quorate.Protocol;
using Quorate.Server.Api.Grpc;

namespace Quorate.Server.Tests.OddRequests;

/// <summary>
/// Generates fuzzed requests for every RPC. They are sent over a socket, in process, or as JSON through the gateway.
/// </summary>
internal static class OddRpcs
{
    // The RPCs that may block until the client closes them, or until another client releases the lock.
    private static readonly string[] OpenEnded = ["Watch", "Observe", "Lock", "Campaign"];

    public static readonly Dictionary<string, MethodDescriptor> Descriptors = typeof(KV).Assembly.GetTypes()
        .Select(static type => type.GetProperty("Descriptor", BindingFlags.Public | BindingFlags.Static))
        .Where(static property => property?.PropertyType == typeof(ServiceDescriptor))
        .Select(static property => (ServiceDescriptor)property!.GetValue(null)!)
        .Append(Health.Descriptor)
        .SelectMany(static service => service.Methods)
        .ToDictionary(static method => $"/{method.Service.FullName}/{method.Name}");

    /// <summary>Returns a fuzz target for each given gRPC method, and for each path of the JSON gateway.</summary>
    public static IEnumerable<OddTarget> Of(IEnumerable<IMethod> methods) =>
    [
        .. from method in methods
           let descriptor = Descriptors[method.FullName]
           select new OddTarget(method.FullName, WeightOf(descriptor), values => DrawRpc(method, descriptor, values)),
        .. from path in RpcTable.Paths.Keys
           let descriptor = Descriptors[RpcTable.FindMethod($"/v3/{path}")!]
           select new OddTarget(
               $"/v3/{path}", (WeightOf(descriptor) + 3) / 4, values => DrawJson($"/v3/{path}", descriptor, values)),
    ];

    // A method with more request fields gets more requests. Auth methods get the minimum, because there are so many of
    // them that they would crowd out the other services.
    private static int WeightOf(MethodDescriptor method) =>
        method.Service == Auth.Descriptor ? 1 : 1 + (2 * OddMessages.CountFields(method.InputType));

    private static IMessage[] DrawRequests(MethodDescriptor method, OddValues values)
    {
        values.NamesRunningMembers = method.InputType != MemberRemoveRequest.Descriptor;
        var count = method.IsClientStreaming ? values.Below(6) : 1;
        return [.. Enumerable.Range(0, count).Select(_ => OddMessages.Draw(method.InputType, values))];
    }

    private static OddCall DrawRpc(IMethod method, MethodDescriptor descriptor, OddValues values)
    {
        values.MayBeLarge = true;
        var (requests, isInProcess) = (DrawRequests(descriptor, values), values.Chance(0.3));
        var send = typeof(OddRpcs).GetMethod(nameof(SendAsync), BindingFlags.NonPublic | BindingFlags.Static)!
            .MakeGenericMethod(descriptor.InputType.ClrType, descriptor.OutputType.ClrType)
            .CreateDelegate<Func<CallInvoker, IMethod, IMessage[], Task<OddResult>>>();
        return new OddCall(
            () => $"{(isInProcess ? "in process " : "")}{string.Join<IMessage>(' ', requests)}",
            node => send(isInProcess ? node.Running.Server.CallInvoker : node.Channel, method, requests));
    }

    private static async Task<OddResult> SendAsync<TRequest, TResponse>(
        CallInvoker invoker, IMethod bound, IMessage[] requests)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        var method = new Method<TRequest, TResponse>(
            bound.Type, bound.ServiceName, bound.Name, MarshallerOf<TRequest>(), MarshallerOf<TResponse>());
        using var leave = new CancellationTokenSource(
            OpenEnded.Contains(bound.Name) ? OddCall.OpenTime : Timeout.InfiniteTimeSpan);
        var options = new CallOptions(cancellationToken: leave.Token);
        try
        {
            if (bound.Type == MethodType.Unary)
            {
                await invoker.AsyncUnaryCall(method, null, options, (TRequest)requests[0]);
            }
            else if (bound.Type == MethodType.ServerStreaming)
            {
                using var call = invoker.AsyncServerStreamingCall(method, null, options, (TRequest)requests[0]);
                await call.ResponseStream.ReadAllAsync().CountAsync();
            }
            else
            {
                // Ignore errors from sending. If the server has failed the call, reading the responses throws its
                // status.
                using var call = invoker.AsyncDuplexStreamingCall(method, null, options);
                await WriteAsync(call.RequestStream, requests).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                await call.ResponseStream.ReadAllAsync().CountAsync();
            }

            return new OddResult(Succeeded: true);
        }
        catch (RpcException failed)
        {
            return failed.StatusCode == StatusCode.Cancelled && leave.IsCancellationRequested
                ? new OddResult(Succeeded: true)
                : OddResult.Of(failed.StatusCode, failed.Status.Detail);
        }
    }

    private static async Task WriteAsync<T>(IClientStreamWriter<T> stream, IMessage[] requests)
    {
        foreach (var request in requests)
        {
            await stream.WriteAsync((T)request);
        }

        await stream.CompleteAsync();
    }

    public static Marshaller<T> MarshallerOf<T>()
        where T : IMessage<T>, new() => Marshallers.Create(
        static message => message.ToByteArray(), new MessageParser<T>(static () => new T()).ParseFrom);

    private static OddCall DrawJson(string path, MethodDescriptor method, OddValues values)
    {
        var texts = DrawRequests(method, values)
            .Select(request => OddJson.Write(JsonNode.Parse(JsonFormatter.Default.Format(request))!, values));
        var request = new OddHttpRequest("POST", path, string.Join('\n', texts))
        {
            IsOpenEnded = OpenEnded.Contains(method.Name),
            IsHttp2 = values.Chance(0.5),
        };
        return request.ToCall(ResultOf);
    }

    // Looks for an error in the last line of a gateway response. That line is either the whole body or the final
    // message of a stream.
    private static OddResult ResultOf(HttpStatusCode status, string body)
    {
        if (body.Split('\n', StringSplitOptions.RemoveEmptyEntries) is not [.., var last])
        {
            var isFault = status >= HttpStatusCode.InternalServerError;
            return new OddResult(status == HttpStatusCode.OK, isFault ? $"{status} without a body" : null);
        }

        using var json = JsonDocument.Parse(last);
        var error = json.RootElement.TryGetProperty("error", out var inner) && inner.ValueKind == JsonValueKind.Object
            ? inner
            : json.RootElement;
        return error.TryGetProperty("code", out var code)
            ? OddResult.Of((StatusCode)code.GetInt32(), error.GetProperty("message").GetString()!)
            : new OddResult(Succeeded: true, status == HttpStatusCode.OK ? null : $"{status}: {body}");
    }
}
