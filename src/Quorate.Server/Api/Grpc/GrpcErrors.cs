using System.Text;
using Grpc.Core;
using Quorate.Client;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Grpc;

/// <summary>
/// Converts failures to etcd's gRPC errors. etcd clients match the code and the exact message, so our own code and
/// explanation go in trailers.
/// </summary>
internal static class GrpcErrors
{
    /// <summary>
    /// The most UTF-8 bytes of an error message. Many clients fail a call whose trailers exceed 8 KiB, and then never
    /// see its status.
    /// </summary>
    public const int MessageBytesMax = 1024;

    private const string Ellipsis = "...";

    /// <summary>Converts a service layer failure to an exception.</summary>
    public static RpcException Of(Failure rejection)
    {
        var declared = rejection.Declared;
        var text = declared.Text is { } fixedText ? fixedText + CauseOf(rejection) : rejection.Message;
        Metadata trailers = [CodeTrailerOf(rejection)];
        if (text != rejection.Message)
        {
            trailers.Add(ErrorTrailer.MessageName, Encoding.UTF8.GetBytes(Shorten(rejection.Message)));
        }

        var status = new Status(declared.Grpc ?? StatusCode.Unknown, Shorten(text));
        return rejection.Code == FailureCode.NoSpace
            ? new DiskFullException(status, trailers)
            : new RpcException(status, trailers);
    }

    /// <summary>The trailer with a failure's code, reason and outcome.</summary>
    public static Metadata.Entry CodeTrailerOf(Failure failure) => new(
        ErrorTrailer.Name,
        new ErrorTrailer(
            failure.Declared.Code, failure.Reason ?? failure.Declared.Reason, failure.Effect != Effect.Unknown,
            failure.Retryable).ToString());

    /// <summary>Truncates a message to <see cref="MessageBytesMax"/> at a character boundary.</summary>
    public static string Shorten(string message)
    {
        if (Encoding.UTF8.GetByteCount(message) <= MessageBytesMax)
        {
            return message;
        }

        Span<byte> kept = stackalloc byte[MessageBytesMax - Ellipsis.Length];
        System.Text.Unicode.Utf8.FromUtf16(message, kept, out _, out var length);
        return Encoding.UTF8.GetString(kept[..length]) + Ellipsis;
    }

    /// <summary>Formats a failure as etcd does in the cancel reason of a watch.</summary>
    public static string ToCancelReason(Failure failure)
    {
        var status = Of(failure).Status;
        return $"rpc error: code = {status.StatusCode} desc = {status.Detail}";
    }

    /// <summary>Classifies the status with which a call ended.</summary>
    public static CallResult ResultOf(Status status) => (status.StatusCode, status.Detail) switch
    {
        (StatusCode.OK, _) => CallResult.Ok,
        (StatusCode.PermissionDenied or StatusCode.Unauthenticated, _) => CallResult.Denied,
        _ when ErrorTable.FindByText(status.Detail)?.Client == QuorateErrorReason.Unauthenticated => CallResult.Denied,
        (StatusCode.Cancelled, _) => CallResult.Abandoned,
        (StatusCode.ResourceExhausted, _) => CallResult.Overloaded,
        (StatusCode.DeadlineExceeded or StatusCode.Internal, _) or (StatusCode.Unknown, "") => CallResult.Unknown,
        _ when status.Detail.StartsWith(ErrorTable.TimedOut, StringComparison.Ordinal) => CallResult.Unknown,
        _ => CallResult.Failed,
    };

    private static string CauseOf(Failure rejection) => rejection.Cause switch
    {
        _ when rejection.Code != FailureCode.Timeout => "",
        TimeoutCause.LeaderFailed => ", possibly due to previous leader failure",
        TimeoutCause.ConnectionLost => ", possibly due to connection lost",
        TimeoutCause.NotApplied => ", waiting for the applied index took too long",
        _ => "",
    };
}
