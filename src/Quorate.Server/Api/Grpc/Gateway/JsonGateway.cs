using System.IO.Pipelines;
using System.Net.WebSockets;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.AspNetCore.WebSockets;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using WebSocketOptions = Microsoft.AspNetCore.Builder.WebSocketOptions;

namespace Quorate.Server.Api.Grpc.Gateway;

/// <summary>
/// Serves etcd's API as JSON, by POST or over a WebSocket; see docs/reference/http-api.md. It only converts messages,
/// and calls the gRPC handlers.
/// </summary>
internal sealed class JsonGateway
{
    // How long to wait for the client to complete the WebSocket close handshake. Then the connection is reset, and
    // Windows discards what a slow client has not read yet, such as the call's error.
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(5);

    private readonly GatewayMethods _methods;
    private readonly int _bytesMax;
    private readonly ILogger _logger;
    private readonly WebSocketMiddleware _upgrades;

    /// <param name="methods">The methods to serve.</param>
    /// <param name="messageBytesMax">The size limit of a gRPC request.</param>
    /// <param name="loggers">Logs unexpected exceptions.</param>
    public JsonGateway(GatewayMethods methods, int messageBytesMax, ILoggerFactory loggers)
    {
        _methods = methods;

        // Base64 encodes three bytes as four.
        _bytesMax = messageBytesMax / 3 * 4;
        _logger = loggers.CreateLogger("Quorate.Server");
        _upgrades = new WebSocketMiddleware(RouteAsync, Options.Create(new WebSocketOptions()), loggers);
    }

    /// <summary>The gateway's path prefixes. Some clients still default to those of etcd 3.2 and 3.3.</summary>
    public static IReadOnlyList<string> Beginnings { get; } = ["/v3/", "/v3beta/", "/v3alpha/"];

    /// <summary>Whether a request is for the gateway.</summary>
    public static bool IsMeantBy(HttpRequest request) =>
        request.Path.Value is ['/', 'v', '3', ..] path && Beginnings.Contains(path[..(path.IndexOf('/', 1) + 1)]);

    /// <summary>Whether an exception means that the connection to the client is broken.</summary>
    public static bool IsBrokenLine(Exception fault) => fault is IOException or WebSocketException;

    /// <summary>Handles one request.</summary>
    public async Task HandleAsync(HttpContext http)
    {
        try
        {
            await _upgrades.Invoke(http);
        }
        catch (Exception fault) when (IsBrokenLine(fault) || fault is OperationCanceledException)
        {
            http.Abort();
        }
    }

    // A lease keep-alive that fails authentication gets status 200 instead of 401, with the error in the body. Patroni
    // up to 4.1.0 recovers from an error in the body, but never logs in again after a 401. With a 401, an expired token
    // would make Patroni demote its primary.
    private static int HttpStatusOf(string method, StatusCode code) =>
        code == StatusCode.Unauthenticated && method == "/etcdserverpb.Lease/LeaseKeepAlive"
            ? StatusCodes.Status200OK
            : JsonResponses.HttpStatusOf(code);

    private static Task RejectAsync(HttpResponse response, int status) =>
        PlainText.SendAsync(response, status, ReasonPhrases.GetReasonPhrase(status));

    // Keeps reading for the whole call, even if no more requests are expected, in order to see the close frame.
    private static async Task ReceiveAsync(WebSocket socket, PipeWriter requests, CancellationTokenSource gone)
    {
        try
        {
            while (await socket.ReceiveAsync(requests.GetMemory(), gone.Token)
                is { MessageType: not WebSocketMessageType.Close } received)
            {
                requests.Advance(received.Count);
                await requests.FlushAsync(gone.Token);
            }
        }
        finally
        {
            await gone.CancelAsync();
            await requests.CompleteAsync();
        }
    }

    private Task RouteAsync(HttpContext http)
    {
        if (RpcTable.FindMethod(http.Request.Path.Value!) is not { } name)
        {
            return RejectAsync(http.Response, StatusCodes.Status404NotFound);
        }

        if (http.WebSockets.IsWebSocketRequest)
        {
            return ServeSocketAsync(http, name);
        }

        if (HttpMethods.IsPost(http.Request.Method))
        {
            return ServePostAsync(http, name);
        }

        http.Response.Headers.Allow = HttpMethods.Post;
        return RejectAsync(http.Response, StatusCodes.Status405MethodNotAllowed);
    }

    private Task ServePostAsync(HttpContext http, string name)
    {
        var (response, isStream) = (http.Response, _methods.Find(name).IsStream);
        if (isStream)
        {
            ResponseWrites.DisableProxyBuffering(response);

            // Disable Kestrel's minimum data rates, because either side of a stream may be idle indefinitely.
            http.Features.Get<IHttpMinRequestBodyDataRateFeature>()?.MinDataRate = null;
            http.Features.Get<IHttpMinResponseDataRateFeature>()?.MinDataRate = null;
        }

        JsonSender send = (json, code, cancellationToken) =>
        {
            if (!response.HasStarted)
            {
                response.StatusCode = HttpStatusOf(name, code);
                response.ContentType = "application/json";
                response.ContentLength = isStream ? null : json.Length;
            }

            // Each write becomes one HTTP chunk, and some clients expect exactly one message per chunk.
            return isStream
                ? response.Body.WriteAsync(json, cancellationToken)
                : ResponseWrites.WriteAsync(http, json, heldBytes: 0, cancellationToken);
        };
        return CallAsync(http, name, http.Request.BodyReader, send, http.RequestAborted);
    }

    private async Task ServeSocketAsync(HttpContext http, string name)
    {
        http.Features.Get<IHttpMinResponseDataRateFeature>()?.MinDataRate = null;
        using var socket = await http.WebSockets.AcceptWebSocketAsync(
            http.WebSockets.WebSocketRequestedProtocols.FirstOrDefault(static offer => offer == GatewayHeaders.Bearer));
        using var gone = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted);
        var requests = new Pipe();
        var receiving = ReceiveAsync(socket, requests.Writer, gone);
        try
        {
            // The call's token cancels only the wait, not the send. Cancelling a send would abort the WebSocket, and
            // the client would never receive the call's final error.
            JsonSender send = (json, _, cancellationToken) => new(socket
                .SendAsync(json.TrimEnd((byte)'\n'), WebSocketMessageType.Text, endOfMessage: true, gone.Token)
                .AsTask().WaitAsync(cancellationToken));
            await CallAsync(http, name, requests.Reader, send, gone.Token);
            await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, http.RequestAborted);
        }
        finally
        {
            gone.CancelAfter(CloseTimeout);
            await receiving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await requests.Reader.CompleteAsync();
        }
    }

    private async Task CallAsync(
        HttpContext http, string name, PipeReader input, JsonSender send, CancellationToken callerGone)
    {
        var context = GatewayHeaders.ContextOf(http, name, callerGone);
        using var body = BodyMemory.For(http, input);
        await new GatewayCall(_methods.Find(name), context, new JsonValues(input, _bytesMax, body), send)
            .RunAsync(fault => _logger.RequestFailed(fault, http.Request.Method, http.Request.Path), callerGone);
    }
}
