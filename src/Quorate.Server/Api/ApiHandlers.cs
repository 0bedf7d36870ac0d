using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Quorate.Server.Api.Grpc;
using Quorate.Server.Api.Http;
using Quorate.Server.Transport.Http2;

namespace Quorate.Server;

/// <summary>Connects the APIs to a listener, so that the transport does not depend on them.</summary>
internal static class ApiHandlers
{
    /// <summary>Creates the handlers for a listener.</summary>
    /// <param name="serve">Handles any request.</param>
    /// <param name="findDirect">Finds a request's fast-path handler; null if the listener has no fast path.</param>
    /// <param name="strays">Responds to members that mistakenly send peer traffic to this port.</param>
    /// <param name="logger">Logs the exceptions of handlers.</param>
    public static ListenerHandlers For(
        RequestDelegate serve, Func<RequestHead, IDirectMethod?>? findDirect, StrayMembers strays, ILogger logger) =>
        new(
            new Http2Handlers(serve, findDirect ?? (static _ => null), logger)
            {
                FilterHeader = GrpcStatusHeaders.Bound,
                RejectStream = OverBudget.ResponseTo,
                RejectBody = static rejection => new OverBudgetException(rejection),
            },
            OverBudget.SendAsync, ErrorBody, strays.RejectHandshake);

    private static byte[] ErrorBody(int status)
    {
        var (code, message) = status switch
        {
            413 or 414 => (
                FailureCode.TooLarge, "the request line is too long; send long keys in the body of POST /key"),
            431 => (FailureCode.TooLarge, "the headers are too large"),
            408 => (FailureCode.InvalidArgument, "timed out reading the request headers"),
            505 => (FailureCode.InvalidArgument, "the request is not HTTP/1.1"),
            _ => (FailureCode.InvalidArgument,
                "invalid HTTP request, or a path that contains a space, a non-ASCII character or %00; pass such keys "
                + "as /key?key=<base64url>"),
        };
        return (status == 408 ? ApiError.TooSlow(message) : ApiError.Of(new Failure(code, message))).ToJson();
    }
}
