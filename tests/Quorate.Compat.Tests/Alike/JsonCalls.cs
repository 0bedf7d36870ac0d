using System.Net.WebSockets;
using System.Text;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Quorate.Compat.Tests.Alike;

/// <summary>
/// Routes the calls of generated clients through the JSON gateway: by POST, or over a WebSocket for request streams.
/// Every response must be canonical JSON, so that equal messages imply equal JSON.
/// </summary>
internal sealed class JsonCalls(HttpClient http) : Interceptor
{
    private static readonly JsonFormatter Canonical =
        new(JsonFormatter.Settings.Default.WithPreserveProtoFieldNames(true));

    // HashKV stays on gRPC, because the JSON gateway of etcd 3.4 has no route for it.
    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        TRequest request, ClientInterceptorContext<TRequest, TResponse> context,
        AsyncUnaryCallContinuation<TRequest, TResponse> continuation) =>
        request is Protocol.HashKVRequest ? continuation(request, context) : new(
            PostAsync<TResponse>(PathOf(context.Method), request, context.Options),
            Task.FromResult(Metadata.Empty), () => Status.DefaultSuccess, () => [], () => { });

    public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
        ClientInterceptorContext<TRequest, TResponse> context,
        AsyncDuplexStreamingCallContinuation<TRequest, TResponse> continuation)
    {
        // A stream with a token uses gRPC, because etcd 3.4 expects a WebSocket's token in a different format.
        if (context.Options.Headers?.Get("token") is not null)
        {
            return continuation(context);
        }

        var line = new Line<TResponse>(new Uri($"ws://{http.BaseAddress!.Authority}{PathOf(context.Method)}"));
        return new(line, line, Task.FromResult(Metadata.Empty), () => Status.DefaultSuccess, () => [], line.Dispose);
    }

    private static string PathOf(IMethod method) => "/v3/" + method.Name switch
    {
        "Watch" => "watch",
        "Compact" => "kv/compaction",
        "MoveLeader" => "maintenance/transfer-leadership",
        "LeaseLeases" => "lease/leases",
        "AuthStatus" or "AuthEnable" or "AuthDisable" => $"auth/{method.Name[4..].ToLowerInvariant()}",
        "UserChangePassword" => "auth/user/changepw",
        var name when name[..Math.Min(4, name.Length)] is "User" or "Role" =>
            $"auth/{name[..4]}/{name[4..].Replace("Role", "").Replace("Permission", "")}".ToLowerInvariant(),
        var name => $"{method.ServiceName.Split('.')[^1]}/{name.Replace("Lease", "").Replace("Member", "member/")}"
            .ToLowerInvariant(),
    };

    private static T Read<T>(JsonNode json)
    {
        var message = JsonParser.Default.Parse(
            json.ToJsonString(), ((IMessage)Activator.CreateInstance<T>()!).Descriptor);
        Assert.True(JsonNode.DeepEquals(json, JsonNode.Parse(Canonical.Format(message))), $"not canonical: {json}");
        return (T)message;
    }

    private static RpcException ErrorOf(JsonNode error) =>
        new(new Status((StatusCode)(int)(error["code"] ?? error["grpc_code"])!, (string)error["message"]!));

    private async Task<T> PostAsync<T>(string path, object request, CallOptions options)
    {
        var cancellationToken = options.CancellationToken;
        try
        {
            using var post = new HttpRequestMessage(HttpMethod.Post, path);
            post.Content = new StringContent(Canonical.Format((IMessage)request));
            if (options.Headers?.GetValue("token") is { } token)
            {
                post.Headers.TryAddWithoutValidation("Authorization", token);
            }

            using var response = await http.SendAsync(post, cancellationToken);
            var json = JsonNode.Parse(await response.Content.ReadAsStringAsync(cancellationToken))!;
            return response.IsSuccessStatusCode ? Read<T>(json) : throw ErrorOf(json);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            throw new RpcException(Status.DefaultCancelled);
        }
    }

    private sealed class Line<T> : IClientStreamWriter<object>, IAsyncStreamReader<T>, IDisposable
    {
        private readonly ClientWebSocket _socket = new() { Options = { Proxy = null } };
        private readonly Task _connected;

        public Line(Uri url) => _connected = _socket.ConnectAsync(url, CancellationToken.None);

        public T Current { get; private set; } = default!;

        public WriteOptions? WriteOptions { get; set; }

        public async Task WriteAsync(object message)
        {
            await _connected;
            var json = Encoding.UTF8.GetBytes(Canonical.Format((IMessage)message));
            await _socket.SendAsync(json, WebSocketMessageType.Text, endOfMessage: true, CancellationToken.None);
        }

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            await _connected;
            using var frame = WebSocketStream.CreateReadableMessageStream(_socket);
            var json = (await JsonNode.ParseAsync(frame, cancellationToken: cancellationToken))!;
            Current = json["result"] is { } result ? Read<T>(result) : throw ErrorOf(json["error"]!);
            return true;
        }

        public Task CompleteAsync() =>
            _socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, CancellationToken.None);

        public void Dispose() => _socket.Dispose();
    }
}
