using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Quorate.Server.Api.Grpc;
using Quorate.Server.Api.Grpc.Gateway;
using Quorate.Server.Api.Http;
using Quorate.Server.Services;
using Quorate.Server.Transport.Http2;

namespace Quorate.Server;

/// <summary>
/// Builds the error response for a request that is rejected by the memory budget or the connection limit before it
/// reaches a handler. The response has the format of the API that was called.
/// </summary>
internal static class OverBudget
{
    private const string Json = "application/json";

    /// <summary>Encodes the error's headers and body for Quorate's own HTTP/2 server.</summary>
    public static (byte[] Headers, byte[] Body) ResponseTo(RequestHead head, Failure rejection)
    {
        if (head.Find("content-type")?.StartsWith("application/grpc", StringComparison.OrdinalIgnoreCase) == true)
        {
            var status = GrpcErrors.Of(rejection).Status;
            return (GrpcStatusHeaders.Encode(status, [GrpcErrors.CodeTrailerOf(rejection)]), []);
        }

        var headers = HeaderEncoder.Encode(new(":status", "429"), new("content-type", Json), new("retry-after", "1"));
        return (headers, HttpMethods.IsHead(head.Method) ? [] : BodyFor(head.Target, rejection));
    }

    /// <summary>Sends the error through ASP.NET Core.</summary>
    public static Task SendAsync(HttpContext http, Failure rejection)
    {
        var response = http.Response;
        if (GrpcApi.IsSpokenBy(http.Request))
        {
            var status = GrpcErrors.Of(rejection).Status;
            response.ContentType = "application/grpc";
            (response.Headers.GrpcStatus, response.Headers.GrpcMessage) = ($"{(int)status.StatusCode}", status.Detail);
            response.Headers[ErrorTrailer.Name] = GrpcErrors.CodeTrailerOf(rejection).Value;
            return Task.CompletedTask;
        }

        var body = BodyFor(http.Request.Path.Value ?? "", rejection);
        (response.StatusCode, response.ContentType) = (StatusCodes.Status429TooManyRequests, Json);
        (response.Headers.RetryAfter, response.ContentLength) = ("1", body.Length);
        return HttpMethods.IsHead(http.Request.Method) ? Task.CompletedTask : response.Body.WriteAsync(body).AsTask();
    }

    private static byte[] BodyFor(string path, Failure rejection) =>
        JsonGateway.Beginnings.Any(beginning => path.StartsWith(beginning, StringComparison.Ordinal))
            ? JsonResponses.OfError(GrpcErrors.Of(rejection).Status, isStream: false).ToArray()
            : ApiError.Of(rejection).ToJson();
}

/// <summary>
/// Thrown when a request body does not fit in the memory budget. The gRPC API and the JSON gateway return the
/// exception's status to the client.
/// </summary>
internal sealed class OverBudgetException(Failure rejection)
    : RpcException(GrpcErrors.Of(rejection).Status, GrpcErrors.Of(rejection).Trailers)
{
    /// <summary>The error in the form that the HTTP API sends.</summary>
    public Failure Rejection => rejection;
}
