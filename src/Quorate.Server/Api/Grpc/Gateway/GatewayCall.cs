using Google.Protobuf;
using Grpc.Core;
using Quorate.Server.Api.Grpc.InProcess;

namespace Quorate.Server.Api.Grpc.Gateway;

/// <summary>Sends one JSON message to the client without buffering.</summary>
/// <param name="json">A response or an error.</param>
/// <param name="code">The error's status code, or OK for a response.</param>
/// <param name="cancellationToken">Cancels a send to a client that is not reading.</param>
internal delegate ValueTask JsonSender(ReadOnlyMemory<byte> json, StatusCode code, CancellationToken cancellationToken);

/// <summary>One JSON gateway call, over HTTP or a WebSocket.</summary>
internal sealed class GatewayCall(GatewayMethod method, InProcessContext context, JsonValues input, JsonSender send)
    : IServerStreamWriter<object>
{
    private volatile RpcException? _badInput;

    /// <summary>The context that is passed to the handler.</summary>
    public ServerCallContext Context => context;

    /// <inheritdoc/>
    public WriteOptions? WriteOptions { get; set; }

    /// <summary>Runs the handler, and sends an error to the client if it fails.</summary>
    /// <param name="unforeseen">Called for an unexpected exception.</param>
    /// <param name="callerGone">Cancelled when the client disconnects.</param>
    public async Task RunAsync(Action<Exception> unforeseen, CancellationToken callerGone)
    {
        try
        {
            await method.ServeAsync(this);
        }
        catch (Exception exception) when (!JsonGateway.IsBrokenLine(exception))
        {
            if (exception is not (RpcException or OperationCanceledException))
            {
                unforeseen(exception);
            }

            // Assume that a cancelled call has missed its deadline. The other causes of cancellation are handled below:
            // invalid input has its own error, and a disconnected client gets no response.
            var isLate = context.CancellationToken.IsCancellationRequested;
            var status = (_badInput ?? context.Fail(isLate ? new TimeoutException() : exception)).Status;
            if (!callerGone.IsCancellationRequested)
            {
                await send(JsonResponses.OfError(status, method.IsStream), status.StatusCode, callerGone);
            }
        }
        finally
        {
            context.End();
        }
    }

    /// <summary>Reads the next request into an empty message. Returns false at the end of the input.</summary>
    public async Task<bool> TryReadAsync(IMessage request, CancellationToken cancellationToken)
    {
        try
        {
            using var json = await input.ReadAsync(cancellationToken);
            if (json is not null)
            {
                JsonRequests.Fill(request, json.RootElement);
            }

            return json is not null;
        }
        catch (RpcException rejected)
        {
            // End the call, so that the client gets the error. Ending only the request stream is not enough, because a
            // watch stays open after that.
            _badInput = rejected;
            context.End();
            throw;
        }
    }

    /// <inheritdoc/>
    public Task WriteAsync(object message) => WriteAsync(message, context.CancellationToken);

    /// <inheritdoc/>
    public Task WriteAsync(object message, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return send(JsonResponses.Of((IMessage)message, method.IsStream), StatusCode.OK, cancellationToken).AsTask();
    }
}
